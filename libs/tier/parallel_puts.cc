// SPDX-License-Identifier: Apache-2.0
#include "tier/parallel_puts.h"

#include <vector>

namespace gantry::tier {
namespace {

thread_local std::vector<std::string> spare_buffers;

}  // namespace

std::string ParallelPuts::buffer(std::size_t bytes) {
  std::string spare;
  if (!spare_buffers.empty()) {
    spare = std::move(spare_buffers.back());
    spare_buffers.pop_back();
  }
  spare.clear();
  spare.reserve(bytes);
  buffer_bytes_ = spare.capacity();
  return spare;
}

Result<void> ParallelPuts::put(std::string name, std::string bytes) {
  if (running_.size() == kThreads) GANTRY_TRY(finish_oldest());
  running_.push_back({std::move(name), std::move(bytes)});
  Upload& upload = running_.back();
  // With both policies, the upload is deferred if the system has no thread for it.
  const auto policy =
      bucket_.is_remote() ? std::launch::async | std::launch::deferred : std::launch::deferred;
  upload.result =
      std::async(policy, [&to = bucket_, &upload] { return to.put(upload.name, upload.bytes); });
  return bucket_.is_remote() ? Result<void>() : finish();
}

Result<void> ParallelPuts::finish_oldest() {
  Upload& upload = running_.front();
  Result<void> result = upload.result.get();
  if (upload.bytes.capacity() == buffer_bytes_ && spare_buffers.size() <= kThreads) {
    spare_buffers.push_back(std::move(upload.bytes));
  }
  running_.pop_front();
  return result;
}

Result<void> ParallelPuts::finish() {
  while (!running_.empty()) GANTRY_TRY(finish_oldest());
  return {};
}

}  // namespace gantry::tier
