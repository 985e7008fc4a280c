// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/group_kind.h"

#include <fmt/core.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"
#include "protocol/group_order.h"
#include "protocol/owner_groups.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using protocol::SubscriptionGroupConfig;

std::string order_text(const SubscriptionGroupConfig& group) {
  if (protocol::order_follows_topics(group)) return "unset";
  return group.consume_message_orderly ? "true" : "false";
}

}  // namespace

SubscriptionGroupConfig wanted_group(const SubscriptionGroupConfig* known, const std::string& name,
                                     const Json& spec) {
  const SubscriptionGroupConfig fresh;
  SubscriptionGroupConfig group = known == nullptr ? fresh : *known;
  group.group_name = name;
  group.consume_enable = flag_at(spec, "/enabled").value_or(fresh.consume_enable);
  group.consume_broadcast_enable =
      flag_at(spec, "/broadcast").value_or(fresh.consume_broadcast_enable);
  protocol::choose_order(group, flag_at(spec, "/order"));
  const auto number = [&](const char* pointer, std::int32_t otherwise) {
    return static_cast<std::int32_t>(number_at(spec, pointer).value_or(otherwise));
  };
  group.retry_max_times = number("/maxRetries", fresh.retry_max_times);
  group.retry_queue_nums = number("/retryQueues", fresh.retry_queue_nums);
  for (const auto& [key, value] : texts_at(spec, "/attributes")) group.attributes[key] = value;
  return group;
}

Finding compare_group(const SubscriptionGroupConfig* known, const SubscriptionGroupConfig& wanted) {
  using enum Finding::Is;
  if (known == nullptr) return {.is = kMissing};
  std::string text;
  const auto compare = [&text](std::string_view field, auto have, auto want) {
    if (have == want) return;
    text += fmt::format("{}{} {} instead of {}", text.empty() ? "" : ", ", field, have, want);
  };
  compare("enabled", known->consume_enable, wanted.consume_enable);
  compare("broadcast", known->consume_broadcast_enable, wanted.consume_broadcast_enable);
  compare("order", order_text(*known), order_text(wanted));
  compare("maxRetries", known->retry_max_times, wanted.retry_max_times);
  compare("retryQueues", known->retry_queue_nums, wanted.retry_queue_nums);
  for (const auto& [key, value] : wanted.attributes) {
    const auto have = known->attributes.find(key);
    compare(key, have == known->attributes.end() ? "unset" : have->second, value);
  }
  return {.is = text.empty() ? kSame : kDifferent, .text = std::move(text)};
}

const kube::ObjectKind& GroupKind::object() const {
  static const kube::ObjectKind kind{
      .api_version = kApiVersion, .kind = "GantryConsumerGroup", .plural = "gantryconsumergroups"};
  return kind;
}

Result<void> GroupKind::look(client::Broker& leader, const std::string& set) {
  auto groups = GANTRY_TRY(leader.groups());
  known_[set] = std::move(groups);
  return {};
}

const SubscriptionGroupConfig* GroupKind::find(const std::string& set,
                                               const std::string& name) const {
  const auto groups = known_.find(set);
  if (groups == known_.end()) return nullptr;
  const auto group = groups->second.find(name);
  return group == groups->second.end() ? nullptr : &group->second;
}

Finding GroupKind::compare(const std::string& set, const std::string& name,
                           const Json& spec) const {
  if (name.starts_with(protocol::kOwnerGroupPrefix))
    return {Finding::Is::kImpossible, name + " is reserved for the operator"};
  const SubscriptionGroupConfig* known = find(set, name);
  return compare_group(known, wanted_group(known, name, spec));
}

Result<void> GroupKind::put(client::Broker& leader, const std::string& set, const std::string& name,
                            const Json& spec) {
  return leader.update_group(wanted_group(find(set, name), name, spec));
}

Result<void> GroupKind::remove(client::Broker& leader, const std::string& name) {
  return leader.delete_group(name);
}

Result<void> GroupKind::forget(client::NameServer& /*names*/, const std::string& /*cluster*/,
                               const std::string& /*name*/) {
  return {};  // NameServers know nothing of groups
}

}  // namespace gantry::ops
