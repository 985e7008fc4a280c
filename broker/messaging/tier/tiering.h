// SPDX-License-Identifier: Apache-2.0
// Tiered storage in a broker: its connections to the bucket, the history that every member reads,
// and the leader's jobs (docs/adr/0042-tiered-storage.md). It starts no thread before it is used.
// Log shard only.
#pragma once

#include <memory>
#include <stop_token>

#include "broker/common/refusal.h"
#include "broker/messaging/tier/offloader.h"
#include "broker/messaging/tier/recovery_schedule.h"
#include "broker/messaging/tier/segment_audit.h"
#include "protocol/tier_status.h"
#include "tier/history.h"

namespace gantry::broker {

class Tiering {
 public:
  static int threads();

  explicit Tiering(MessagingContext& context);
  ~Tiering() { stop(); }

  void start() { staged_.start(); }
  void begin_term();
  void end_term();
  // Cancels all requests to the bucket.
  void stop();
  void collect() { offloader_.collect(); }
  // Tells how far the log may be trimmed towards `end`. A file whose segment has disappeared stays,
  // and is uploaded again. While the bucket does not answer, files go only if `needs_space`.
  void confirm_trim(LogPosition end, bool needs_space,
                    std::move_only_function<void(LogPosition)> done);

  tier::History& history() { return history_; }
  SharedSettings& settings() { return settings_; }
  bucket::Bucket& bucket_for_readers() { return *reads_; }  // any thread
  const bucket::Traffic& traffic() const { return traffic_; }
  protocol::TierStatus status() const;
  // Adds some segments, and the unused uploads if these are the last ones.
  void list(LogPosition from, protocol::TierStatus& status) const;
  // Gives its messages up.
  void drop_segment(const std::string& upload, WhenDone done);

 private:
  // For readers, a request that takes long is useless.
  std::unique_ptr<bucket::Bucket> open(const std::string& place, const std::string& folder,
                                       bool is_for_readers);
  std::unique_ptr<bucket::Bucket> open_recovery_folder();
  void step();

  MessagingContext& context_;
  std::stop_source stop_, term_end_;
  bucket::Traffic traffic_;
  const std::unique_ptr<bucket::Bucket> writes_;
  StagedUpload staged_{context_, *writes_};
  const std::unique_ptr<bucket::Bucket> reads_;
  tier::FetchCache cache_;
  tier::History history_;
  SharedSettings settings_{context_};
  PrefixKeeper prefix_{context_, *reads_};
  RecoverySchedule recovery_{context_, settings_, [this] { return open_recovery_folder(); }};
  Offloader offloader_;
  SegmentAudit audit_{context_, *reads_};
  std::unique_ptr<runtime::Timer> timer_;  // while this member leads
};

}  // namespace gantry::broker
