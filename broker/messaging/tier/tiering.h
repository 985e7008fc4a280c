// SPDX-License-Identifier: Apache-2.0
// Runs the leader's jobs of tiered storage (docs/internals/adr/0042-tiered-storage.md). Log shard
// only.
#pragma once

#include <memory>
#include <stop_token>

#include "broker/common/refusal.h"
#include "broker/messaging/tier/buckets.h"
#include "broker/messaging/tier/offloader.h"
#include "broker/messaging/tier/recovery_schedule.h"
#include "broker/messaging/tier/segment_audit.h"
#include "protocol/tier_status.h"
#include "storage/store_writer.h"

namespace gantry::broker {

class Tiering final : private LifecycleListener {
 public:
  static int threads();

  Tiering(MessagingContext& context, storage::StoreWriter& writer, Buckets& buckets,
          SharedSettings::AskVoter ask_voter, std::function<void()> on_uploaded);
  ~Tiering() override { on_stopping(); }

  void collect() { offloader_.collect(); }
  // Checks that the log files before `end` are in the bucket. Tells `done` how far the log can be
  // trimmed. A file that is missing from the bucket is kept and uploaded again. If the bucket is
  // unreachable, unchecked files are kept unless `needs_space` is set.
  void confirm_trim(LogPosition end, bool needs_space,
                    std::move_only_function<void(LogPosition)> done);

  SharedSettings& settings() { return settings_; }
  const bucket::Traffic& traffic() const { return buckets_.traffic; }
  protocol::TierStatus status() const;
  // Adds one page of the segment list to `status`. The last page also names the segments whose
  // upload is unfinished or that await deletion.
  void list(LogPosition from, protocol::TierStatus& status) const;
  // Removes a segment from the catalog. Its messages are lost.
  void drop_segment(const std::string& upload, WhenDone done);

 private:
  void on_started() override { buckets_.staged.start(); }
  void on_leading(Term /*term*/) override;
  void on_following() override;
  // Cancels all requests to the bucket.
  void on_stopping() override;
  std::unique_ptr<bucket::Bucket> open_points(const std::string& lineage_id);
  void step();

  MessagingContext& context_;
  storage::StoreWriter& writer_;
  Buckets& buckets_;
  std::stop_source term_end_;
  SharedSettings settings_;
  PrefixHeartbeat prefix_{context_, *buckets_.reads};
  RecoverySchedule recovery_{context_, writer_, settings_, [this] {
                               return open_points(claim_of(context_.storage).lineages.back());
                             }};
  Offloader offloader_;
  SegmentAudit audit_{context_, *buckets_.reads};
  std::unique_ptr<runtime::Timer> timer_;  // Calls step() while this member leads.
};

}  // namespace gantry::broker
