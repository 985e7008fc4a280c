// SPDX-License-Identifier: Apache-2.0
#include "storage/log_options.h"

#include <algorithm>
#include <chrono>

#include "runtime/process_limits.h"

namespace gantry::storage {

std::size_t tail_cache_bytes(const config::BrokerConfig& config, std::int64_t memory_bytes) {
  constexpr std::int64_t kMax = 128 << 20;
  const std::int64_t chosen = config.tail_cache_bytes;
  return static_cast<std::size_t>(chosen > 0 ? chosen : std::min(kMax, memory_bytes / 4));
}

replog::LogOptions log_options(const config::BrokerConfig& config) {
  replog::LogOptions options;
  options.commit_log_directory = config.store_path_commit_log;
  options.raft_directory = config.store_path_root_dir + "/raft";
  options.file_bytes = config.mapped_file_size_commit_log;
  options.flush_mode = config.flush_disk_type == config::FlushDiskType::kSyncFlush
                           ? replog::FlushMode::kSync
                           : replog::FlushMode::kAsync;
  options.flush_interval = std::chrono::milliseconds(config.flush_interval_commit_log_ms);
  options.tail_cache_bytes = tail_cache_bytes(config, runtime::process_limits().memory_bytes);
  // Besides the body, a record has the topic, the properties and the fixed fields.
  options.record_bytes_max = config.max_message_size + (64 << 10);
  options.recreates_files = !config.tier_place.empty();  // uploads verify every file
  if (!config.tier_place.empty() || !config.site_peer.empty())
    options.accepted_loss_end = LogPosition(config.tier_accept_loss_before);
  return options;
}

}  // namespace gantry::storage
