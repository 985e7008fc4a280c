// SPDX-License-Identifier: Apache-2.0
// Uploads the segments that a restore from a backup has left in the local data directory. Only the
// restored member has them, so it uploads them even as a follower. Log shard only.
#pragma once

#include <deque>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "bucket/bucket.h"

namespace gantry::broker {

class StagedUpload {
 public:
  StagedUpload(io::FileSystem& files, const std::string& store, runtime::Loop& loop,
               storage::StoreView& storage, bucket::Bucket& bucket);

  // Wraps `bucket` so that reads also find the restored segments that are not yet uploaded. This
  // object must outlive the result.
  std::unique_ptr<bucket::Bucket> overlay(std::unique_ptr<bucket::Bucket> bucket) const;
  void start() { step(); }
  void stop();

  bool is_done() const { return is_done_; }
  std::int64_t left() const { return std::ssize(uploads_); }
  const std::string& error() const { return error_; }

 private:
  using Uploads = std::deque<std::string>;
  void step();
  void finish(Result<Uploads> listed);

  runtime::Loop& loop_;
  storage::StoreView& storage_;
  bucket::Bucket& bucket_;
  // The local folder of restored segments, or null if the store has none.
  std::unique_ptr<bucket::Bucket> staged_;
  // The segments left to upload. When none remain, step() lists the local folder again.
  Uploads uploads_;
  bool is_done_ = true;
  std::string error_;
  std::unique_ptr<runtime::Timer> retry_timer_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::broker
