// SPDX-License-Identifier: Apache-2.0
// The routes of the console's API, and the command behind each (ADR 0025). No other command or
// option can be reached.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace gantry::cli {

struct ConsoleQuestion {
  enum class Kind : std::uint8_t {
    kReports,       // its output is the response even if it fails, because it describes the failure
    kReads,         // it prints as it goes, so its output before a failure is incomplete
    kReadsPrivate,  // the same, and it always needs a login
    kChanges,
    kDestroys,  // a change whose parameter `confirm` must repeat the first argument
  };
  // The parameter that becomes the command's stdin, and so stays out of its arguments and the log.
  enum class Input : std::uint8_t { kNone, kBody, kPassword };

  std::string name;
  std::vector<std::string> command;
  std::vector<std::string> arguments{};  // required parameters that become positional arguments
  std::vector<std::string> options{};    // parameters that become options; none may name a file
  Kind kind = Kind::kReports;
  Input input = Input::kNone;

  bool changes() const { return kind == Kind::kChanges || kind == Kind::kDestroys; }
  bool needs_login() const { return changes() || kind == Kind::kReadsPrivate; }
};

std::vector<ConsoleQuestion> console_questions();

}  // namespace gantry::cli
