// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/group_resolver.h"

#include <utility>

#include "logging/log.h"
#include "protocol/group_order.h"
#include "state/name_rules.h"
#include "state/system_topics.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("groups");

bool is_created_on_use(const MessagingContext& context, std::string_view group) {
  return (context.config.auto_create_subscription_group || state::is_system_group(group)) &&
         state::validate_group_name(group);
}

protocol::SubscriptionGroupConfig default_group(std::string_view name) {
  protocol::SubscriptionGroupConfig config;
  config.group_name = std::string(name);
  protocol::choose_order(config, std::nullopt);
  return config;
}

void make_ordered(state::Proposals& proposals, protocol::SubscriptionGroupConfig group) {
  const std::string name = group.group_name;
  kLog.info("group {} consumes in order from now on, because it subscribes to a FIFO topic", name);
  group.consume_message_orderly = true;
  proposals.put_groups({std::move(group)}, [name](Result<void> done) {
    if (!done) kLog.warn("ordering group {} failed: {}", name, done.error().message);
  });
}

}  // namespace

const protocol::SubscriptionGroupConfig* GroupResolver::preview(std::string_view group,
                                                                std::string_view user) {
  state::Proposals& proposals = context_.storage.proposals();
  if (const auto* found = proposals.find_group(group)) return found;
  if (!is_created_on_use(context_, group)) return nullptr;
  static thread_local protocol::SubscriptionGroupConfig defaults;
  defaults = default_group(group);
  const bool is_refused =
      context_.storage.leading() &&
      (!proposals.admit({&defaults, 1}) ||
       !creations_.check(user, protocol::QuotaKind::kGroup, {&defaults.group_name, 1}));
  return is_refused ? nullptr : &defaults;
}

Verdict GroupResolver::create(std::span<const std::string> names, std::string_view user,
                              Delivery delivery) {
  if (names.empty()) return {};
  state::Proposals& proposals = context_.storage.proposals();
  std::vector<protocol::SubscriptionGroupConfig> groups;
  for (const std::string& name : names)
    groups.emplace_back(default_group(name)).consume_message_orderly =
        delivery == Delivery::kInOrder;
  if (const auto admitted = proposals.admit(groups); !admitted)
    return std::unexpected(refusal_of(admitted.error()));
  GANTRY_TRY(creations_.check(user, protocol::QuotaKind::kGroup, names));
  for (const std::string& name : names) kLog.info("creating subscription group {}", name);
  proposals.put_groups(std::move(groups), [name = names.front()](Result<void> done) {
    if (!done) kLog.warn("creating group {} failed: {}", name, done.error().message);
  });
  creations_.note(user, protocol::QuotaKind::kGroup, names);
  return {};
}

const protocol::SubscriptionGroupConfig* GroupResolver::find_or_create(std::string_view group,
                                                                       std::string_view user,
                                                                       Delivery delivery) {
  state::Proposals& proposals = context_.storage.proposals();
  // Only the leader changes groups. A follower uses the defaults until the group is replicated.
  if (!context_.storage.leading()) return preview(group, user);
  if (const auto* found = proposals.find_group(group)) {
    if (delivery == Delivery::kConcurrent || found->consume_message_orderly ||
        !protocol::order_follows_topics(*found)) {
      return found;
    }
    make_ordered(proposals, *found);
    return proposals.find_group(group);
  }
  const std::string name(group);
  if (!is_created_on_use(context_, group) || !create({&name, 1}, user, delivery)) return nullptr;
  return proposals.find_group(group);
}

Refusal GroupResolver::not_found(std::string_view group, std::string_view user,
                                 std::string remark) {
  Refusal refusal{protocol::ResponseCode::kSubscriptionGroupNotExist, Cause::kNoGroup,
                  std::move(remark)};
  if (!is_created_on_use(context_, group)) return refusal;
  const protocol::SubscriptionGroupConfig config = default_group(group);
  if (const auto admitted = context_.storage.proposals().admit({&config, 1}); !admitted) {
    refusal.cause = Cause::kNoCapacity;
    refusal.remark += ": " + admitted.error().message;
  } else if (const auto ok =
                 creations_.check(user, protocol::QuotaKind::kGroup, {&config.group_name, 1});
             !ok) {
    refusal.cause = ok.error().cause;
    refusal.remark += ": " + ok.error().remark;
  }
  return refusal;
}

}  // namespace gantry::broker
