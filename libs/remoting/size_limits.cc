// SPDX-License-Identifier: Apache-2.0
#include "remoting/size_limits.h"

#include <fmt/core.h>

#include <algorithm>

namespace gantry::remoting {
namespace {

constexpr std::size_t kHeaderBytesMax = 1U << 20;
constexpr std::size_t kBodyBytesMax = 2U << 20;
// Two bytes of JSON can become an object of hundreds. Real bodies reach their byte limit first.
constexpr std::size_t kBodyObjectsMax = 100'000;

std::unexpected<Error> too_many(std::string_view part, std::size_t count, std::string_view unit,
                                std::size_t max) {
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("the {} has {} {}, at most {} are allowed", part, count, unit, max));
}

Result<void> check_size(const protocol::CommandView& request, bool body_has_own_limit) {
  const std::size_t bytes = request.header_text_bytes();
  if (bytes > kHeaderBytesMax) return too_many("header", bytes, "bytes", kHeaderBytesMax);
  return body_has_own_limit ? Result<void>() : check_body_size(request.body);
}

}  // namespace

Result<void> check_body_size(std::string_view body) {
  if (body.size() > kBodyBytesMax) return too_many("body", body.size(), "bytes", kBodyBytesMax);
  const auto objects = static_cast<std::size_t>(std::ranges::count(body, '{'));
  if (objects > kBodyObjectsMax)
    return too_many("body", objects, "opening braces", kBodyObjectsMax);
  return {};
}

bool admit_size(Exchange& exchange, bool body_has_own_limit) {
  const Result<void> fits = check_size(exchange.request(), body_has_own_limit);
  if (fits) return true;
  exchange.reply(protocol::ResponseCode::kSystemError, Cause::kRequestTooLarge,
                 fits.error().message + ": request less at a time");
  return false;
}

}  // namespace gantry::remoting
