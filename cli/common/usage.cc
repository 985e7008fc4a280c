// SPDX-License-Identifier: Apache-2.0
#include "cli/common/usage.h"

#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <ostream>
#include <string_view>

#include "base/ascii.h"
#include "config/option.h"

namespace gantry::cli {
namespace {

// "gantry topic create"
std::string command_path(const CLI::App& command) {
  const CLI::App* parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + ' ' + command.get_name();
}

std::vector<const CLI::App*> subcommands_of(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App*) { return true; });
}

std::string command_listing(const CLI::App& parent) {
  const auto commands = subcommands_of(parent);
  std::size_t width = 0;
  for (const CLI::App* command : commands) width = std::max(width, command->get_name().size());
  std::vector<std::string> groups;
  for (const CLI::App* command : commands) {
    if (std::ranges::count(groups, command->get_group()) == 0)
      groups.push_back(command->get_group());
  }
  std::string text;
  for (const std::string& group : groups) {
    text += groups.size() == 1 ? "Commands:\n" : group + ":\n";
    for (const CLI::App* command : commands) {
      if (command->get_group() != group) continue;
      text += fmt::format("  {:<{}}  {}\n", command->get_name(), width, command->get_description());
    }
  }
  return text + fmt::format("For options and examples: {} COMMAND --help", command_path(parent));
}

std::string nearest_name(std::string_view typed, const std::vector<std::string>& names) {
  std::vector<std::string_view> candidates(names.begin(), names.end());
  // Two edits turn a short word into an unrelated one, so all but one of its letters must match.
  std::erase_if(candidates, [&](std::string_view name) {
    std::string unmatched = boost::to_lower_copy(std::string(typed));
    for (const char c : name) {
      if (const std::size_t at = unmatched.find(c); at != std::string::npos) unmatched.erase(at, 1);
    }
    return typed.size() <= 4 && unmatched.size() > 1;
  });
  return std::string(config::nearest_key(typed, candidates));
}

Failure unknown_command(const CLI::App& parent, const std::string& typed) {
  std::vector<std::string> names;
  for (const CLI::App* command : subcommands_of(parent)) names.push_back(command->get_name());
  const std::string path = command_path(parent);
  std::string hint;
  std::vector<std::string> deeper;
  for (const CLI::App* command : subcommands_of(parent)) {
    if (std::ranges::count(subcommands_of(*command), typed, &CLI::App::get_name) > 0)
      deeper.push_back(command->get_name() + ' ' + typed);
  }
  std::string nearest = nearest_name(typed, names);
  if (nearest.empty() && deeper.size() == 1) nearest = deeper.front();
  if (!nearest.empty()) hint = fmt::format("Did you mean '{} {}'?\n", path, nearest);
  hint += names.empty() ? fmt::format("See: {} --help", path) : command_listing(parent);
  return bad_usage(fmt::format("unknown command '{}' for '{}'", typed, path), hint).error();
}

// Empty if the option exists, so that the parser must have rejected the word for another reason.
std::optional<Failure> unknown_option(const CLI::App& command, const std::string& word) {
  const std::string typed = word.substr(0, word.find('='));  // the value may be a secret
  std::vector<std::string> names;
  for (const CLI::App* level = &command; level != nullptr; level = level->get_parent()) {
    for (const CLI::Option* option : level->get_options()) {
      names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
    }
  }
  std::string hint;
  if (typed.starts_with("--")) {
    const std::string nearest = nearest_name(typed.substr(2), names);
    if (nearest == typed.substr(2)) return std::nullopt;
    if (!nearest.empty()) hint = fmt::format("Did you mean '--{}'?\n", nearest);
  }
  const std::string path = command_path(command);
  return bad_usage(fmt::format("unknown option '{}' for '{}'", typed, path),
                   fmt::format("{}See: {} --help", hint, path))
      .error();
}

}  // namespace

std::optional<Failure> diagnose_usage(Command tool) {
  const CLI::App* command = &tool.app();
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  const std::vector<std::string> unparsed = tool.app().remaining(true);
  if (!unparsed.empty() && unparsed.front() != "--") {
    const std::string& word = unparsed.front();
    if (word.size() > 1 && word.starts_with('-')) return unknown_option(*command, word);
    if (!subcommands_of(*command).empty()) return unknown_command(*command, word);
  }
  if (command->get_require_subcommand_min() == 0) return std::nullopt;
  return bad_usage(fmt::format("'{}' needs a command", command_path(*command)),
                   command_listing(*command))
      .error();
}

Outcome print_help(Command tool, const std::vector<std::string>& words, std::ostream& out) {
  const CLI::App* command = &tool.app();
  for (const std::string& word : words) {
    const auto commands = subcommands_of(*command);
    const auto found = std::ranges::find(commands, word, &CLI::App::get_name);
    if (found == commands.end()) return std::unexpected(unknown_command(*command, word));
    command = *found;
  }
  const CLI::App* parent = command->get_parent();
  out << command->help(parent == nullptr ? std::string() : command_path(*parent));
  return {};
}

}  // namespace gantry::cli
