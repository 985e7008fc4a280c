// SPDX-License-Identifier: Apache-2.0
// gantry quota set, list and delete.
#include <fmt/format.h>

#include <algorithm>

#include "base/decimal.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "protocol/access_bodies.h"
#include "protocol/quota.h"
#include "protocol/topic_placement.h"

namespace gantry::cli {
namespace {

using protocol::kQuotaKindNames;
using protocol::kQuotaLimits;
using protocol::QuotaSpec;

struct QuotaOptions {
  BrokerFilter sets;
  std::array<std::string, kQuotaKindNames.size()> names;
  std::array<std::string, kQuotaLimits.size()> limits;
  bool is_total = false;
};

bool is_in_bytes(const protocol::QuotaLimitInfo& limit) {
  return limit.max == protocol::kQuotaBytesMax;
}

std::expected<QuotaSpec, Failure> quota_subject(const QuotaOptions& options) {
  if (std::ranges::count(options.names, "") != std::ssize(options.names) - 1) {
    return bad_usage("expected exactly one of --user, --topic and --group");
  }
  const auto kind = static_cast<std::size_t>(
      std::ranges::find_if_not(options.names, &std::string::empty) - options.names.begin());
  return QuotaSpec{std::string(kQuotaKindNames[kind]), options.names[kind], {}};
}

std::expected<std::int64_t, Failure> parse_limit(const protocol::QuotaLimitInfo& limit,
                                                 const std::string& text) {
  std::int64_t value = 0;
  if (!read_decimal(text, value)) value = is_in_bytes(limit) ? parse_bytes(text).value_or(0) : 0;
  if (value >= 1 && value <= limit.max) return value;
  return bad_usage(fmt::format("--{} is '{}'; expected a whole number from 1 to {}, or none",
                               limit.flag, text, limit.max));
}

// The broker sets that have the subject, or all of them for a prefix.
std::expected<std::vector<BrokerNode>, Failure> sets_for_quota(Context& context,
                                                               const QuotaSpec& quota,
                                                               const BrokerFilter& filter) {
  auto leaders = context.masters(filter);
  if (!leaders || quota.name.ends_with('*')) return leaders;
  if (quota.kind == "topic") {
    const auto with_topic = GANTRY_TRY(context.masters_of(quota.name));
    std::erase_if(*leaders, [&](const BrokerNode& leader) {
      return std::ranges::count(with_topic, leader.name, &BrokerNode::name) == 0;
    });
    if (leaders->empty()) return topic_not_found(quota.name);
  } else if (quota.kind == "group") {
    GANTRY_TRY(find_group(context, quota.name));
  } else {
    const auto users = GANTRY_TRY(context.broker(leaders->front().address).users());
    if (std::ranges::count(users, quota.name, &protocol::UserInfo::username) == 0) {
      return fail(ExitCode::kNotFound, Cause::kBadSettings,
                  fmt::format("there is no user {}", quota.name),
                  "Name a user of `gantry user list`, a prefix such as 'shop-*', or '*'.");
    }
  }
  return leaders;
}

std::string limits_text(const QuotaSpec& quota) {
  std::string text;
  for (const protocol::QuotaLimitInfo& limit : kQuotaLimits) {
    const auto found = quota.limits.find(limit.name);
    if (found == quota.limits.end()) continue;
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", limit.flag,
                        is_in_bytes(limit) ? format_bytes(static_cast<double>(found->second))
                                           : std::to_string(found->second));
  }
  return text.empty() ? "no limits" : text;
}

Json quota_json(const QuotaSpec& quota, const std::string& set) {
  return {{"kind", quota.kind}, {"name", quota.name}, {"broker", set}, {"limits", quota.limits}};
}

// A topic's traffic goes to its open sets only.
Result<std::int64_t> count_shares(Context& context, const QuotaSpec& quota,
                                  const std::vector<BrokerNode>& leaders) {
  std::int64_t open = 0;
  for (const BrokerNode& leader : leaders) {
    if (quota.kind != "topic" || quota.name.ends_with('*')) break;
    const auto topic = context.broker(leader.address).topic_config(quota.name);
    if (!topic && topic.error().code != ErrorCode::kNotFound) return std::unexpected(topic.error());
    if (topic && placement_of(*topic) == protocol::Placement::kOpen) ++open;
  }
  return open > 0 ? open : std::ssize(leaders);
}

Outcome set_quota(Context& context, const QuotaOptions& options) {
  auto wanted = GANTRY_TRY(quota_subject(options));
  if (std::ranges::all_of(options.limits, &std::string::empty))
    return bad_usage("expected a limit, such as --send-rate 100");
  for (std::size_t i = 0; i < kQuotaLimits.size(); ++i) {
    if (options.limits[i].empty() || options.limits[i] == "none") continue;
    const auto value = GANTRY_TRY(parse_limit(kQuotaLimits[i], options.limits[i]));
    wanted.limits.emplace(kQuotaLimits[i].name, value);
  }
  if (const auto valid = protocol::Quota::of(wanted); !valid)
    return bad_usage(valid.error().message);
  const auto leaders = GANTRY_TRY(sets_for_quota(context, wanted, options.sets));
  const auto shares = GANTRY_TRY(options.is_total ? count_shares(context, wanted, leaders) : 1);
  Json changed = Json::array();
  for (const BrokerNode& leader : leaders) {
    client::Broker broker = context.broker(leader.address);
    const auto list = GANTRY_TRY(broker.quotas());
    const QuotaSpec* const known = list.find(wanted.kind, wanted.name);
    QuotaSpec quota = known != nullptr ? *known : wanted;
    for (std::size_t i = 0; i < kQuotaLimits.size(); ++i) {
      const std::string name(kQuotaLimits[i].name);
      if (options.limits[i] == "none") quota.limits.erase(name);
      const auto value = wanted.limits.find(name);
      if (value == wanted.limits.end()) continue;
      // Connections, topics and groups are on every broker set, so only rates are divided.
      quota.limits[name] =
          i < protocol::kQuotaRates ? (value->second + shares - 1) / shares : value->second;
    }
    GANTRY_TRY(broker.set_quota(quota));
    changed.push_back(quota_json(quota, leader.name));
    if (context.options.json) continue;
    context.env.out << printable(fmt::format("Quota of {} {} on {}: {}.", quota.kind, quota.name,
                                             leader.name, limits_text(quota)))
                    << '\n';
  }
  if (context.options.json) print_json(context, {{"quotas", changed}});
  return {};
}

Outcome list_quotas(Context& context, const QuotaOptions& options) {
  const auto leaders = GANTRY_TRY(context.masters(options.sets));
  Table table({{"KIND"}, {"NAME"}, {"BROKER"}, {"LIMITS"}});
  Json quotas = Json::array(), throttled = Json::array();
  std::string notes;
  for (const BrokerNode& leader : leaders) {
    const auto list = GANTRY_TRY(context.broker(leader.address).quotas());
    for (const QuotaSpec& quota : list.quotas) {
      quotas.push_back(quota_json(quota, leader.name));
      table.add({quota.kind, quota.name, leader.name, limits_text(quota)});
    }
    for (const auto& [group, subject] : list.throttled) {
      throttled.push_back({{"group", group}, {"broker", leader.name}, {"quota", subject}});
      notes += printable(fmt::format("Group {} waits for the quota of {} on {}.", group, subject,
                                     leader.name)) +
               '\n';
    }
  }
  if (context.options.json) {
    print_json(context, {{"quotas", quotas}, {"throttled", throttled}});
  } else {
    context.env.out << (table.rows() == 0 ? "There are no quotas.\n" : table.text())
                    << (notes.empty() ? "" : "\n") << notes;
  }
  return {};
}

Outcome delete_quota(Context& context, const QuotaOptions& options) {
  const auto subject = GANTRY_TRY(quota_subject(options));
  const auto leaders = GANTRY_TRY(context.masters(options.sets));
  bool was_there = false;
  for (const BrokerNode& leader : leaders) {
    client::Broker broker = context.broker(leader.address);
    const auto list = GANTRY_TRY(broker.quotas());
    if (list.find(subject.kind, subject.name) == nullptr) continue;
    GANTRY_TRY(broker.set_quota(subject));
    was_there = true;
  }
  if (!was_there) {
    return fail(ExitCode::kNotFound, Cause::kBadSettings,
                fmt::format("{} {} has no quota", subject.kind, subject.name),
                "`gantry quota list` shows all quotas.");
  }
  if (context.options.json) {
    print_json(context, {{"kind", subject.kind}, {"name", subject.name}, {"deleted", true}});
  } else {
    context.env.out << printable(fmt::format("The quota of {} {} is deleted.", subject.kind,
                                             subject.name))
                    << '\n';
  }
  return {};
}

void add_quota_subject(Command command, QuotaOptions& options) {
  for (std::size_t i = 0; i < kQuotaKindNames.size(); ++i) {
    command
        .add_option(fmt::format("--{}", kQuotaKindNames[i]), options.names[i],
                    fmt::format("The {}, a prefix with a final '*', or '*' for the default",
                                kQuotaKindNames[i]))
        .type_name("NAME");
  }
  add_broker_filter(command, options.sets);
}

}  // namespace

void add_quota_commands(Command app, Context& context) {
  Command family = add_family(app, "quota", "Limit what users, topics and groups may use");
  auto options = std::make_shared<QuotaOptions>();
  Command command =
      add_command(family, context, "set", "Set limits on each broker set; 'none' removes one",
                  "  gantry quota set --topic orders --send-rate 100\n"
                  "  gantry quota set --group 'shop%*' --receive-bytes 10MiB --groups 50\n"
                  "  gantry quota set --user '*' --connections 200 --send-rate none\n",
                  [&context, options] { return set_quota(context, *options); });
  add_quota_subject(command, *options);
  for (std::size_t i = 0; i < kQuotaLimits.size(); ++i) {
    command
        .add_option(fmt::format("--{}", kQuotaLimits[i].flag), options->limits[i],
                    std::string(kQuotaLimits[i].description))
        .type_name(is_in_bytes(kQuotaLimits[i]) ? "SIZE" : "N");
  }
  command.add_flag("--total", options->is_total, "Divide the rates among the broker sets");

  command = add_command(family, context, "list", "List quotas, and the groups that wait for one",
                        "  gantry quota list\n",
                        [&context, options] { return list_quotas(context, *options); });
  add_broker_filter(command, options->sets);

  command = add_command(family, context, "delete", "Delete a quota with all its limits",
                        "  gantry quota delete --topic orders\n",
                        [&context, options] { return delete_quota(context, *options); });
  add_quota_subject(command, *options);
}

}  // namespace gantry::cli
