// SPDX-License-Identifier: Apache-2.0
// The process resources that the command line tool uses, injected so that tests can run whole
// commands. Nothing here is owned.
#pragma once

#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "cli/common/screen.h"

namespace gantry::cli {

struct Environment {
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool in_is_tty = false;   // the user can be prompted
  bool err_is_tty = false;  // progress is shown
  std::function<std::optional<std::string>(const char* name)> variable{};
  // Opens a screen for interactive displays. Empty if stdin or stdout is not a terminal.
  std::function<std::unique_ptr<Screen>()> open_screen{};
  std::stop_token stop{};  // the user wants to stop (SIGINT, SIGTERM)
  const Clock& clock = system_clock();
  bool out_is_tty = false;
  std::ostream* raw_out = nullptr;  // set by run(): `out` without its escaping

  // The stream for message bodies. It writes raw bytes, unless the output is a terminal.
  std::ostream& body_out() const { return raw_out == nullptr || out_is_tty ? out : *raw_out; }
};

}  // namespace gantry::cli
