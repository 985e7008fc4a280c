// SPDX-License-Identifier: Apache-2.0
#include "process/threads.h"

#include <sys/resource.h>

#include <fstream>
#include <latch>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "errors/cause.h"

namespace gantry::process {
namespace {

// Describes the user's and the container's limits, where known. Each covers all their processes.
std::string limits() {
  std::string text = "that of its user (ulimit -u";
  rlimit limit{};
  if (getrlimit(RLIMIT_NPROC, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
    text += ": " + std::to_string(limit.rlim_cur);
  }
  text += ") or that of its container or service (pids.max";
  std::string most;
  if (std::ifstream("/sys/fs/cgroup/pids.max") >> most) text += ": " + most;
  return text + ")";
}

}  // namespace

Result<void> check_threads(int count) {
  std::latch all_tried(1);
  std::vector<std::thread> threads;
  std::string failed;
  try {
    while (threads.size() < static_cast<std::size_t>(count)) {
      threads.emplace_back([&all_tried] { all_tried.wait(); });
    }
  } catch (const std::system_error& error) {
    failed = error.what();
  }
  const std::size_t made = threads.size();
  all_tried.count_down();
  for (std::thread& thread : threads) thread.join();
  if (failed.empty()) return {};
  return make_error(ErrorCode::kUnavailable, Cause::kSystemFailure,
                    "only " + std::to_string(made) + " of the " + std::to_string(count) +
                        " threads that this program needs can be created (" + failed +
                        "); raise the limit of processes: " + limits());
}

}  // namespace gantry::process
