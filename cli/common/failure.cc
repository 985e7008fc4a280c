// SPDX-License-Identifier: Apache-2.0
#include "cli/common/failure.h"

#include <fmt/core.h>

namespace gantry::cli {
namespace {

std::string default_hint(const Error& error) {
  if (exit_code_of(error.code) == ExitCode::kUnreachable) {
    return error.message.starts_with("NameServer")
               ? "Is it running? Specify another with --namesrv HOST:PORT or NAMESRV_ADDR, or "
                 "start one locally with: gantry up --data DIR"
               : "The NameServer returned this address. Is the broker running, and can its address "
                 "be reached from here? See: gantry cluster";
  }
  if (error.code == ErrorCode::kBusy) return "Try again in a moment.";
  return {};
}

}  // namespace

ExitCode exit_code_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNotFound:
      return ExitCode::kNotFound;
    case ErrorCode::kUnavailable:
    case ErrorCode::kTimeout:
      return ExitCode::kUnreachable;
    default:
      return ExitCode::kFailed;
  }
}

Failure::Failure(const Error& error)
    : Failure(exit_code_of(error.code), cause_of(error), error.message, default_hint(error)) {}

std::unexpected<Failure> fail(const Error& error, std::string hint) {
  Failure failure(error);
  if (!hint.empty()) failure.hint = std::move(hint);
  return std::unexpected(std::move(failure));
}

std::unexpected<Failure> fail(ExitCode code, Cause cause, std::string message, std::string hint) {
  return std::unexpected(Failure{code, cause, std::move(message), std::move(hint)});
}

std::unexpected<Failure> bad_usage(std::string message, std::string hint) {
  return fail(ExitCode::kUsage, Cause::kBadUsage, std::move(message), std::move(hint));
}

std::unexpected<Failure> topic_not_found(std::string_view topic) {
  return fail(ExitCode::kNotFound, Cause::kNoTopic, fmt::format("topic {} does not exist", topic),
              fmt::format("List topics with: gantry topic list\n"
                          "Create it with: gantry topic create {}",
                          topic));
}

std::unexpected<Failure> group_not_found(std::string_view group) {
  return fail(ExitCode::kNotFound, Cause::kNoGroup,
              fmt::format("group {} does not exist on any broker", group),
              "List groups with: gantry group list");
}

}  // namespace gantry::cli
