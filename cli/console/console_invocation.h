// SPDX-License-Identifier: Apache-2.0
// Turns a request to the console into the arguments and stdin of a command. A parameter's value
// never becomes an option of its own, whatever it contains.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "cli/common/failure.h"
#include "cli/console/console_questions.h"
#include "http/http_server.h"

namespace gantry::cli {

struct ConsoleInvocation {
  std::vector<std::string> words;  // safe to log: no password and no message body
  std::string input;
};

// Parameters come from the query and, for a change, from a JSON object in the body whose values are
// strings or arrays of strings. A Failure names parameters, but never quotes their values.
std::expected<ConsoleInvocation, Failure> console_invocation(const ConsoleQuestion& question,
                                                             const http::Request& request);

}  // namespace gantry::cli
