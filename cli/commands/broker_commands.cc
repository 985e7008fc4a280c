// SPDX-License-Identifier: Apache-2.0
// gantry broker get and gantry broker set. Settings are not replicated, so both commands address
// every member of a broker set.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/ascii.h"
#include "cli/commands/commands.h"
#include "cli/common/broker_set.h"
#include "cli/common/broker_settings.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/runtime_info.h"
#include "cli/common/site.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "config/broker_config.h"
#include "config/option.h"
#include "config/rocketmq_keys.h"

namespace gantry::cli {
namespace {

struct BrokerCommandOptions {
  std::vector<std::string> settings;
  BrokerFilter brokers;
  std::string member;
  bool yes = false;
};

struct MemberSettings {
  BrokerNode node;
  Result<BrokerSettings> settings;
};

// Two members with the same value would replace each other in routes or in their broker set.
constexpr auto kIdentityKeys =
    std::to_array<std::string_view>({"brokerName", "brokerId", "brokerIP1", "brokerIP2",
                                     "listenPort", "raftListenPort", "raftAdvertisedAddress"});

const config::OptionSpec* broker_option(std::string_view key) {
  const auto options = config::broker_options();
  const auto found = std::ranges::find(options, key, &config::OptionSpec::key);
  return found == options.end() ? nullptr : &*found;
}

// Gantry withholds its secrets, but Apache RocketMQ returns them.
bool is_secret_setting(std::string key) {
  if (const config::OptionSpec* option = broker_option(key)) return option->secret;
  boost::to_lower(key);
  return std::ranges::any_of(
      std::array{"password", "secret", "accesskey", "credential", "socksproxyconfig"},
      [&](const char* word) { return key.contains(word); });
}

// A broker would accept an unknown key and ignore it.
Outcome check_setting_key(const std::string& key, const std::vector<MemberSettings>& members) {
  if (is_secret_setting(key)) {
    return bad_usage(key + " holds a secret, which this command neither shows nor changes",
                     "Use the broker's configuration file.");
  }
  std::vector<std::string_view> known;
  for (const MemberSettings& member : members) {
    if (!member.settings) continue;
    if (member.settings->has(key)) return {};
    for (const config::Entry& entry : member.settings->entries) known.emplace_back(entry.key);
  }
  const std::string_view nearest = config::nearest_key(key, known);
  return bad_usage(fmt::format("the brokers have no setting '{}'", key),
                   nearest.empty() ? "List the settings with: gantry broker get"
                                   : fmt::format("Did you mean '{}'?", nearest));
}

std::vector<Error> read_errors_of(const std::vector<MemberSettings>& members) {
  std::vector<Error> errors;
  for (const MemberSettings& member : members) {
    if (!member.settings) errors.push_back(member.settings.error());
  }
  return errors;
}

// Fails if no member responds, or if one of `keys` is unknown or secret.
std::expected<std::vector<MemberSettings>, Failure> read_member_settings(
    Context& context, const BrokerCommandOptions& options, const std::vector<std::string>& keys) {
  const auto nodes = GANTRY_TRY(context.brokers());
  const auto selects = [](const std::string& wanted, const std::string& value) {
    return wanted.empty() || wanted == value;
  };
  std::vector<MemberSettings> members;
  for (const BrokerNode& node : nodes) {
    if (selects(options.brokers.cluster, node.cluster) &&
        selects(options.brokers.broker, node.name) && selects(options.member, node.address)) {
      members.push_back({node, BrokerSettings::read(context.broker(node.address))});
    }
  }
  if (members.empty()) {
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                "no matching broker is registered at " + context.options.namesrv,
                "List the brokers with: gantry cluster");
  }
  if (const auto errors = read_errors_of(members); errors.size() == members.size()) {
    return std::unexpected(fail_with_all(context, errors).error());
  }
  for (const std::string& key : keys) GANTRY_TRY(check_setting_key(key, members));
  return members;
}

// A stopped member is not registered with the NameServers, so only its set knows of it.
std::vector<std::string> unregistered_members(Context& context,
                                              const std::vector<MemberSettings>& members) {
  std::map<std::string, std::size_t> registered;
  std::set<std::string> sets;
  for (const MemberSettings& member : members) {
    ++registered[member.node.name];
    if (member.settings && member.settings->is_gantry()) sets.insert(member.node.name);
  }
  std::vector<std::string> problems;
  for (const std::string& name : sets) {
    const auto set = BrokerSet::find(context, name);
    const auto view = set ? set->view() : std::unexpected(set.error());
    if (!view) {
      context.warn(fmt::format("cannot check whether all members of {} are running: {}", name,
                               view.error().message));
    } else if (view->members.size() > registered[name]) {
      problems.push_back(fmt::format("only {} of the {} members of {} are registered",
                                     registered[name], view->members.size(), name));
    }
  }
  return problems;
}

Outcome get_broker_settings(Context& context, const BrokerCommandOptions& options) {
  const std::vector<std::string>& keys = options.settings;
  warn_at_standby(context, options.brokers.broker);
  const auto members = GANTRY_TRY(read_member_settings(context, options, keys));
  Json list = Json::array();
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> holders;
  for (const auto& [node, settings] : members) {
    std::map<std::string, std::string> shown;
    for (const config::Entry& entry : settings.value_or(BrokerSettings()).entries) {
      if (is_secret_setting(entry.key)) continue;
      if (!keys.empty() && std::ranges::count(keys, entry.key) == 0) continue;
      shown[entry.key] = entry.value;
      holders[{entry.key, entry.value}].push_back(node.name + ' ' + node.address);
    }
    list.push_back({{"broker", node.name}, {"address", node.address}, {"settings", shown}});
    if (!settings) list.back()["error"] = settings.error().message;
  }
  if (context.options.json) {
    print_json(context, {{"brokers", list}});
  } else {
    Table table({{"KEY"}, {"MEMBER"}, {"VALUE"}});
    for (auto& [setting, names] : holders) {
      if (names.size() == members.size() && names.size() > 1) names = {"all"};
      for (const std::string& name : names) table.add({setting.first, name, setting.second});
    }
    context.env.out << table.text();
  }
  if (options.member.empty()) {
    for (const std::string& problem : unregistered_members(context, members)) context.warn(problem);
  }
  return fail_with_all(context, read_errors_of(members));
}

// Returns the member's remark, which names the keys that need a restart or were not saved.
Result<std::string> change_member_settings(Context& context, const MemberSettings& member,
                                           const std::vector<std::string>& keys,
                                           const std::string& properties) {
  if (!member.settings) return std::unexpected(member.settings.error());
  std::vector<std::string> remarks;
  for (const std::string& key : keys) {
    if (!member.settings->has(key)) {
      return make_error(ErrorCode::kUnsupported,
                        fmt::format("broker {} has no setting '{}'", member.node.address, key));
    }
    if (member.settings->is_gantry() && broker_option(key) == nullptr &&
        config::find_rocketmq_key(key, ~config::KeyOwners{}) != nullptr) {
      remarks.push_back("has no effect in Gantry: " + key);
    }
  }
  auto remark = context.broker(member.node.address).update_configuration(properties);
  if (!remark && cause_of(remark.error()) == Cause::kProtectedKey) {
    remark.error().message += "; configBlackList is " + member.settings->value("configBlackList");
  }
  if (!remark) return remark;
  if (!remark->empty()) remarks.push_back(*remark);
  if (!member.settings->is_gantry()) {
    remarks.emplace_back("Apache RocketMQ does not report which keys need a restart");
  }
  return fmt::format("{}", fmt::join(remarks, "; "));
}

// Returns nullopt for a key that is not set, and for a value that the broker will reject.
std::optional<std::int64_t> retention_hours(std::string_view key, std::string_view text) {
  const auto value = config::parse_option(*broker_option(key), text);
  const auto* const hours = value ? std::get_if<std::int64_t>(&*value) : nullptr;
  return hours == nullptr ? std::nullopt : std::optional(*hours);
}

// Whether `setting` would at once let messages expire that the member keeps now, read or not.
bool expires_messages(Context& context, const MemberSettings& member, std::string_view setting) {
  const auto [key, value] = *parse_property(setting);
  if (!member.settings || (key != "fileReservedTime" && key != "tieredStoreFileReservedTime"))
    return false;
  const auto hours = retention_hours(key, value);
  if (!hours || *hours >= retention_hours(key, member.settings->value(key)).value_or(INT64_MAX))
    return false;
  // The oldest message of the local log says nothing about offloaded ones.
  if (!member.settings->value("tierPlace").empty()) return true;
  const auto info = context.broker(member.node.address).runtime_info();
  if (!info) return true;
  constexpr double kMsPerHour = 3'600'000;
  const double oldest_ms = number_of(*info, "earliestMessageTimeStamp");
  return key == "fileReservedTime" && oldest_ms > 0 &&
         static_cast<double>(context.env.clock.wall_ms()) - oldest_ms >=
             static_cast<double>(*hours) * kMsPerHour;
}

Outcome confirm_retention(Context& context, const BrokerCommandOptions& options,
                          const std::vector<MemberSettings>& members) {
  for (const std::string& setting : options.settings) {
    const auto member = std::ranges::find_if(members, [&](const MemberSettings& one) {
      return !options.yes && expires_messages(context, one, setting);
    });
    if (member == members.end()) continue;
    context.warn(fmt::format("with {}, {} deletes older messages, whether or not they are consumed",
                             setting, member->node.name));
    return confirm(context, false, "Shorten the retention anyway?");
  }
  return {};
}

Outcome set_broker_settings(Context& context, const BrokerCommandOptions& options) {
  std::vector<std::string> keys;
  std::string properties;
  for (const std::string& text : options.settings) {
    const auto setting = parse_property(text);
    // The error omits the text, which can contain a password.
    if (!setting || setting->first.find_first_of(":{\" ") != std::string::npos)
      return bad_usage(fmt::format("setting {}: expected KEY=VALUE", keys.size() + 1));
    keys.push_back(setting->first);
    config::append_property(properties, setting->first, setting->second);
  }
  GANTRY_TRY(refuse_at_standby(context, options.brokers.broker));
  const auto members = GANTRY_TRY(read_member_settings(context, options, keys));
  if (const auto own = std::ranges::find_first_of(keys, kIdentityKeys);
      own != keys.end() && members.size() > 1) {
    return bad_usage(*own + " identifies a broker, so it cannot be set on several at once",
                     "Select one with --member HOST:PORT.");
  }
  GANTRY_TRY(confirm_retention(context, options, members));
  std::vector<std::string> problems;
  if (options.member.empty()) problems = unregistered_members(context, members);
  std::vector<Error> errors;
  Json list = Json::array();
  Table table({{"BROKER"}, {"MEMBER"}, {"RESULT"}, {"REMARK"}});
  for (const MemberSettings& member : members) {
    const auto done = change_member_settings(context, member, keys, properties);
    const std::string& remark = done ? *done : done.error().message;
    if (!done) {
      errors.push_back(done.error());
      problems.push_back(member.node.address + " failed");
    }
    list.push_back({{"broker", member.node.name},
                    {"address", member.node.address},
                    {"changed", done.has_value()},
                    {"remark", remark}});
    table.add({member.node.name, member.node.address, done ? "changed" : "failed", remark});
  }
  if (errors.size() == members.size()) return fail_with_all(context, errors);
  if (context.options.json) {
    print_json(context, {{"brokers", list}});
  } else {
    context.env.out << table.text();
  }
  if (problems.empty()) return {};
  return fail(ExitCode::kFailed, Cause::kPartlyDone,
              fmt::format("not all members were changed: {}", fmt::join(problems, "; ")),
              "Members do not copy settings from each other. Repeat the command once all can "
              "accept it.");
}

}  // namespace

void add_broker_commands(Command app, Context& context) {
  const Command family = add_family(app, "broker", "Show and change the settings of brokers");
  auto options = std::make_shared<BrokerCommandOptions>();
  Command get = add_command(family, context, "get", "Show the settings of all members",
                            "  gantry broker get\n"
                            "  gantry broker get fileReservedTime logLevel --broker broker-a\n",
                            [&context, options] { return get_broker_settings(context, *options); });
  get.add_option("settings", options->settings, "Keys to show (default: all)").type_name("KEY");
  Command set = add_command(family, context, "set", "Change settings on all members",
                            "  gantry broker set fileReservedTime=168\n"
                            "  gantry broker set logLevel=debug --member 10.0.0.1:10911\n",
                            [&context, options] { return set_broker_settings(context, *options); });
  set.add_option("settings", options->settings, "New values").required().type_name("KEY=VALUE");
  set.add_flag("-y,--yes", options->yes, "Do not ask before a shorter retention deletes messages");
  for (Command command : {get, set}) {
    command.add_option("--cluster", options->brokers.cluster, "Only brokers of this cluster")
        .not_empty()
        .type_name("NAME");
    command.add_option("--broker", options->brokers.broker, "Only this broker set")
        .not_empty()
        .type_name("NAME");
    command.add_option("--member", options->member, "Only the member with this address")
        .not_empty()
        .type_name("HOST:PORT");
  }
}

}  // namespace gantry::cli
