// SPDX-License-Identifier: Apache-2.0
// The popped, unacknowledged messages of an Apache RocketMQ broker. That broker commits a group's
// offset at the pop, and stores each pop and each ack as a timer. This class matches those timers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "client/broker.h"

namespace gantry::client {

// The prefix of the topics to which those timers are delivered.
inline constexpr std::string_view kReviveTopicPrefix = "rmq_sys_REVIVE_LOG_";

class PopRecords {
 public:
  struct Lease {
    std::string topic, group;
    std::int32_t queue_id = 0;
    std::int64_t offset = 0, popped_ms = 0;

    auto operator<=>(const Lease&) const = default;
  };
  using Leases = std::map<Lease, std::int64_t>;  // with each lease's end time

  enum class Depth : std::uint8_t {
    kNewest,  // the newest 20,000 timers
    kAll,     // as many as it takes to find all that the broker counts as pending
  };
  explicit PopRecords(Depth depth) : depth_(depth) {}

  // Reads the timers that were stored since the last call, and forgets the leases that ended
  // before `since_ms`.
  Result<void> update(Broker broker, std::int64_t now_ms, std::int64_t since_ms);
  const Leases& leases() const { return leases_; }
  std::optional<std::int64_t> first_leased(const std::string& topic, const std::string& group,
                                           std::int32_t queue_id) const;

 private:
  struct Span {
    std::int64_t pending = 0;  // records of pops and acks that are not due yet
    std::optional<std::int64_t> first_stored_ms;
  };
  Result<Span> read(Broker& broker, std::int64_t from, std::int64_t end, std::int64_t now_ms);
  Result<void> read_first(Broker& broker, std::int64_t end, std::int64_t now_ms);
  void take(const Message& timer);

  Depth depth_;
  std::optional<std::int64_t> next_;  // in the queue of all timers
  Leases leases_;
};

}  // namespace gantry::client
