// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/new_sets.h"

#include <algorithm>
#include <string_view>

#include "logging/log.h"
#include "operator/resources/topic_kind.h"
#include "protocol/access_bodies.h"
#include "protocol/group_topics.h"

namespace gantry::ops {
namespace {

constexpr Logger kLog("operator");

Result<void> equip_users(client::Broker& from, client::Broker& to) {
  const auto wanted = from.users();
  if (!wanted) return std::unexpected(wanted.error());
  const auto there = to.users();
  if (!there) return std::unexpected(there.error());
  for (const protocol::UserInfo& user : *wanted) {
    if (std::ranges::count(*there, user.username, &protocol::UserInfo::username) > 0) continue;
    GANTRY_TRY(to.create_user(user));
  }
  return {};
}

Result<void> equip_rules(client::Broker& from, client::Broker& to) {
  const auto wanted = from.rules();
  if (!wanted) return std::unexpected(wanted.error());
  const auto there = to.rules();
  if (!there) return std::unexpected(there.error());
  for (const protocol::AclInfo& acl : *wanted) {
    if (std::ranges::count(*there, acl.subject, &protocol::AclInfo::subject) > 0) continue;
    GANTRY_TRY(to.put_rules(acl));
  }
  return {};
}

Result<void> equip_topics(client::Broker& from, client::Broker& to) {
  const auto wanted = from.topic_configs();
  if (!wanted) return std::unexpected(wanted.error());
  const auto there = to.topic_configs();
  if (!there) return std::unexpected(there.error());
  // System topics are not copied, because some are named after their broker.
  const auto system = from.system_topics();
  if (!system) return std::unexpected(system.error());
  for (const auto& [name, config] : *wanted) {
    if (there->contains(name) || std::ranges::find(*system, name) != system->end()) continue;
    // A broker creates retry and dead-letter topics on demand.
    if (protocol::is_retry_topic(name) || protocol::is_dlq_topic(name)) continue;
    // Skip topics with deduplication, which works only within one broker set: a resend to a second
    // set would be stored again.
    if (config.deduplicates()) continue;
    GANTRY_TRY(to.update_topic(config, attribute_changes(nullptr, config)));
  }
  return {};
}

Result<void> equip_groups(client::Broker& from, client::Broker& to) {
  const auto wanted = from.groups();
  if (!wanted) return std::unexpected(wanted.error());
  const auto there = to.groups();
  if (!there) return std::unexpected(there.error());
  for (const auto& [name, config] : *wanted) {
    if (!there->contains(name)) GANTRY_TRY(to.update_group(config));
  }
  return {};
}

Result<void> equip_quotas(client::Broker& from, client::Broker& to) {
  const auto wanted = from.quotas();
  if (!wanted && wanted.error().code != ErrorCode::kUnsupported)
    return std::unexpected(wanted.error());
  if (!wanted || wanted->quotas.empty()) return {};
  const auto there = to.quotas();
  if (!there) return std::unexpected(there.error());
  for (const protocol::QuotaSpec& quota : wanted->quotas) {
    if (there->find(quota.kind, quota.name) == nullptr) GANTRY_TRY(to.set_quota(quota));
  }
  return {};
}

}  // namespace

Result<void> equip(client::Broker& from, client::Broker& to) {
  // Copy users and ACL rules first, because clients connect as soon as the topics exist.
  GANTRY_TRY(equip_users(from, to));
  GANTRY_TRY(equip_rules(from, to));
  GANTRY_TRY(equip_topics(from, to));
  GANTRY_TRY(equip_groups(from, to));
  // Copy quotas last, because a low quota could reject the topics and groups being copied.
  return equip_quotas(from, to);
}

bool NewSets::pass(const std::vector<BrokerSet>& sets) {
  std::erase_if(equipped_, [&sets](const std::string& name) {
    return std::ranges::find(sets, name, &BrokerSet::name) == sets.end();
  });
  const bool all_new = equipped_.empty();  // a new cluster has no broker set to copy from
  const auto model = std::ranges::find_if(sets, [this](const BrokerSet& set) {
    return !set.leader.empty() && equipped_.contains(set.name);
  });
  bool settled = true;
  for (const BrokerSet& set : sets) {
    if (equipped_.contains(set.name)) continue;
    if (set.leader.empty() || (!all_new && model == sets.end())) {
      settled = false;
      continue;
    }
    if (!all_new) {
      client::Broker from(connections_, model->leader);
      client::Broker to(connections_, set.leader);
      if (const auto done = equip(from, to); !done) {
        kLog.warn("cannot copy users, topics and consumer groups to broker set {}: {}", set.name,
                  done.error().message);
        settled = false;
        continue;
      }
      kLog.info("broker set {} received the users, topics and consumer groups of {}", set.name,
                model->name);
    }
    equipped_.insert(set.name);
  }
  return settled;
}

}  // namespace gantry::ops
