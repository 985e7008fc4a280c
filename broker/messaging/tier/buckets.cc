// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/buckets.h"

#include <condition_variable>
#include <cstdlib>

#include "broker/common/memory_budgets.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

std::optional<std::string> process_variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nobody sets any
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

bucket::Pause pause_unless(const std::stop_token& stop) {
  return [stop](std::chrono::milliseconds time) {
    if (time.count() > 0) {
      std::mutex mutex;
      std::unique_lock lock(mutex);
      std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
    }
    return !stop.stop_requested();
  };
}

}  // namespace

Buckets::Buckets(const config::BrokerConfig& config, const Clock& clock, io::FileSystem& files,
                 runtime::Loop& loop, storage::StoreView& storage)
    : config_(config),
      writes(open(config.tier_place, config.broker_name, false)),
      staged(files, config.store_path_root_dir, loop, storage, *writes),
      reads(staged.overlay(open(config.tier_place, config.broker_name, true))),
      cache(loop, clock, *reads, bucket_cache_bytes(runtime::process_limits().memory_bytes)),
      offloaded(storage.state(), cache) {}

std::unique_ptr<bucket::Bucket> Buckets::open(const std::string& place, const std::string& folder,
                                              bool is_for_readers) {
  if (config_.tier_place.empty()) {
    return bucket::unusable_bucket(
        {ErrorCode::kInvalidArgument,
         "tierPlace is not set, but this broker set has offloaded messages"});
  }
  using std::chrono::seconds;
  auto opened = bucket::open_bucket(place, folder,
                                    {.variables = process_variable,
                                     .pause = pause_unless(stop_.get_token()),
                                     .retry_for = seconds(is_for_readers ? 3 : 15),
                                     .attempt_timeout = seconds(is_for_readers ? 15 : 300),
                                     .traffic = &traffic});
  return opened ? *std::move(opened) : bucket::unusable_bucket(std::move(opened).error());
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it misses the destructor of std::expected

}  // namespace gantry::broker
