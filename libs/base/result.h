// SPDX-License-Identifier: Apache-2.0
// Errors as values. Every function that can fail for a reason outside the program (disk, network,
// configuration, a peer's bytes) returns Result<T>. CONTRIBUTING.md says where exceptions are used.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace gantry {

enum class ErrorCode {
  kInvalidArgument,  // the caller's or the user's value is wrong
  kNotFound,
  kCorrupt,   // bytes from disk or network that do not decode or fail their checksum
  kIo,        // a system call failed; message carries the path and errno text
  kDiskFull,  // ENOSPC or EDQUOT
  kBusy,      // a limit was reached; retry later
  kTimeout,
  kUnavailable,  // the peer is unreachable, or this process is shutting down
  kUnsupported,
  kConflict,  // locked, already exists, other owner
};

// The message is for people and stands alone: it says what failed, where, and what was expected.
struct [[nodiscard]] Error {
  ErrorCode code = ErrorCode::kInvalidArgument;
  std::string message;
};

template <class T>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> make_error(ErrorCode code, std::string message) {
  return std::unexpected<Error>(Error{code, std::move(message)});
}

// The only allowed way to discard a Result. `why` tells the reader why that is safe.
template <class T>
void ignore_result(const Result<T>& /*result*/, std::string_view /*why*/) {}

}  // namespace gantry

// Evaluates a std::expected. Returns its error from the enclosing function, or yields its value:
//   GANTRY_TRY(file.sync());
//   const auto size = GANTRY_TRY(file.size());
// The value is moved out of the result. This is a statement expression, which GCC and Clang
// support.
#define GANTRY_TRY(...)                                                       \
  ({                                                                          \
    auto gantry_try_ = (__VA_ARGS__);                                         \
    if (!gantry_try_) return std::unexpected(std::move(gantry_try_).error()); \
    *std::move(gantry_try_);                                                  \
  })
