// SPDX-License-Identifier: Apache-2.0
// Keeps the settings that delete data from the bucket in the replicated state. The largest value of
// any voter applies, and a voter that is away counts with the stored one. Log shard only.
#pragma once

#include <functional>

#include "base/lifetime.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

state::TierSettings tier_settings_of(const config::BrokerConfig& config);

class SharedSettings {
 public:
  // nullopt: that member is not connected, or runs an earlier release.
  using AskVoter = std::function<std::optional<state::TierSettings>(const raft::MemberId&)>;
  SharedSettings(MessagingContext& context, AskVoter ask)
      : context_(context), ask_(std::move(ask)) {}

  // nullopt: a voter has never told its settings, so nothing may be deleted.
  std::optional<state::TierSettings> effective() const;
  // Only the leader does anything.
  void replicate();

 private:
  MessagingContext& context_;
  const AskVoter ask_;
  bool is_proposing_ = false;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
