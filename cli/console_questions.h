// SPDX-License-Identifier: Apache-2.0
// What the pages of the console may ask, and the commands that answer it (ADR 0025). Nothing else
// of the command line can be reached.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "cli/failure.h"
#include "http/http_server.h"

namespace gantry::cli {

struct ConsoleQuestion {
  std::string name;
  std::vector<std::string> command;
  std::string argument{};              // the parameter that becomes the command's argument
  std::vector<std::string> options{};  // parameters that become options of the same name
  bool changes = false;

  std::expected<std::vector<std::string>, Failure> command_line(const http::Request& request) const;
};

std::vector<ConsoleQuestion> console_questions();

}  // namespace gantry::cli
