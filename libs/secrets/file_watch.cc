// SPDX-License-Identifier: Apache-2.0
#include "secrets/file_watch.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <utility>

#include "logging/log.h"

namespace gantry::secrets {
namespace {
constexpr Logger kLog("secrets");
}

FileWatch::FileWatch(std::vector<std::string> paths, const Clock& clock)
    : paths_(std::move(paths)),
      clock_(clock),
      seen_(stamps()),
      look_again_us_(clock.steady_us() + kIntervalUs) {}

// Kubernetes replaces files by moving a link, so their inodes change.
std::vector<FileWatch::Stamp> FileWatch::stamps() const {
  std::vector<Stamp> all;
  for (const std::string& path : paths_) {
    struct stat status{};  // stays empty for a missing file
    ::stat(path.c_str(), &status);
    all.push_back({static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec,
                   status.st_ctim.tv_nsec});
  }
  return all;
}

bool FileWatch::changed() {
  const std::int64_t now_us = clock_.steady_us();
  if (now_us < look_again_us_) return false;
  look_again_us_ = now_us + kIntervalUs;
  const std::vector<Stamp> before = std::exchange(seen_, stamps());
  return before != seen_;
}

void FileWatch::log_taken() const {
  kLog.info("changed files were read again files={}", fmt::join(paths_, ","));
}

void FileWatch::log_refused(const Error& why) {
  kLog.error("a changed file cannot be used, its former content stays in effect: {}", why.message);
}

}  // namespace gantry::secrets
