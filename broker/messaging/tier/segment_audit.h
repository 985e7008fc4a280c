// SPDX-License-Identifier: Apache-2.0
// Looks whether the bucket still has the segments of log files that are about to be deleted. Log
// shard only.
#pragma once

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "bucket/bucket.h"

namespace gantry::broker {

class SegmentAudit {
 public:
  SegmentAudit(MessagingContext& context, bucket::Bucket& bucket)
      : context_(context), bucket_(bucket) {}

  struct Found {
    LogPosition complete_end;  // all segments before it are complete
    bool is_missing = false;   // the one that begins there is not; false: it is not known
  };
  // From the start of the local log. `done` runs later.
  void check(LogPosition end, std::move_only_function<void(const Found&)> done);
  void stop() { lifetime_.end(); }

 private:
  MessagingContext& context_;
  bucket::Bucket& bucket_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // from the first check on
};

}  // namespace gantry::broker
