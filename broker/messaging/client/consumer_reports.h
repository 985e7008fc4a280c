// SPDX-License-Identifier: Apache-2.0
// Collects the rates, latencies and failures that only consumers know, for metrics. It polls all
// online consumers with GET_CONSUMER_RUNNING_INFO in the background. Reports are kept until the
// next poll completes. Log shard only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/lifetime.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/client_session.h"
#include "broker/messaging/context.h"
#include "memory/memory_budget.h"
#include "protocol/consumer_running_info.h"

namespace gantry::broker {

class ConsumerReports {
 public:
  using Topics = std::map<std::string, protocol::ConsumeStatus, std::less<>>;

  static constexpr std::int64_t kIntervalUs = 10'000'000;
  static constexpr std::size_t kAtOnce = 16;

  ConsumerReports(MessagingContext& context, const ClientManager& clients);

  // Asks all consumers for new reports, unless a poll is running or began within kIntervalUs.
  void refresh();

  // Returns the session's report for `group`, or null. A topic can span several broker sets. Only
  // the alphabetically first set reports that topic, so that cluster-wide sums count it once.
  const Topics* find(std::string_view group, SessionId session) const;

 private:
  struct Key {
    std::string group;
    SessionId session = 0;
    auto operator<=>(const Key&) const = default;
  };
  struct Question {
    Key key;
    std::string client_id;
    std::shared_ptr<ClientSession> session;
  };
  struct Round {
    std::string next_group;          // the first whose members are not in `questions` yet
    std::deque<Question> questions;  // of one group
    std::size_t waiting = 0;         // requests in flight
    std::map<Key, Topics> answers;
    std::size_t bytes = 0;  // memory of `answers`
  };

  bool has_question();
  void go_on();
  void ask(const Question& question);
  void take(const Key& key, Result<protocol::ConsumerRunningInfo> report);
  Topics own_topics(protocol::ConsumerRunningInfo info) const;

  MessagingContext& context_;
  const ClientManager& clients_;
  memory::MemoryBudget memory_budget_;  // limits the memory of Round::answers
  std::optional<Round> round_;
  std::map<Key, Topics> reports_;
  std::optional<std::int64_t> begun_us_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
