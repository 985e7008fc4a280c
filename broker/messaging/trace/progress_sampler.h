// SPDX-License-Identifier: Apache-2.0
// Notes periodically where each online group is, so that a stuck group can be told from a slow one,
// and a failing group from one with a few retries. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/trace/failure_rate.h"
#include "runtime/slices.h"

namespace gantry::broker {

class ProgressSampler final : private LifecycleListener {
 public:
  ProgressSampler(MessagingContext& context, const ClientManager& clients, LagService& lag);

  // By queue id: for how long the online group has not moved past its oldest unconsumed message.
  // Empty if that is 0 for all queues.
  std::vector<std::int64_t> idle_ms(const std::string& group, const std::string& topic) const;
  // The longest of these times according to the last sample, which is much cheaper.
  std::int64_t sampled_idle_ms(const std::string& group, const std::string& topic) const;
  DeliveryOutcomes recent_outcomes(const std::string& group, const std::string& topic) const;
  // Whether the memory budget has lately kept queues from being sampled.
  bool is_incomplete() const { return round_.is_incomplete || was_incomplete_; }

 private:
  struct QueueProgress {
    QueueOffset oldest{-1};  // the oldest unconsumed offset, or -1 if there is none
    std::int64_t since_ms = 0;
  };
  struct TopicProgress {
    OutcomeWindow outcomes;
    std::int64_t sampled_ms = 0;
    std::vector<QueueProgress> queues{};  // empty while the group has no lag
  };
  // One pass over all subscriptions. On a large broker, it takes several periods.
  struct Round {
    std::int64_t began_ms = 0;
    std::string group{}, topic{};  // where it continues
    bool has_sampled_all = false;
    std::uint64_t swept = 0;  // the keys below this have been checked for expiry
    bool is_incomplete = false;
  };

  void on_leading(Term term) override;
  void on_following() override;
  void on_stopping() override { on_following(); }
  // These return true after their last slice. `count` is the number of queues in this period.
  bool sample(std::size_t& count, WorkBudget& budget);
  bool sweep(WorkBudget& budget);
  // Returns the number of queues.
  std::size_t sample_topic(const std::string& group, const std::string& topic);
  DeliveryOutcomes counters(const std::string& group, const std::string& topic) const;
  const TopicProgress* find(const std::string& group, const std::string& topic) const;
  std::int64_t now_ms() const { return context_.clock.steady_us() / 1000; }

  MessagingContext& context_;
  const ClientManager& clients_;
  LagService& lag_;
  const std::size_t bytes_max_;
  std::size_t queue_count_ = 0;                    // in all of topics_
  std::map<std::uint64_t, TopicProgress> topics_;  // by a hash of group and topic
  Round round_;
  bool was_incomplete_ = false;
  runtime::Slices sampling_{context_.loop, context_.clock};
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker
