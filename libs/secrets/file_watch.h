// SPDX-License-Identifier: Apache-2.0
// Detects that files with secrets have been replaced. Not thread-safe; Reloadable is.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace gantry::secrets {

class FileWatch {
 public:
  static constexpr std::int64_t kIntervalUs = 1'000'000;

  FileWatch(std::vector<std::string> paths, const Clock& clock);

  // Returns true once for each change. Checks the files at most once per interval.
  bool changed();
  // These two log whether the change was accepted or rejected.
  void log_taken() const;
  static void log_refused(const Error& why);

 private:
  using Stamp = std::array<std::int64_t, 4>;
  std::vector<Stamp> stamps() const;

  const std::vector<std::string> paths_;
  const Clock& clock_;
  std::vector<Stamp> seen_;
  std::int64_t look_again_us_;
};

}  // namespace gantry::secrets
