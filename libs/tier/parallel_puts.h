// SPDX-License-Identifier: Apache-2.0
// Uploads objects to a remote bucket while the caller prepares the next ones. Other buckets, such
// as the simulator's, are written on the calling thread. Blocks; one thread.
#pragma once

#include <deque>
#include <future>

#include "bucket/bucket.h"

namespace gantry::tier {

class ParallelPuts {
 public:
  static constexpr std::size_t kThreads = 6;

  // The destructor waits for the uploads that have begun.
  explicit ParallelPuts(bucket::Bucket& bucket) : bucket_(bucket) {}

  // Returns an empty string with this capacity. The thread keeps up to kThreads + 1 of them for
  // later uploads, because the page faults of new memory cost more than filling it.
  std::string buffer(std::size_t bytes);
  // Waits while kThreads uploads are running. An error may be that of an earlier object.
  Result<void> put(std::string name, std::string bytes);
  // On success, all objects are durable.
  Result<void> finish();

 private:
  struct Upload {
    std::string name, bytes;
    std::future<Result<void>> result{};  // last, so that its destructor waits before the others run
  };
  Result<void> finish_oldest();

  bucket::Bucket& bucket_;
  std::size_t buffer_bytes_ = 0;
  std::deque<Upload> running_;
};

}  // namespace gantry::tier
