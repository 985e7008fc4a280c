// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/values.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/utf8.h"
#include "grpc_server/grpc_frames.h"
#include "protocol/json_escape.h"
#include "protocol/light_queue.h"

namespace gantry::broker::grpc {
namespace {

wire::Code code_of(protocol::ResponseCode code) {
  using enum protocol::ResponseCode;
  switch (code) {
    case kSystemBusy:
    case kPollingFull:
    case kFlowControl:
      return wire::TOO_MANY_REQUESTS;
    case kFlushDiskTimeout:
      return wire::MASTER_PERSISTENCE_TIMEOUT;
    case kMessageIllegal:
    case kInvalidParameter:
    case kIllegalOperation:
      return wire::BAD_REQUEST;
    case kNoPermission:
      return wire::FORBIDDEN;
    case kTopicNotExist:
      return wire::TOPIC_NOT_FOUND;
    case kSubscriptionGroupNotExist:
      return wire::CONSUMER_GROUP_NOT_FOUND;
    case kSubscriptionParseFailed:
      return wire::ILLEGAL_FILTER_EXPRESSION;
    case kPollingTimeout:
      return wire::MESSAGE_NOT_FOUND;
    case kLmqQuotaExceeded:
      return wire::LITE_TOPIC_QUOTA_EXCEEDED;
    case kLiteSubscriptionQuotaExceeded:
      return wire::LITE_SUBSCRIPTION_QUOTA_EXCEEDED;
    default:
      return wire::INTERNAL_SERVER_ERROR;
  }
}

// Returns nullopt for the codes that report no error.
std::optional<Cause> usual_cause(wire::Code code) {
  switch (code) {
    case wire::OK:
    case wire::MULTIPLE_RESULTS:
    case wire::MESSAGE_NOT_FOUND:
      return std::nullopt;
    case wire::BAD_REQUEST:
    case wire::ILLEGAL_ACCESS_POINT:
    case wire::ILLEGAL_INVISIBLE_TIME:
    case wire::CLIENT_ID_REQUIRED:
      return Cause::kMalformedRequest;
    case wire::ILLEGAL_TOPIC:
    case wire::ILLEGAL_CONSUMER_GROUP:
    case wire::ILLEGAL_LITE_TOPIC:
      return Cause::kBadName;
    case wire::ILLEGAL_MESSAGE_TAG:
    case wire::ILLEGAL_MESSAGE_KEY:
    case wire::ILLEGAL_MESSAGE_GROUP:
    case wire::ILLEGAL_MESSAGE_PROPERTY_KEY:
    case wire::ILLEGAL_MESSAGE_ID:
    case wire::MESSAGE_BODY_EMPTY:
    case wire::MESSAGE_CORRUPTED:
      return Cause::kBadMessage;
    case wire::MESSAGE_BODY_TOO_LARGE:
    case wire::MESSAGE_PROPERTIES_TOO_LARGE:
      return Cause::kMessageTooLarge;
    case wire::MESSAGE_PROPERTY_CONFLICT_WITH_TYPE:
      return Cause::kWrongMessageType;
    case wire::ILLEGAL_DELIVERY_TIME:
      return Cause::kBadDeliveryTime;
    case wire::INVALID_TRANSACTION_ID:
      return Cause::kNoTransaction;
    case wire::ILLEGAL_FILTER_EXPRESSION:
      return Cause::kBadFilter;
    case wire::INVALID_RECEIPT_HANDLE:
      return Cause::kBadReceipt;
    case wire::TOPIC_NOT_FOUND:
      return Cause::kNoTopic;
    case wire::NOT_FOUND:
      return Cause::kNotFound;
    case wire::PAYLOAD_TOO_LARGE:
      return Cause::kRequestTooLarge;
    case wire::TOO_MANY_REQUESTS:
      return Cause::kBusy;
    default:
      return Cause::kUnavailable;
  }
}

}  // namespace

Problem problem_of(const Refusal& refusal) {
  return {code_of(refusal.code), refusal.remark, refusal.cause};
}

Problem no_topic(std::string_view name) {
  if (name.starts_with(protocol::kLightPrefix)) {
    return {wire::TOPIC_NOT_FOUND,
            fmt::format("{} has no route: only remoting requests can name such a queue", name)};
  }
  return {wire::TOPIC_NOT_FOUND,
          fmt::format("CODE: 17  DESC: No topic route info in name server for the topic: {0} "
                      "(there is no topic {0}; `gantry topic create {0}` creates it)",
                      name)};
}

void set_ok(wire::Status& status) {
  status.set_code(wire::OK);
  status.set_message("OK");
}

void set(wire::Status& status, const Problem& problem) {
  // The error text is cut to this length, because it may quote a long part of the request.
  constexpr std::size_t kBytesMax = 1024;
  status.set_code(problem.code);
  std::string text(as_utf8(std::string_view(problem.why).substr(0, kBytesMax)));
  const std::optional<Cause> cause = problem.cause ? problem.cause : usual_cause(problem.code);
  status.set_message(cause ? numbered(*cause, std::move(text)) : std::move(text));
}

std::int64_t to_ms(const wire::Time& time) {
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 36;
  return std::clamp(time.seconds(), -kSecondsMax, kSecondsMax) * 1000 + time.nanos() / 1'000'000;
}

void set(wire::Time& time, std::int64_t ms) {
  constexpr std::int64_t kMsMax = std::int64_t{1} << 46;  // clients reject years after 9999
  ms = std::clamp<std::int64_t>(ms, 0, kMsMax);
  time.set_seconds(ms / 1000);
  time.set_nanos(static_cast<std::int32_t>(ms % 1000 * 1'000'000));
}

std::expected<void, Problem> check_invisible(std::int64_t ms, std::int64_t ms_min) {
  constexpr std::int64_t kMsMax = std::int64_t{12} * 3'600'000;
  if (ms >= ms_min && ms <= kMsMax) return {};
  return std::unexpected(Problem{
      wire::ILLEGAL_INVISIBLE_TIME,
      ms < ms_min
          ? fmt::format("the invisibleTime is too small. min is {} ms, not {}", ms_min, ms)
          : fmt::format("the invisibleTime is too large. max is {} ms, not {}", kMsMax, ms)});
}

std::string as_utf8(std::string_view text) {
  std::string out(text);
  if (protocol::is_plain_json_text(text)) return out;  // ASCII, checked many bytes at a time
  for (char *at = out.data(), *const end = at + out.size(); at != end;) {
    const std::size_t size = utf8_sequence_size(at, end);
    if (size == 0) *at = '?';
    at += size;
  }
  return out;
}

bool parse(std::string_view bytes, google::protobuf::MessageLite& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

void append_frame(std::string& frames, const google::protobuf::MessageLite& message) {
  char* const room = grpc_server::append_frame(frames, message.ByteSizeLong());
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(room));
}

std::string frame_of(const google::protobuf::MessageLite& message) {
  std::string frame;
  append_frame(frame, message);
  return frame;
}

}  // namespace gantry::broker::grpc
