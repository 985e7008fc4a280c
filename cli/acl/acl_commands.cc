// SPDX-License-Identifier: Apache-2.0
// gantry acl. Each broker set has its own rules, so a command is sent to all of them.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "access/acl_info.h"
#include "base/text_file.h"
#include "cli/acl/plain_acl.h"
#include "cli/acl/rocksdb_values.h"
#include "cli/acl/stored_acl.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/user_change.h"
#include "config/option.h"
#include "protocol/access_bodies.h"

namespace gantry::cli {
namespace {

using protocol::AclInfo;
using protocol::AclPolicyInfo;
using protocol::AclRuleInfo;

std::string subject_of(const std::string& user) { return "User:" + user; }

Outcome list_rules(Context& context, const std::string& user) {
  const auto masters = GANTRY_TRY(context.masters());
  Json list = Json::array();
  Table table({{"USER"}, {"DECISION"}, {"ACTIONS"}, {"RESOURCE"}, {"FROM"}, {"POLICY"}});
  std::set<std::vector<std::string>> shown;  // broker sets usually have the same rules
  for (const BrokerNode& node : masters) {
    const auto acls = GANTRY_TRY(context.broker(node.address).rules());
    for (const AclInfo& acl : acls) {
      if (!user.empty() && acl.subject != subject_of(user)) continue;
      for (const AclPolicyInfo& policy : acl.policies) {
        for (const AclRuleInfo& rule : policy.rules) {
          std::vector<std::string> row = {
              acl.subject.substr(acl.subject.find(':') + 1),      rule.decision,
              fmt::format("{}", fmt::join(rule.actions, ",")),    rule.resource,
              fmt::format("{}", fmt::join(rule.source_ips, ",")), policy.type};
          if (!shown.insert(row).second) continue;
          list.push_back({{"user", row[0]},
                          {"decision", rule.decision},
                          {"actions", rule.actions},
                          {"resource", rule.resource},
                          {"from", rule.source_ips},
                          {"policy", policy.type}});
          table.add(std::move(row));
        }
      }
    }
  }
  if (context.options.json) {
    print_json(context, {{"rules", list}});
  } else {
    context.env.out << table.text();
  }
  return {};
}

struct NewRule {
  std::string user, actions, resource;
  std::vector<std::string> sources;
};

// Describes the user's existing rule for the resource. Empty if there is none, or if the rules
// cannot be listed.
std::string describe_rule(client::Broker& broker, const NewRule& wanted) {
  for (const AclInfo& acl : broker.rules().value_or(std::vector<AclInfo>())) {
    for (const AclPolicyInfo& policy : acl.policies) {
      if (acl.subject != subject_of(wanted.user) || policy.type != "Custom") continue;
      const auto rule = std::ranges::find(policy.rules, wanted.resource, &AclRuleInfo::resource);
      if (rule == policy.rules.end()) continue;
      return fmt::format("{} {}{}{}", rule->decision, fmt::join(rule->actions, ","),
                         rule->source_ips.empty() ? "" : " from ",
                         fmt::join(rule->source_ips, ","));
    }
  }
  return {};
}

Outcome put_rule(Context& context, const NewRule& rule, const std::string& decision) {
  const AclInfo acl{
      subject_of(rule.user),
      {{"Custom",
        {{rule.resource, config::split_list(rule.actions, ','), rule.sources, decision}}}}};
  const auto put = [&](const BrokerNode& node) -> Result<void> {
    client::Broker broker = context.broker(node.address);
    const std::string before = describe_rule(broker, rule);
    GANTRY_TRY(broker.put_rules(acl));
    if (before.empty() || before == describe_rule(broker, rule)) return {};
    context.warn(fmt::format("a user has one rule per resource, so this replaced '{}' on broker {}",
                             before, node.name));
    return {};
  };
  return change_user(context, rule.user, put).outcome;
}

Outcome remove_rules(Context& context, const std::string& user, const std::string& resource) {
  const auto remove = [&](const BrokerNode& node) {
    return context.broker(node.address).delete_rules(subject_of(user), resource);
  };
  return change_user(context, user, remove).outcome;
}

// --- import ---

Outcome import_at(Context& context, const BrokerNode& node, const ImportedUsers& acl, int& made) {
  client::Broker broker = context.broker(node.address);
  const auto known = GANTRY_TRY(broker.users());
  std::set<std::string, std::less<>> names;
  for (const protocol::UserInfo& user : known) names.insert(user.username);
  for (const ImportedUsers::Account& account : acl.accounts) {
    if (names.contains(account.user.username)) {
      context.warn(fmt::format("user {} already exists on broker {} and is left unchanged",
                               account.user.username, node.name));
      continue;
    }
    GANTRY_TRY(broker.create_user(account.user));
    ++made;
    if (account.acl.policies.empty()) continue;
    GANTRY_TRY(broker.put_rules(account.acl));
  }
  return {};
}

// `directory` is a store, or the authConfigPath of one.
Result<ImportedUsers> read_stored_acl(std::filesystem::path directory) {
  const auto has = [&](const char* database) {
    std::error_code error;
    return std::filesystem::exists(directory / database / "CURRENT", error) || error;
  };
  if (has("config/users")) directory /= "config";
  if (!has("users")) {
    return make_error(ErrorCode::kNotFound, "expected a RocksDB in config/users or in users");
  }
  const auto users = GANTRY_TRY(rocksdb_values(directory / "users"));
  const auto acls = GANTRY_TRY(has("acls") ? rocksdb_values(directory / "acls")
                                           : Result<std::vector<std::string>>());
  return parse_stored_acl(users, acls);
}

Outcome import_users(Context& context, const std::string& path, const BrokerFilter& to) {
  std::error_code ignored;
  const bool is_store = std::filesystem::is_directory(path, ignored);
  const auto acl =
      is_store ? read_stored_acl(path) : read_text(path, 16U << 20).and_then(parse_plain_acl);
  if (!acl) {
    const bool is_missing = acl.error().code == ErrorCode::kNotFound;
    return fail(is_missing ? ExitCode::kNotFound : ExitCode::kFailed,
                is_missing ? Cause::kNotFound : Cause::kBadValue,
                acl.error().message.starts_with(path)
                    ? acl.error().message
                    : fmt::format("{}: {}", path, acl.error().message));
  }
  // Validate first: repeating a failed import would leave a user without its rules.
  for (const ImportedUsers::Account& account : acl->accounts) {
    if (account.acl.policies.empty()) continue;
    if (const auto rules = access::rules_of(account.acl); !rules) {
      return fail(
          ExitCode::kFailed, Cause::kBadValue,
          fmt::format("{}: user {}: {}", path, account.user.username, rules.error().message));
    }
  }
  const auto masters = GANTRY_TRY(context.masters(to));
  if (is_store && masters.size() > 1) {
    return bad_usage("a store holds one broker's users; specify that broker with --broker");
  }
  int made = 0;
  for (const BrokerNode& node : masters) GANTRY_TRY(import_at(context, node, *acl, made));
  for (const std::string& sentence : acl->left_out) context.warn(sentence);
  context.env.out << fmt::format("{} users created on {} brokers.\n", made, masters.size());
  return {};
}

void add_rule_command(Command family, Context& context, const std::string& name,
                      const std::string& what, const std::string& decision) {
  auto rule = std::make_shared<NewRule>();
  Command command =
      add_command(family, context, name, what,
                  fmt::format("  gantry acl {0} billing pub,sub 'Topic:orders*'\n"
                              "  gantry acl {0} billing sub Group:billing --from 10.0.0.0/8\n",
                              name),
                  [&context, rule, decision] { return put_rule(context, *rule, decision); });
  command.add_option("user", rule->user, "Name of the user").required().type_name("USER");
  command
      .add_option("actions", rule->actions,
                  "Comma-separated actions: pub, sub, create, update, delete, get, list or all")
      .required()
      .type_name("ACTIONS");
  command
      .add_option("resource", rule->resource,
                  "Topic:NAME, Group:NAME or Cluster:NAME; a trailing * is a wildcard")
      .required()
      .type_name("RESOURCE");
  command.add_option("--from", rule->sources, "Only from this address or network (repeatable)")
      .one_each_time()
      .type_name("NETWORK");
}

}  // namespace

void add_acl_commands(Command app, Context& context) {
  Command family = add_family(app, "acl", "Manage access control rules");
  auto user = std::make_shared<std::string>();
  Command list = add_command(family, context, "list", "List the rules",
                             "  gantry acl list\n"
                             "  gantry acl list billing\n",
                             [&context, user] { return list_rules(context, *user); });
  list.add_option("user", *user, "Only this user").type_name("USER");
  add_rule_command(family, context, "allow", "Allow a user to perform actions on a resource",
                   "Allow");
  add_rule_command(family, context, "deny",
                   "Deny a user actions on a resource, overriding allow rules", "Deny");

  auto of = std::make_shared<std::string>();
  auto resource = std::make_shared<std::string>();
  Command remove = add_command(
      family, context, "remove", "Remove the rule for a resource, or all rules of a user",
      "  gantry acl remove billing 'Topic:orders*'\n"
      "  gantry acl remove billing\n",
      [&context, of, resource] { return remove_rules(context, *of, *resource); });
  remove.add_option("user", *of, "Name of the user").required().type_name("USER");
  remove.add_option("resource", *resource, "Resource of the rule to remove")
      .not_empty()
      .type_name("RESOURCE");

  auto path = std::make_shared<std::string>();
  auto to = std::make_shared<BrokerFilter>();
  Command import = add_command(family, context, "import",
                               "Import users and ACL rules from Apache RocketMQ's files",
                               "  gantry acl import conf/plain_acl.yml\n"
                               "  gantry acl import ~/store --broker broker-a\n",
                               [&context, path, to] { return import_users(context, *path, *to); });
  import
      .add_option("path", *path,
                  "A plain_acl.yml (ACL 1.0), or a store directory (ACL 2.0; needs RocksDB's ldb)")
      .required()
      .type_name("PATH");
  import.add_option("--broker", to->broker, "Import only into this broker set").type_name("NAME");
}

}  // namespace gantry::cli
