// SPDX-License-Identifier: Apache-2.0
// gantry kv: the NameServers' key-value table. NameServers do not replicate it, so every command
// asks all of them.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>

#include "base/utf8.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "client/answer.h"
#include "protocol/kv_table.h"
#include "protocol/name_server_headers.h"

namespace gantry::cli {
namespace {

struct KvOptions {
  std::string name_space, key, value;
};

struct KvResponses {
  std::map<std::string, protocol::Command> by_address;  // "success" or "not found"
  std::vector<Error> errors;
};

// Fails if no NameServer accepts the request.
std::expected<KvResponses, Failure> ask_name_servers(Context& context,
                                                     const protocol::Command& request) {
  const auto names = context.name_server();
  if (!names) return bad_usage(names.error().message);
  KvResponses responses;
  for (const std::string& address : (*names)->addresses()) {
    auto answer = context.connections().call(address, request);
    if (!answer) {
      responses.errors.push_back({answer.error().code, "NameServer " + answer.error().message});
    } else if (client::has_code(*answer, protocol::ResponseCode::kSuccess) ||
               client::has_code(*answer, protocol::ResponseCode::kQueryNotFound)) {
      responses.by_address.emplace(address, *std::move(answer));
    } else {
      responses.errors.push_back(client::error_of(*answer, "NameServer " + address));
    }
  }
  if (!responses.by_address.empty()) return responses;
  return std::unexpected(fail_with_all(context, responses.errors).error());
}

// Shows one key, or the whole namespace if the key is empty.
Outcome show_kv(Context& context, const KvOptions& options) {
  const bool lists = options.key.empty();
  const auto responses = GANTRY_TRY(ask_name_servers(
      context, lists ? make_request(protocol::RequestCode::kGetKvListByNamespace,
                                    protocol::KvListHeader{options.name_space})
                     : make_request(protocol::RequestCode::kGetKvConfig,
                                    protocol::KvKeyHeader{options.name_space, options.key})));
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> holders;
  for (const auto& [address, answer] : responses.by_address) {
    if (client::has_code(answer, protocol::ResponseCode::kQueryNotFound)) continue;
    if (!lists) {
      holders[{options.key, std::string(answer.find("value").value_or(""))}].push_back(address);
      continue;
    }
    const auto body = GANTRY_TRY(protocol::KVTable::from_json(answer.body));
    for (const auto& [key, value] : body.table) holders[{key, value}].push_back(address);
  }
  for (const Error& error : responses.errors) context.warn(error.message);
  if (holders.empty() && !lists) {
    return fail(ExitCode::kNotFound, Cause::kNotFound,
                fmt::format("namespace {} has no key {}", options.name_space, options.key),
                "List its keys with: gantry kv list NAMESPACE");
  }
  Json entries = Json::array();
  Table table({{"KEY"}, {"VALUE"}, {"NAMESERVERS"}});
  bool agree = true;
  for (const auto& [entry, addresses] : holders) {
    agree = agree && addresses.size() == responses.by_address.size();
    entries.push_back({{"key", entry.first}, {"value", entry.second}, {"nameServers", addresses}});
    table.add({entry.first, entry.second, fmt::format("{}", fmt::join(addresses, ", "))});
  }
  if (context.options.json) {
    print_json(context, {{"namespace", options.name_space}, {"entries", entries}});
  } else {
    context.env.out << (lists || !agree ? table.text() : holders.begin()->first.second + '\n');
  }
  if (agree) return {};
  return fail(ExitCode::kFailed, Cause::kConflict, "the NameServers have different entries",
              "Repeat `gantry kv set` or `gantry kv delete` to make them agree.");
}

Outcome change_kv(Context& context, const KvOptions& options, const protocol::Command& request,
                  std::string_view verb) {
  if (!is_utf8(options.name_space) || !is_utf8(options.key) || !is_utf8(options.value))
    return bad_usage("a namespace, key or value must be UTF-8");
  const auto responses = GANTRY_TRY(ask_name_servers(context, request));
  std::vector<std::string> changed;
  for (const auto& [address, answer] : responses.by_address) changed.push_back(address);
  if (context.options.json) {
    print_json(context,
               {{"namespace", options.name_space}, {"key", options.key}, {"nameServers", changed}});
  } else {
    context.env.out << fmt::format("Key {} of namespace {} is {} on {}.\n", options.key,
                                   options.name_space, verb, fmt::join(changed, ", "));
  }
  if (responses.errors.empty()) return {};
  for (const Error& error : responses.errors) context.warn(error.message);
  return fail(ExitCode::kFailed, Cause::kPartlyDone, "not all NameServers confirmed the change",
              "NameServers do not copy entries from each other. Repeat the command later.");
}

// A missing key is no failure, so that the command can be repeated.
Outcome delete_kv(Context& context, const KvOptions& options) {
  const protocol::KvKeyHeader entry{options.name_space, options.key};
  const auto before = GANTRY_TRY(
      ask_name_servers(context, make_request(protocol::RequestCode::kGetKvConfig, entry)));
  const bool is_known = std::ranges::any_of(before.by_address, [](const auto& response) {
    return client::has_code(response.second, protocol::ResponseCode::kSuccess);
  });
  return change_kv(context, options, make_request(protocol::RequestCode::kDeleteKvConfig, entry),
                   is_known ? "deleted" : "not found");
}

}  // namespace

void add_kv_commands(Command app, Context& context) {
  const Command family = add_family(app, "kv", "Manage the NameServers' key-value table");
  auto options = std::make_shared<KvOptions>();
  const auto add = [&](const std::string& name, const std::string& what, std::string_view example,
                       std::function<Outcome()> run) {
    Command command = add_command(
        family, context, name, what,
        fmt::format("  gantry kv {} ORDER_TOPIC_CONFIG{}\n", name, example), std::move(run));
    command.add_option("namespace", options->name_space, "Namespace").required().not_empty();
    if (name != "list") command.add_option("key", options->key, "Key").required().not_empty();
    return command;
  };
  const auto show = [&context, options] { return show_kv(context, *options); };
  add("list", "List the entries of a namespace", "", show);
  add("get", "Print a value", " orders", show);
  Command set =
      add("set", "Set a value on all NameServers", " orders broker-a:8", [&context, options] {
        const protocol::PutKvHeader entry{options->name_space, options->key, options->value};
        return change_kv(context, *options,
                         make_request(protocol::RequestCode::kPutKvConfig, entry), "set");
      });
  set.add_option("value", options->value, "Value").required().not_empty();
  add("delete", "Delete a key from all NameServers", " orders",
      [&context, options] { return delete_kv(context, *options); });
}

}  // namespace gantry::cli
