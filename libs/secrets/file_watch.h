// SPDX-License-Identifier: Apache-2.0
// Notices that files with secrets have been replaced. Not thread-safe; Renewed (reloadable.h) is.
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

  // True once for each change. Looks at the files at most once per interval.
  bool changed();
  // What became of that change.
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
