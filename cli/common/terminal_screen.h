// SPDX-License-Identifier: Apache-2.0
// A Screen on stdin and stdout. It uses the xterm control sequences that every modern terminal
// supports. Only one may exist at a time.
#pragma once

#include "cli/common/screen.h"

namespace gantry::cli {

class TerminalScreen final : public Screen {
 public:
  // `stop_fd` becomes readable when the user wants to stop.
  explicit TerminalScreen(int stop_fd);
  ~TerminalScreen() override;

  std::size_t lines() const override;
  void show(std::string_view page) override;
  std::optional<char> key(std::chrono::milliseconds wait) override;

  // Restores the terminal if a screen exists. Callable from any thread, for a process that is about
  // to exit immediately.
  static void give_back();

 private:
  const int stop_fd_;
};

}  // namespace gantry::cli
