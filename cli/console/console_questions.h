// SPDX-License-Identifier: Apache-2.0
// What the pages of the console may ask, and the commands that answer it (ADR 0025). Nothing else
// of the command line can be reached.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "cli/common/failure.h"
#include "http/http_server.h"

namespace gantry::cli {

struct ConsoleQuestion {
  std::string name;
  std::vector<std::string> command;
  std::string argument{};              // the parameter that becomes the command's argument
  std::vector<std::string> options{};  // parameters that become options of the same name
  enum class Kind : std::uint8_t {
    kReports,  // what it prints is an answer even if it fails, because it tells of the trouble
    kReads,    // it prints as it goes, so what it has printed before a failure is incomplete
    kChanges,
  } kind = Kind::kReports;

  bool changes() const { return kind == Kind::kChanges; }

  std::expected<std::vector<std::string>, Failure> command_line(const http::Request& request) const;
};

std::vector<ConsoleQuestion> console_questions();

}  // namespace gantry::cli
