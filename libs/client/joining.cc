// SPDX-License-Identifier: Apache-2.0
#include "client/joining.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <sstream>

#include "base/ascii.h"
#include "protocol/access_bodies.h"
#include "protocol/topic_placement.h"

namespace gantry::client {
namespace {

Result<void> copy_acls(Broker& from, Broker& to) {
  const auto wanted = GANTRY_TRY(from.rules());
  const auto there = GANTRY_TRY(to.rules());
  for (const protocol::AclInfo& acl : wanted) {
    if (std::ranges::count(there, acl.subject, &protocol::AclInfo::subject) > 0) continue;
    GANTRY_TRY(to.put_rules(acl));
  }
  return {};
}

Result<void> copy_ban(Connections& connections, SetTables& target, const std::string& group,
                      const std::string& topic, std::int32_t bits) {
  if (bits == 0 || target.groups.forbidden[group][topic] != 0) return {};
  GANTRY_TRY(Broker(connections, target.leader).forbid_reading(group, topic));
  target.groups.forbidden[group][topic] = bits;
  return {};
}

std::optional<std::int64_t> start_in(const SetTables& set, const std::string& topic,
                                     std::int32_t queue, const protocol::TopicOffset& ends,
                                     StartAt start) {
  if (start == StartAt::kFirstMessage || ends.min_offset == ends.max_offset) return ends.min_offset;
  if (start == StartAt::kOwnChoice) return std::nullopt;
  std::int64_t furthest = -1;
  for (const std::string& group : groups_of(std::array{&set}, topic))
    furthest = std::max(furthest, set.offset_of(topic, group, queue));
  if (furthest >= 0) return std::clamp(furthest, ends.min_offset, ends.max_offset);
  if (placement_of(set.topics.at(topic)) == protocol::Placement::kRetired) return ends.max_offset;
  return std::nullopt;
}

// Returns the user's rules in a form that does not depend on the order of rules and actions.
Names rules_of(const std::vector<protocol::AclInfo>& acls, const std::string& user) {
  Names rules;
  for (protocol::AclInfo acl : acls) {
    if (acl.subject != "User:" + user) continue;
    for (const protocol::AclPolicyInfo& policy : std::exchange(acl.policies, {})) {
      for (protocol::AclRuleInfo rule : policy.rules) {
        std::ranges::sort(rule.actions);
        acl.policies = {policy};
        acl.policies.front().rules = {rule};
        rules.insert(acl.to_json());
      }
    }
  }
  return rules;
}

}  // namespace

Result<Settings> read_settings(Broker broker) {
  const auto text = GANTRY_TRY(broker.configuration());
  Settings settings;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (const std::size_t middle = line.find('='); middle != std::string::npos)
      settings[line.substr(0, middle)] = line.substr(middle + 1);
  }
  return settings;
}

Settings missing_settings(const Settings& source, const Settings& target) {
  const auto value = [](const Settings& of, std::string_view key) {
    const auto found = of.find(key);
    return found == of.end() ? std::string() : found->second;
  };
  const auto is_on = [&](const Settings& of, std::string_view key) {
    return is_true(value(of, key));
  };
  Settings missing;
  for (const std::string key :
       {"authenticationEnabled", "authorizationEnabled", "enablePropertyFilter", "enableLmq",
        "enableMultiDispatch", "recallMessageEnable", "timerWheelEnable"}) {
    const bool is_needed =
        is_on(source, key) || (key.starts_with("auth") && is_on(source, "aclEnable"));
    if (is_needed && !is_on(target, key)) missing[key] = "true";
  }
  const bool is_closed = (is_on(source, "authenticationEnabled") || is_on(source, "aclEnable")) &&
                         !is_on(source, "anonymousAllowed");
  if (is_closed && is_on(target, "anonymousAllowed")) missing["anonymousAllowed"] = "false";
  if (is_on(target, "rejectTransactionMessage") && !is_on(source, "rejectTransactionMessage"))
    missing["rejectTransactionMessage"] = "false";
  for (const char* key : {"maxMessageSize", "timerMaxDelaySec"}) {
    if (std::atoll(value(source, key).c_str()) > std::atoll(value(target, key).c_str()))
      missing[key] = value(source, key);
  }
  for (const char* key : {"messageDelayLevel", "defaultMessageRequestMode"}) {
    const std::string wanted = value(source, key);
    if (!wanted.empty() && wanted != value(target, key)) missing[key] = wanted;
  }
  return missing;
}

Result<void> check_users_agree(Broker from, Broker to) {
  const auto known = from.users(), there = to.users();
  if (!known || !there) return std::unexpected((known ? there : known).error());
  const auto known_rules = from.rules(), rules = to.rules();
  if (!known_rules || !rules) return std::unexpected((known_rules ? rules : known_rules).error());
  for (const protocol::UserInfo& user : *there) {
    const auto same = std::ranges::find(*known, user.username, &protocol::UserInfo::username);
    const Names own_rules = rules_of(*rules, user.username);
    // Each set creates its first super user from its own configuration.
    const char* const difference =
        same == known->end() ? (user.status == "disable" ? nullptr : "exists only here")
        : same->type != user.type || same->status != user.status  ? "has another type or status"
        : user.type != "Super" && same->password != user.password ? "has another password"
        : !own_rules.empty() && own_rules != rules_of(*known_rules, user.username)
            ? "has other rules"
            : nullptr;
    if (difference == nullptr) continue;
    return make_error(ErrorCode::kConflict,
                      fmt::format("the user {} {}; repeat its last change with `gantry user` or "
                                  "`gantry acl`, so that all sets have it",
                                  user.username, difference));
  }
  return {};
}

Result<void> copy_users(Broker from, Broker to) {
  const auto wanted = GANTRY_TRY(from.users());
  const auto there = GANTRY_TRY(to.users());
  for (const protocol::UserInfo& user : wanted) {
    if (std::ranges::count(there, user.username, &protocol::UserInfo::username) > 0) continue;
    GANTRY_TRY(to.create_user(user));
  }
  return copy_acls(from, to);
}

Result<void> copy_quotas(Broker from, Broker to) {
  const auto wanted = from.quotas();
  if (!wanted && wanted.error().code != ErrorCode::kUnsupported)
    return std::unexpected(wanted.error());
  if (!wanted || wanted->quotas.empty()) return {};
  const auto there = GANTRY_TRY(to.quotas());
  for (const protocol::QuotaSpec& quota : wanted->quotas) {
    if (there.find(quota.kind, quota.name) == nullptr) GANTRY_TRY(to.set_quota(quota));
  }
  return {};
}

Result<Names> copy_groups(Connections& connections, const SetTables& source, SetTables& target) {
  Names stored;
  for (const auto& [name, group] : source.groups.groups) {
    protocol::SubscriptionGroupConfig copy;
    copy.group_name = name;
    const auto there = target.groups.groups.find(name);
    if (there != target.groups.groups.end() && (there->second == group || there->second != copy))
      continue;
    copy = group;
    copy.attributes.clear();
    for (const auto& [key, value] : group.attributes) copy.attributes['+' + key] = value;
    GANTRY_TRY(Broker(connections, target.leader).update_group(copy));
    target.groups.groups[name] = group;
    stored.insert(name);
  }
  for (const auto& [group, topics] : source.groups.forbidden) {
    for (const auto& [topic, bits] : topics) {
      if (!target.topics.contains(topic))
        GANTRY_TRY(copy_ban(connections, target, group, topic, bits));
    }
  }
  return stored;
}

Result<void> copy_reading_rules(Connections& connections, const SetTables& source,
                                SetTables& target, const std::string& topic) {
  for (const auto& [group, topics] : source.groups.forbidden) {
    if (const auto ban = topics.find(topic); ban != topics.end())
      GANTRY_TRY(copy_ban(connections, target, group, topic, ban->second));
  }
  const auto modes = source.modes.modes.find(topic);
  if (modes == source.modes.modes.end()) return {};
  for (const auto& [group, mode] : modes->second) {
    if (target.modes.modes[topic].contains(group) || !target.groups.groups.contains(group))
      continue;
    const auto set = Broker(connections, target.leader).set_request_mode(mode);
    if (!set && set.error().code != ErrorCode::kUnsupported) return set;  // RocketMQ 4 has no POP
    target.modes.modes[topic][group] = mode;
  }
  return {};
}

Result<bool> store_start_offsets(Connections& connections, SetTables& target,
                                 const std::string& topic, const Names& groups, StartAt start) {
  std::optional<QueueEnds> queues;
  bool was_missing = false;
  for (std::int32_t id = 0; id < target.topics.at(topic).read_queue_nums; ++id) {
    for (const std::string& group : groups) {
      if (target.offset_of(topic, group, id) >= 0) continue;
      if (!queues) queues = GANTRY_TRY(read_queue_ends(connections, target, topic));
      const auto offset = start_in(target, topic, id, (*queues)[id], start);
      if (!offset) continue;
      GANTRY_TRY(
          Broker(connections, target.leader).set_offset(group, {topic, target.name, id}, *offset));
      target.offsets[{topic, group}][id] = *offset;
      was_missing = true;
    }
  }
  return was_missing;
}

}  // namespace gantry::client
