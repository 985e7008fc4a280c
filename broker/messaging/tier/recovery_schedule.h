// SPDX-License-Identifier: Apache-2.0
// Writes a recovery point to the bucket every tierRecoveryInterval, and deletes old ones
// (docs/internals/adr/0049-recovery-points-and-backups.md). Leader only, log shard only.
#pragma once

#include "backup/point_writer.h"
#include "base/lifetime.h"
#include "broker/messaging/tier/shared_settings.h"
#include "protocol/tier_status.h"
#include "runtime/slices.h"
#include "storage/pending_begin.h"
#include "storage/store_writer.h"

namespace gantry::broker {

class RecoverySchedule {
 public:
  // `open` returns the bucket folder for this broker set's recovery points.
  RecoverySchedule(MessagingContext& context, storage::StoreWriter& store,
                   const SharedSettings& settings,
                   std::function<std::unique_ptr<bucket::Bucket>()> open)
      : context_(context), store_(store), settings_(settings), open_(std::move(open)) {}

  // The caller signals `term_end` when this member stops leading.
  void begin_term(std::stop_token term_end);
  // Starts writing a recovery point if one is due.
  void step();

  // The log position of the snapshot in the oldest recovery point.
  LogPosition oldest_end() const { return oldest_end_; }
  // Returns true if the bucket is known to hold a recovery point that this broker set wrote. Also
  // returns true if recovery points are disabled, so that callers do not wait for one for ever.
  bool is_established() const { return up_to_date_ms_ > 0 || interval_s() == 0; }
  // Requires status.lineage.
  void describe(protocol::TierStatus& status) const;

 private:
  using Writer = backup::PointWriter;
  std::int64_t interval_s() const;
  LogPosition dedup_begin() const;
  Writer::Range range();
  Writer::Source source_of(const Writer::Range& range, std::span<const LogPosition> files) const;
  void advance();
  void adopt(const backup::Piece& piece);
  void write(Writer::Source source);
  void prune(std::string write_error);
  void fail(const Error& error);
  // Runs `work(writer)` on the worker thread, then `then(result)` on the log shard unless the term
  // has ended.
  template <class Work, class Then>
  void run(Work work, Then then);

  MessagingContext& context_;
  storage::StoreWriter& store_;
  const SharedSettings& settings_;
  const std::function<std::unique_ptr<bucket::Bucket>()> open_;
  std::stop_token term_end_;
  std::shared_ptr<Writer> writer_;  // Each term gets a new writer.
  storage::PendingBegin pending_begin_;
  bool is_busy_ = false;
  std::optional<std::int64_t> last_us_, due_since_us_;
  LogPosition oldest_end_;
  std::vector<backup::RecoveryPoint> stranded_;
  std::int64_t up_to_date_ms_ = 0, term_begin_ms_ = 0;
  std::string error_;
  runtime::Slices encoding_{context_.loop, context_.clock};
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // created on first use
};

}  // namespace gantry::broker
