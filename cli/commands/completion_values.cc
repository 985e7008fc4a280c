// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/completion_values.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <utility>

#include "cli/common/profiles.h"
#include "client/sites.h"
#include "config/broker_config.h"
#include "config/option.h"

namespace gantry::cli {
namespace {

using Candidates = std::set<std::string>;

// Bash splits words at ':' and '=', and leaves their quotes in place.
std::vector<std::string> read_typed_words(std::istream& in) {
  std::vector<std::string> words;
  bool continues = false;
  for (std::string word; std::getline(in, word);) {
    std::erase_if(word, [](char c) { return c == '\'' || c == '"' || c == '\\'; });
    const bool is_separator = !word.empty() && word.find_first_not_of(":=") == std::string::npos;
    if (words.empty() || (!is_separator && !continues)) words.emplace_back();
    words.back() += word;
    continues = is_separator;
  }
  return words;
}

void take_connection_option(Context& context, const std::string& name, const std::string& value) {
  GlobalOptions& options = context.options;
  const std::map<std::string, std::string*> targets = {{"--namesrv", &options.namesrv},
                                                       {"--profile", &options.profile},
                                                       {"--user", &options.user},
                                                       {"--tls", &options.tls},
                                                       {"--tls-name", &options.tls_name}};
  if (!targets.contains(name)) return;
  *targets.at(name) = value;
  context.given.insert(name);
}

// Returns the option or argument that would take the next word, or null.
const CLI::Option* follow_typed_words(const CLI::App* command, Context& context) {
  const CLI::Option* pending = nullptr;
  std::size_t position = 0;
  for (std::string word : read_typed_words(context.env.in)) {
    if (pending == nullptr && word.starts_with('-')) {
      const bool is_long = word.starts_with("--");
      const std::string name = word.substr(0, is_long ? word.find('=') : 2);
      pending = option_named(command, name);
      if (pending != nullptr && pending->get_items_expected() == 0) pending = nullptr;
      word.erase(0, name.size() + (is_long ? 1 : 0));
      if (pending == nullptr || word.empty()) continue;
    }
    if (pending != nullptr) {
      take_connection_option(context, std::exchange(pending, nullptr)->get_name(), word);
      continue;
    }
    const auto named =
        command->get_subcommands([&](const CLI::App* one) { return one->get_name() == word; });
    if (named.empty()) {
      ++position;
    } else {
      command = named.front();
    }
  }
  if (pending != nullptr) return pending;
  for (const CLI::Option* option : command->get_options()) {
    if (!option->get_positional()) continue;
    if (position == 0 || option->get_items_expected_max() > 1) return option;
    --position;
  }
  return nullptr;
}

// A server that fails contributes no names.
Candidates names_in_cluster(Context& context, const std::string& kind) {
  Candidates names;
  context.options.timeout_ms = 1000;  // The shell is blocked meanwhile.
  if (!apply_profile(context) || !context.read_security()) return names;
  const auto nodes = context.brokers();
  for (const BrokerNode& node : nodes.value_or(std::vector<BrokerNode>())) {
    if (kind == "broker") names.insert(node.name);
    if (kind == "cluster") names.insert(node.cluster);
    const auto add_keys = [&](const auto& table) {
      if (!table) return;
      for (const auto& entry : *table) names.insert(entry.first);
    };
    if (node.master() && kind == "topic") add_keys(context.broker(node.address).topic_configs());
    if (node.master() && kind == "group") add_keys(context.broker(node.address).groups());
  }
  if (!nodes || kind == "topic" || kind == "group") return names;
  // A standby whose primary is down has no registered brokers.
  const auto sets = client::site_sets(context.connections(), {(*context.name_server())->current()});
  for (const client::SiteSet& set : sets.value_or(std::vector<client::SiteSet>())) {
    if (kind == "broker") names.insert(set.name);
    if (kind == "cluster") names.insert(set.speaker().cluster);
    if (kind == "site") names.insert({set.speaker().site, set.speaker().peer_site});
  }
  names.erase("");
  return names;
}

Candidates candidates_for(Context& context, const CLI::Option& option) {
  const std::string& name = option.get_single_name();
  if (name == "topic" || name == "group" || name == "broker" || name == "cluster") {
    return names_in_cluster(context, name);
  }
  if (name == "permission") return {"r", "rw", "w"};
  Candidates values;
  const std::string type = option.get_type_name();  // "TEXT:{a,b}" if the option has choices
  if (const std::size_t open = type.find('{'); open != std::string::npos) {
    const auto choices = config::split_list(type.substr(open + 1, type.find('}') - open - 1), ',');
    values.insert(choices.begin(), choices.end());
  } else if (type.starts_with("SITE")) {
    return names_in_cluster(context, "site");
  } else if (type.starts_with("PROFILE")) {
    const Profiles profiles = load_profiles(context.env).value_or(Profiles());
    for (const auto& entry : profiles.by_name) values.insert(entry.first);
  } else if (name == "settings") {
    for (const auto& setting : config::broker_options()) values.emplace(setting.key);
  }
  return values;
}

}  // namespace

Outcome print_completion_values(Command tool, Context& context) {
  const CLI::Option* const option = follow_typed_words(&tool.app(), context);
  if (option == nullptr) return {};
  // A server's text ends up on a command line, so only the characters of valid names pass.
  const auto is_allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("%|_-.+").contains(c);
  };
  for (const std::string& value : candidates_for(context, *option)) {
    if (std::ranges::all_of(value, is_allowed)) context.env.out << value << '\n';
  }
  return {};
}

}  // namespace gantry::cli
