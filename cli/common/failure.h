// SPDX-License-Identifier: Apache-2.0
// The result of a command: its exit code and, for a failure, the problem and the next step.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "base/result.h"
#include "errors/cause.h"

namespace gantry::cli {

// Part of the tool's interface: scripts rely on the numbers.
enum class ExitCode : int {
  kOk = 0,
  kFailed = 1,       // rejected, corrupt, or partly failed
  kUsage = 2,        // the command line is invalid
  kNotFound = 3,     // topic, group, message or directory does not exist
  kUnreachable = 4,  // no response from a NameServer or broker
};

struct Failure {
  Failure(ExitCode exit_code, Cause why, std::string what, std::string next_step)
      : code(exit_code), cause(why), message(std::move(what)), hint(std::move(next_step)) {}
  // Uses the default hint for the error.
  Failure(const Error& error);  // NOLINT: implicit, so that GANTRY_TRY converts

  ExitCode code;
  Cause cause;
  std::string message;
  std::string hint;  // the next step; may be empty

  std::string text() const { return numbered(cause, message); }
};

using Outcome = std::expected<void, Failure>;

ExitCode exit_code_of(ErrorCode code);

// Uses the default hint for the error, unless `hint` is given.
std::unexpected<Failure> fail(const Error& error, std::string hint = {});
std::unexpected<Failure> fail(ExitCode code, Cause cause, std::string message,
                              std::string hint = {});
std::unexpected<Failure> bad_usage(std::string message, std::string hint = {});

std::unexpected<Failure> topic_not_found(std::string_view topic);
std::unexpected<Failure> group_not_found(std::string_view group);

}  // namespace gantry::cli
