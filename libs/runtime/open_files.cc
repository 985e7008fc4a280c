// SPDX-License-Identifier: Apache-2.0
#include "runtime/open_files.h"

#include <sys/resource.h>

#include <algorithm>

namespace gantry::runtime {
namespace {

constexpr std::size_t kQueuesMin = 16, kQueuesMax = 32768;
// Reserved for new log files, key index runs, syncs, HTTP requests, members and NameServers.
constexpr std::size_t kOthersMin = 256, kOthersMax = 4096;

}  // namespace

OpenFileShares share_open_files(std::size_t limit) {
  const std::size_t queues = std::clamp(limit / 8, kQueuesMin, kQueuesMax);
  const std::size_t others = std::clamp(limit / 4, std::min(kOthersMin, limit / 2), kOthersMax);
  const std::size_t kept = std::min(queues + others, limit);
  return {.limit = limit, .queues = queues, .connections_below = limit - kept};
}

OpenFileShares open_file_shares() {
  constexpr std::size_t kCustomary = 1024;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return share_open_files(kCustomary);
  constexpr rlim_t kMost = 1U << 30;  // caps RLIM_INFINITY
  return share_open_files(static_cast<std::size_t>(std::min(limit.rlim_cur, kMost)));
}

}  // namespace gantry::runtime
