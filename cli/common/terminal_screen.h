// SPDX-License-Identifier: Apache-2.0
// The terminal at stdin and stdout as a Screen, by the control sequences of xterm that every
// terminal of today knows. One at a time.
#pragma once

#include "cli/common/screen.h"

namespace gantry::cli {

class TerminalScreen final : public Screen {
 public:
  // `stop_fd` can be read when the user wants to stop.
  explicit TerminalScreen(int stop_fd);
  ~TerminalScreen() override;

  std::size_t lines() const override;
  void show(std::string_view page) override;
  std::optional<char> key(std::chrono::milliseconds wait) override;

  // Makes the terminal what it was before, if there is a screen. Any thread: for a process that
  // ends at once.
  static void give_back();

 private:
  const int stop_fd_;
};

}  // namespace gantry::cli
