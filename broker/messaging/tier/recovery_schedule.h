// SPDX-License-Identifier: Apache-2.0
// Writes a recovery point to the bucket every tierRecoveryInterval, and deletes old ones. Leader
// only, log shard only.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>

#include "backup/recovery_points.h"
#include "base/lifetime.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

class RecoverySchedule {
 public:
  explicit RecoverySchedule(MessagingContext& context) : context_(context) {}

  // `term_end` is requested when this member stops leading.
  void begin_term(std::stop_token term_end);
  // Starts writing one if that is due. `open` gives the folder of the lineage's recovery points.
  void step(const std::function<std::unique_ptr<bucket::Bucket>()>& open);

  // The state of the oldest point knows everything before this position.
  LogPosition oldest_end() const { return oldest_end_; }
  std::int64_t up_to_date_ms() const { return up_to_date_ms_; }  // 0: not in this term
  const std::string& error() const { return error_; }

 private:
  Result<std::optional<backup::RecoveryPointWriter::Source>> take_source() const;

  MessagingContext& context_;
  std::stop_token term_end_;
  std::shared_ptr<backup::RecoveryPointWriter> writer_;  // of this term
  bool is_busy_ = false;
  std::optional<std::int64_t> last_us_;
  LogPosition written_end_, oldest_end_;
  std::int64_t up_to_date_ms_ = 0;
  std::string error_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // from the first point on
};

}  // namespace gantry::broker
