// SPDX-License-Identifier: Apache-2.0
#include "errors/cause.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/decimal.h"

namespace gantry {
namespace {

constexpr std::string_view kOpening = "[GTY-";
constexpr std::string_view kPrefix = kOpening.substr(1);
constexpr std::size_t kDigits = 3;

std::optional<Cause> from_digits(std::string_view digits) {
  const auto number = parse_integer<std::uint16_t>(digits);
  if (digits.size() != kDigits || !number) return std::nullopt;
  return Cause{*number};
}

}  // namespace

std::string number_of(Cause cause) {
  return fmt::format("{}{}", kPrefix, std::to_underlying(cause));
}

std::optional<Cause> cause_in(std::string_view message) {
  for (auto at = message.find(kOpening); at != std::string_view::npos;
       at = message.find(kOpening, at + 1)) {
    const std::string_view rest = message.substr(at + kOpening.size());
    if (rest.size() <= kDigits || rest[kDigits] != ']') continue;
    if (const auto cause = from_digits(rest.substr(0, kDigits))) return cause;
  }
  return std::nullopt;
}

std::optional<Cause> parse_cause(std::string_view text) {
  if (const auto cause = cause_in(text)) return cause;
  return from_digits(text.substr(text.starts_with(kPrefix) ? kPrefix.size() : 0));
}

Cause cause_of(const Error& error) {
  if (const auto named = cause_in(error.message)) return *named;
  switch (error.code) {
    case ErrorCode::kInvalidArgument:
      return Cause::kBadValue;
    case ErrorCode::kNotFound:
      return Cause::kNotFound;
    case ErrorCode::kCorrupt:
      return Cause::kUnreadable;
    case ErrorCode::kIo:
      return Cause::kSystemFailure;
    case ErrorCode::kDiskFull:
      return Cause::kDiskFull;
    case ErrorCode::kBusy:
      return Cause::kBusy;
    case ErrorCode::kTimeout:
    case ErrorCode::kUnavailable:
      return Cause::kUnavailable;
    case ErrorCode::kUnsupported:
      return Cause::kUnsupported;
    case ErrorCode::kConflict:
      return Cause::kConflict;
  }
  std::unreachable();
}

Cause cause_of_failed_start(const Error& error) {
  const Cause general = cause_of(error);
  if (general == Cause::kBadValue) return Cause::kBadConfiguration;
  if (general == Cause::kConflict) return Cause::kInUse;
  return general == Cause::kUnsupported ? Cause::kForeignStore : general;
}

std::string numbered(Cause cause, std::string message) {
  if (cause_in(message)) return message;
  message.insert(std::min(message.find('\n'), message.size()),
                 fmt::format(" [{}]", number_of(cause)));
  return message;
}

std::string numbered(const Error& error) { return numbered(cause_of(error), error.message); }

}  // namespace gantry
