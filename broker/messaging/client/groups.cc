// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/groups.h"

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

const protocol::SubscriptionGroupConfig* find_or_create_group(MessagingContext& context,
                                                              std::string_view group) {
  state::Proposals& proposals = context.storage.proposals();
  if (const auto* found = proposals.find_group(group)) return found;
  if (!is_created_on_use(context, group)) return nullptr;
  protocol::SubscriptionGroupConfig config = default_group(group);
  if (!context.storage.leading()) {
    // Only the leader creates groups; until its one arrives the defaults count.
    static thread_local protocol::SubscriptionGroupConfig defaults;
    defaults = std::move(config);
    return &defaults;
  }
  if (!proposals.room_for({&config, 1}) || refuses_creation(context, config)) return nullptr;
  kLog.info("creating subscription group {}", group);
  proposals.put_groups({config}, [name = std::string(group)](Result<void> done) {
    if (!done) kLog.warn("creating group {} failed: {}", name, done.error().message);
  });
  context.quotas->creations.note(context.quotas->user(), protocol::QuotaKind::kGroup,
                                 {&config.group_name, 1});
  return proposals.find_group(group);
}

Refusal no_group(MessagingContext& context, std::string_view group, std::string remark) {
  Refusal refusal{protocol::ResponseCode::kSubscriptionGroupNotExist, Cause::kNoGroup,
                  std::move(remark)};
  if (!is_created_on_use(context, group)) return refusal;
  const protocol::SubscriptionGroupConfig config = default_group(group);
  if (const auto admitted = context.storage.proposals().room_for({&config, 1}); !admitted) {
    refusal.cause = Cause::kNoRoom;
    refusal.remark += ": " + admitted.error().message;
  } else if (const auto by_quota = refuses_creation(context, config)) {
    refusal.cause = by_quota->cause;
    refusal.remark += ": " + by_quota->remark;
  }
  return refusal;
}

}  // namespace gantry::broker
