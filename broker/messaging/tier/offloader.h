// SPDX-License-Identifier: Apache-2.0
// Does the leader's background work on the bucket, one job at a time: it uploads complete log
// files, rewrites segments without their expired messages, and deletes objects that are no longer
// needed. Log shard only.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "broker/messaging/tier/bucket_space.h"
#include "broker/messaging/tier/collection_plan.h"
#include "broker/messaging/tier/prefix_heartbeat.h"
#include "broker/messaging/tier/recovery_schedule.h"
#include "broker/messaging/tier/staged_upload.h"
#include "storage/store_writer.h"
#include "tier/log_upload.h"
#include "tier/ownership.h"

namespace gantry::broker {

class Offloader {
 public:
  struct Collaborators {
    const SharedSettings& settings;
    const PrefixHeartbeat& prefix;
    const RecoverySchedule& recovery;
    const StagedUpload& staged;
    // Called after an upload commits, so that retention can delete the local log file.
    std::function<void()> on_uploaded;
    // Opens the folder of a lineage's recovery points.
    std::function<std::unique_ptr<bucket::Bucket>(const std::string&)> open_points;
  };
  Offloader(MessagingContext& context, storage::StoreWriter& writer, bucket::Bucket& bucket,
            Collaborators with)
      : context_(context), writer_(writer), bucket_(bucket), with_(std::move(with)) {}

  // The caller signals `term_end` when this member stops leading.
  void begin_term(std::stop_token term_end);
  // Starts the next job, if one is due and none is running.
  void step();
  // Requests a search for expired messages in the bucket. A later step() starts it.
  void collect() { is_collection_due_ = true; }
  // Schedules another upload of a segment that is missing from the bucket. `from` is the segment's
  // first log position. Its log file must still be on the local disk.
  void upload_again(LogPosition from) { missing_ = from; }

  // Whether a job is freeing space in a full bucket. Rewriting segments needs the remaining space,
  // so no recovery point is started meanwhile.
  bool needs_all_space() const { return is_busy_ && space_.is_reclaiming() && job_ != kUpload; }
  const std::string& error() const;
  // The former owners' recovery points that this set's log does not continue.
  const std::vector<protocol::StrandedPoint>& stranded() const { return stranded_; }
  // The size of the complete log files that are not yet offloaded.
  std::int64_t pending_bytes() const;

 private:
  using Change = state::TierChange;
  // Each kind of job has its own retry delay, so that failing uploads do not stop deletions.
  enum Job : std::uint8_t { kUpload, kCollect, kDelete, kReserve, kCatalog, kJobs };
  struct Failure {
    std::string error;
    std::int64_t retry_us = 0;
  };
  using Write = std::move_only_function<Result<state::Segment>(const std::string& upload,
                                                               const std::stop_token& stop)>;

  const state::TierTable& catalog() const { return context_.storage.state().tier(); }
  static std::size_t builder_bytes();
  tier::Claim claim() const { return claim_of(context_.storage); }
  bool start_job();
  // Calls `start` unless this kind of job is backing off after a failure. Returns whether a job was
  // started.
  bool try_job(Job job, const std::function<bool()>& start);
  bool update_catalog();
  void note_space(bool is_reachable, const Error* error);
  bool enable();
  bool replace_missing();
  void upload(const state::Segment* replaced = nullptr);
  tier::LogUpload plan_upload() const;
  bool may_delete_inherited(const state::TierSettings& settings) const;
  bool erase_former_points(const state::TierSettings& settings);
  bool delete_garbage(const state::TierSettings& settings);
  bool fill_reserve();
  bool collect_segment(const state::TierSettings& settings);
  void decide_on(const state::Segment& segment, const tier::SegmentUsage& usage,
                 std::int64_t erase_within_ms);
  // Registers a new segment name in the catalog, and uploads the segment with `write`. Then commits
  // `change` with the segment added.
  void write_segment(Change change, Write write);

  // Runs `work` on the worker thread, and passes its result to `then` on the log shard. First
  // checks that this broker set can write to its part of the bucket. Any error ends the job.
  template <class Work, class Then>
  void run(Work work, Then then);
  // Commits `change` to the catalog, then calls `then`. Ends the current job instead if the commit
  // fails, leadership is lost or `then` is empty.
  void commit(Change change, std::move_only_function<void()> then = {});
  void finish(const Result<void>& outcome);

  MessagingContext& context_;
  storage::StoreWriter& writer_;
  bucket::Bucket& bucket_;
  const Collaborators with_;
  std::stop_token term_end_;
  bool is_busy_ = false, is_collection_due_ = false;
  bool has_erased_former_points_ = false;
  std::vector<protocol::StrandedPoint> stranded_;
  std::int64_t look_at_stranded_us_ = 0;
  Job job_ = kCatalog;  // The kind of job that is running, or that ran last.
  std::array<Failure, kJobs> failures_;
  std::string damage_;  // Describes a corrupt segment whose expired messages cannot be removed.
  BucketSpace space_;
  LogPosition last_replaced_at_;
  std::int64_t reserve_pieces_ = 0, next_reclaim_us_ = 0;
  CollectionPlan plan_;
  // The first log position of the segment whose expired messages are being removed.
  std::optional<LogPosition> collecting_;
  std::optional<LogPosition> missing_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // created on first use
};

template <class Work, class Then>
void Offloader::run(Work work, Then then) {
  if (!worker_) worker_ = context_.loop.make_worker("tier-upload");
  worker_->post([this, &loop = context_.loop, claim = claim(), stop = term_end_,
                 work = std::move(work), then = std::move(then),
                 owner = lifetime_.watch()]() mutable {
    const Result<bool> owns = tier::claim_prefix(bucket_, claim);
    auto result = owns ? work(*owns, stop) : std::unexpected(owns.error());
    loop.post(owner.guard(
        [this, stop, owns, result = std::move(result), then = std::move(then)]() mutable {
          if (stop.stop_requested()) return finish({});
          note_space(owns.has_value(), result ? nullptr : &result.error());
          if (!result) return finish(std::unexpected(std::move(result).error()));
          failures_[job_] = {};
          then(*std::move(result));
        }));
  });
}

}  // namespace gantry::broker
