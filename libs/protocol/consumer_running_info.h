// SPDX-License-Identifier: Apache-2.0
// A consumer's report on itself (307), and on a message that it was asked to consume (309).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/message_queue.h"
#include "protocol/subscription_data.h"

namespace gantry::protocol {

// Covers the last minute. Times are in ms, and rates are per second.
struct ConsumeStatus {
  double pull_rt = 0;
  double pull_tps = 0;
  double consume_rt = 0;
  double consume_ok_tps = 0;
  double consume_failed_tps = 0;
  std::int64_t consume_failed_messages = 0;  // in the last hour

  bool operator==(const ConsumeStatus&) const = default;
};

// A queue that the consumer holds. 0 means that the event has not happened or was not reported.
struct HeldQueue {
  std::int64_t last_pull_ms = 0;
  std::int64_t last_consume_ms = 0;
  std::int64_t commit_offset = 0;
  // Messages that it has pulled and not consumed yet.
  std::int64_t cached_min = 0, cached_max = 0;
  std::int32_t cached_count = 0, cached_mib = 0;
  // Messages that an orderly consumer is processing. Java calls them a transaction.
  std::int64_t taken_min = 0, taken_max = 0;
  std::int32_t taken_count = 0;
  bool locked = false, dropped = false;
  std::int64_t unlock_tries = 0, last_lock_ms = 0;

  bool operator==(const HeldQueue&) const = default;
};

struct ConsumerRunningInfo {
  MessageQueueMap<HeldQueue> queues;                         // wire name: mqTable
  std::map<std::string, ConsumeStatus, std::less<>> status;  // by topic; wire name: statusTable
  std::map<std::string, std::string, std::less<>> properties;
  std::vector<SubscriptionData> subscriptions;
  std::optional<std::string> stack;  // stack traces of its threads, if requested

  bool operator==(const ConsumerRunningInfo&) const = default;

  std::string to_json() const;
  static Result<ConsumerRunningInfo> from_json(std::string_view body);
};

struct ConsumeResult {
  enum class Kind : std::uint8_t { kSuccess, kLater, kRollback, kCommit, kThrew, kNothing };
  Kind kind = Kind::kNothing;
  std::string remark;

  bool is_success() const { return kind == Kind::kSuccess || kind == Kind::kCommit; }
  std::string_view name() const;  // "CR_LATER", ...
  static Result<ConsumeResult> from_json(std::string_view body);
};

}  // namespace gantry::protocol
