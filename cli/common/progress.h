// SPDX-License-Identifier: Apache-2.0
// A progress line on stderr for long-running work, shown only on a terminal. Not thread-safe.
#pragma once

#include <chrono>
#include <string_view>

#include "cli/common/environment.h"

namespace gantry::cli {

class Progress {
 public:
  explicit Progress(Environment& environment, bool enabled = true);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Whether the next update() would be shown. At most five per second are.
  bool due();
  // Replaces the line.
  void update(std::string_view text);
  // Erases the line, so that other output can follow.
  void clear();

 private:
  Environment& environment_;
  const bool enabled_;
  bool shown_ = false;
  std::chrono::steady_clock::time_point next_;
};

}  // namespace gantry::cli
