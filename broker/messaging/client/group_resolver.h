// SPDX-License-Identifier: Apache-2.0
// Looks up the subscription group of a request, and creates it on first use if
// autoCreateSubscriptionGroup allows that. Log shard only.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/creation_quota.h"
#include "protocol/subscription_group_config.h"

namespace gantry::broker {

// The order that a consumer needs. It applies to a group whose order nobody has chosen.
enum class Delivery : std::uint8_t { kConcurrent, kInOrder };

class GroupResolver {
 public:
  GroupResolver(MessagingContext& context, CreationQuota& creations)
      : context_(context), creations_(creations) {}

  // Returns null if the group is missing and cannot be created. The pointer is valid until the
  // replicated state next changes.
  const protocol::SubscriptionGroupConfig* find_or_create(
      std::string_view group, std::string_view user, Delivery delivery = Delivery::kConcurrent);
  // Returns what find_or_create() would return, but creates nothing. Use it while validating a
  // request, so that a rejected request creates no group. The pointer is valid until the next call
  // or the next change of the state.
  const protocol::SubscriptionGroupConfig* preview(std::string_view group, std::string_view user);
  // Creates all groups in `names`, or fails and creates no group. The groups must not exist yet,
  // and preview() must have accepted them.
  Verdict create(std::span<const std::string> names, std::string_view user,
                 Delivery delivery = Delivery::kConcurrent);
  // Builds the refusal to send when find_or_create() or preview() returns null. If a memory budget
  // or quota was the cause, that is appended to `remark`.
  Refusal not_found(std::string_view group, std::string_view user, std::string remark);

 private:
  MessagingContext& context_;
  CreationQuota& creations_;
};

}  // namespace gantry::broker
