// SPDX-License-Identifier: Apache-2.0
// gRPC's additions to HTTP/2: message prefixes, deadlines and statuses. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gantry::grpc_server {

// One byte says whether the message is compressed, and four give its length.
inline constexpr std::size_t kPrefixBytes = 5;

enum class GrpcStatus : std::uint8_t {
  kOk = 0,
  kInvalidArgument = 3,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kUnimplemented = 12,
  kInternal = 13,
  kUnauthenticated = 16,
};

// Appends a prefix and space for the message. Returns a pointer to that space.
char* append_frame(std::string& frames, std::size_t message_bytes);
// Removes and returns the first message of `frames`. Returns nullopt if it is incomplete.
std::optional<std::string_view> take_frame(std::string_view& frames);

// Parses the grpc-timeout header into milliseconds. Returns nullopt if it is empty or malformed.
std::optional<std::int64_t> parse_timeout_ms(std::string_view text);
// For the trailer grpc-message.
std::string percent_encoded(std::string_view text);

}  // namespace gantry::grpc_server
