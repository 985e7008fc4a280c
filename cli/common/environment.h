// SPDX-License-Identifier: Apache-2.0
// What the command line tool takes from its process, so that tests can run whole commands. Nothing
// here is owned.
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
  bool in_is_tty = false;   // a person can be asked
  bool err_is_tty = false;  // progress is shown
  std::function<std::optional<std::string>(const char* name)> variable{};
  // For pictures that change and answer to keys; empty: stdin or stdout is no terminal.
  std::function<std::unique_ptr<Screen>()> open_screen{};
  std::stop_token stop{};  // the user wants to stop (SIGINT, SIGTERM)
  const Clock& clock = system_clock();
  bool out_is_tty = false;
  std::ostream* raw_out = nullptr;  // set by run(): `out` without its escaping

  // For message bodies: the bytes as they are, unless a terminal would act on them.
  std::ostream& body_out() const { return raw_out == nullptr || out_is_tty ? out : *raw_out; }
};

}  // namespace gantry::cli
