// SPDX-License-Identifier: Apache-2.0
// The errors of requests to the Kubernetes API. Plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace gantry::kube {

inline constexpr int kHttpNotFound = 404;
inline constexpr int kHttpConflict = 409;
inline constexpr int kHttpGone = 410;

enum class Failure : std::uint8_t {
  kCredentials,  // the service account's token or certificate is unreadable; nothing was sent
  kTls,          // the service account's CA does not verify the API server
  kConnect,      // no connection; nothing was sent
  kAnswer,       // no complete response; the request may have taken effect
  kStatus,       // a status other than 2xx
  kMalformed,    // the response does not have the expected form
  kStopped,      // the caller requested a stop
};

std::string_view to_string(Failure failure);

// The contents of the API's `Status` object. Missing fields are empty.
struct Status {
  std::string reason{};   // e.g. NotFound, Forbidden, Conflict
  std::string message{};  // human-readable
  std::optional<std::chrono::seconds> retry_after{};
};

// Parses a response body. If the body is not a Status, the result has only a message, which is the
// beginning of the body.
Status parse_status(std::string_view body);

struct ApiError {
  Failure failure = Failure::kConnect;
  std::string method{};  // GET, PATCH
  std::string path{};
  int http_status = 0;  // kStatus only
  Status status{};      // for kStatus, the server's Status; otherwise `message` is the cause

  bool is_status(int code) const { return failure == Failure::kStatus && http_status == code; }
  // Whether the object has another version or uid than the request expected.
  bool is_conflict() const { return is_status(kHttpConflict) || is_status(422); }

  // "GET /api/v1/…: 403 Forbidden: pods "a" is forbidden: …"
  std::string describe() const;
};

template <class T>
using ApiResult = std::expected<T, ApiError>;

}  // namespace gantry::kube
