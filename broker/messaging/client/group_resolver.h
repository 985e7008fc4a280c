// SPDX-License-Identifier: Apache-2.0
// Subscription groups as requests see them: found, or created on first use when
// autoCreateSubscriptionGroup allows it. Log shard only.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/creation_quota.h"
#include "protocol/subscription_group_config.h"

namespace gantry::broker {

class GroupResolver {
 public:
  GroupResolver(MessagingContext& context, CreationQuota& creations)
      : context_(context), creations_(creations) {}

  // Returns null if the group is missing and cannot be created (disabled, over a limit, or an
  // invalid name). The pointer is valid until the next change of the state.
  const protocol::SubscriptionGroupConfig* find_or_create(std::string_view group,
                                                          std::string_view user);
  // The same result, but nothing is created. A request uses this until it has passed all its
  // checks. The pointer is also invalid after the next call.
  const protocol::SubscriptionGroupConfig* preview(std::string_view group, std::string_view user);
  // Creates all of these groups, which have been previewed and do not exist, or none of them.
  Verdict create(std::span<const std::string> names, std::string_view user);
  // The refusal for a null result above: `remark`, plus the exceeded budget or quota, if any.
  Refusal not_found(std::string_view group, std::string_view user, std::string remark);

 private:
  MessagingContext& context_;
  CreationQuota& creations_;
};

}  // namespace gantry::broker
