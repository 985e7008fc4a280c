// SPDX-License-Identifier: Apache-2.0
#include "process/open_files.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>

#include "logging/log.h"

namespace gantry::process {
namespace {

constexpr Logger kLog("process");

// Linux doubles the descriptor table when it is full, and never shrinks it. With several threads,
// each doubling blocks any thread that opens a file or accepts a client for tens of milliseconds.
void grow_descriptor_table(rlim_t limit) {
  constexpr rlim_t kEnough = 1U << 17;  // one MiB in the kernel
  const int highest = static_cast<int>(std::min(limit, kEnough)) - 1;
  if (const int copy = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, highest); copy >= 0) close(copy);
}

}  // namespace

void raise_open_files_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const rlimit raised{limit.rlim_max, limit.rlim_max};
  if (limit.rlim_cur == limit.rlim_max || setrlimit(RLIMIT_NOFILE, &raised) == 0) {
    limit = raised;
  } else {
    kLog.warn("the limit of open files cannot be raised");
  }
  grow_descriptor_table(limit.rlim_cur);
}

}  // namespace gantry::process
