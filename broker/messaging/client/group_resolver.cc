// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/group_resolver.h"

#include <utility>

#include "broker/messaging/quota/quotas.h"
#include "logging/log.h"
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
  return config;
}

std::optional<Refusal> refuses_creation(const MessagingContext& context,
                                        const protocol::SubscriptionGroupConfig& group) {
  return context.quotas->creations.refuses(context.quotas->user(), protocol::QuotaKind::kGroup,
                                           {&group.group_name, 1});
}

}  // namespace

const protocol::SubscriptionGroupConfig* preview_group(MessagingContext& context,
                                                       std::string_view group) {
  state::Proposals& proposals = context.storage.proposals();
  if (const auto* found = proposals.find_group(group)) return found;
  if (!is_created_on_use(context, group)) return nullptr;
  static thread_local protocol::SubscriptionGroupConfig defaults;
  defaults = default_group(group);
  const bool is_refused = context.storage.leading() &&
                          (!proposals.admit({&defaults, 1}) || refuses_creation(context, defaults));
  return is_refused ? nullptr : &defaults;
}

std::optional<Refusal> create_groups(MessagingContext& context,
                                     std::span<const std::string> names) {
  if (names.empty()) return std::nullopt;
  state::Proposals& proposals = context.storage.proposals();
  Quotas& quotas = *context.quotas;
  std::vector<protocol::SubscriptionGroupConfig> groups;
  for (const std::string& name : names) groups.push_back(default_group(name));
  if (const auto admitted = proposals.admit(groups); !admitted) return refusal_of(admitted.error());
  if (auto refusal = quotas.creations.refuses(quotas.user(), protocol::QuotaKind::kGroup, names))
    return refusal;
  for (const std::string& name : names) kLog.info("creating subscription group {}", name);
  proposals.put_groups(std::move(groups), [name = names.front()](Result<void> done) {
    if (!done) kLog.warn("creating group {} failed: {}", name, done.error().message);
  });
  quotas.creations.note(quotas.user(), protocol::QuotaKind::kGroup, names);
  return std::nullopt;
}

const protocol::SubscriptionGroupConfig* find_or_create_group(MessagingContext& context,
                                                              std::string_view group) {
  state::Proposals& proposals = context.storage.proposals();
  if (const auto* found = proposals.find_group(group)) return found;
  // Only the leader creates groups; until its one arrives the defaults count.
  if (!context.storage.leading()) return preview_group(context, group);
  const std::string name(group);
  if (!is_created_on_use(context, group) || create_groups(context, {&name, 1})) return nullptr;
  return proposals.find_group(group);
}

Refusal no_group(MessagingContext& context, std::string_view group, std::string remark) {
  Refusal refusal{protocol::ResponseCode::kSubscriptionGroupNotExist, Cause::kNoGroup,
                  std::move(remark)};
  if (!is_created_on_use(context, group)) return refusal;
  const protocol::SubscriptionGroupConfig config = default_group(group);
  if (const auto admitted = context.storage.proposals().admit({&config, 1}); !admitted) {
    refusal.cause = Cause::kNoCapacity;
    refusal.remark += ": " + admitted.error().message;
  } else if (const auto by_quota = refuses_creation(context, config)) {
    refusal.cause = by_quota->cause;
    refusal.remark += ": " + by_quota->remark;
  }
  return refusal;
}

}  // namespace gantry::broker
