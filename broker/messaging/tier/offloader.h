// SPDX-License-Identifier: Apache-2.0
// Does the leader's work on the bucket, one job at a time: it uploads complete log files, rewrites
// segments without their expired messages, and deletes garbage. Nothing waits for it. Log shard
// only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "broker/messaging/tier/collection_plan.h"
#include "tier/log_upload.h"
#include "tier/ownership.h"

namespace gantry::broker {

class Offloader {
 public:
  // `needed_from`: garbage that was freed behind this position is still in a recovery point.
  Offloader(MessagingContext& context, bucket::Bucket& bucket,
            std::function<LogPosition()> needed_from)
      : context_(context), bucket_(bucket), needed_from_(std::move(needed_from)) {}

  // `term_end` is requested when this member stops leading.
  void begin_term(std::stop_token term_end);
  // Starts the next job, if one is due and none is running.
  void step();
  // Looks for expired messages in the bucket.
  void collect() { is_collection_due_ = true; }

  tier::Claim claim() const;
  // The last job has found that this set may write to the bucket.
  bool may_write() const { return owns_prefix_.has_value(); }
  const std::string& error() const { return error_.empty() ? damage_ : error_; }
  // In complete log files that are not offloaded.
  std::int64_t pending_bytes() const;

 private:
  using Change = state::TierChange;
  using Write = std::move_only_function<Result<state::Segment>(const std::string& upload,
                                                               const std::stop_token& stop)>;

  const state::TierTable& catalog() const { return context_.storage.state().tier(); }
  bool start_job();
  bool enable();
  void upload();
  tier::LogUpload plan_upload() const;
  bool delete_garbage();
  bool collect_segment();
  void decide_on(const state::Segment& segment, const tier::SegmentUsage& usage);
  // Opens an upload, runs `write`, and commits `change` with the segment that it has written.
  void write_segment(Change change, Write write);

  // Runs `work` on the worker if this set may write to the bucket, then `then` on the shard.
  template <class Work, class Then>
  void run(Work work, Then then);
  // Without `then`, the job ends with it.
  void commit(Change change, std::move_only_function<void()> then = {});
  void finish(const Result<void>& outcome);

  MessagingContext& context_;
  bucket::Bucket& bucket_;
  const std::function<LogPosition()> needed_from_;
  std::stop_token term_end_;
  bool is_busy_ = false, is_collection_due_ = false;
  std::optional<bool> owns_prefix_;  // nullopt: not known
  std::int64_t retry_us_ = 0, next_probe_us_ = 0;
  std::string error_, damage_;  // of the last job; of a segment that cannot be collected
  CollectionPlan plan_;
  std::optional<LogPosition> collecting_;  // the segment of the running job
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // from the first job on
};

}  // namespace gantry::broker
