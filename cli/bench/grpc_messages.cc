// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/grpc_messages.h"

#include <fmt/core.h>

#include <optional>

#include "cli/bench/arrival_mark.h"
#include "grpc_server/grpc_frames.h"

namespace gantry::cli {
namespace {
namespace pb {

enum WireType : std::uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };

std::string varint(std::uint64_t value) {
  std::string out;
  for (; value >= 0x80; value >>= 7) out += static_cast<char>(value | 0x80);
  return out += static_cast<char>(value);
}

std::string integer(unsigned field, std::int64_t value) {
  return varint(field << 3 | kVarint) + varint(static_cast<std::uint64_t>(value));
}

std::string bytes(unsigned field, std::string_view value) {
  return (varint(field << 3 | kBytes) + varint(value.size())).append(value);
}

// A topic or a group.
std::string resource(unsigned field, std::string_view name) { return bytes(field, bytes(2, name)); }

// A duration or a timestamp.
std::string time(unsigned field, std::int64_t ms) {
  return bytes(field, integer(1, ms / 1000) + integer(2, ms % 1000 * 1'000'000));
}

std::string all_tags(unsigned field) { return bytes(field, integer(1, 1) + bytes(2, "*")); }

std::optional<std::uint64_t> take_varint(std::string_view& in) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(in.front());
    in.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

struct Value {
  std::uint64_t number = 0;
  std::string_view bytes{};
};

// Removes everything up to the next `field` from `in`, and returns that field's value. Malformed
// input ends the message.
std::optional<Value> take_field(std::string_view& in, unsigned field) {
  while (const auto key = take_varint(in)) {
    const std::uint64_t type = *key & 7U;
    std::optional<std::uint64_t> head;
    if (type == kVarint || type == kBytes) head = take_varint(in);
    if (type == kFixed64 || type == kFixed32) head = type == kFixed64 ? 8 : 4;
    const std::uint64_t length = type == kVarint ? 0 : head.value_or(0);
    if (!head || length > in.size()) break;
    const Value value{*head, in.substr(0, length)};
    in.remove_prefix(length);
    if (*key >> 3 == field) return value;
  }
  return std::nullopt;
}

Value get(std::string_view message, unsigned field) {
  return take_field(message, field).value_or(Value{});
}

}  // namespace pb

constexpr std::uint64_t kGrpcOk = 20000, kGrpcMessageNotFound = 40401;

std::unexpected<Error> grpc_refusal(std::string_view status) {
  const std::uint64_t code = pb::get(status, 1).number;
  if (code == 0) return make_error(ErrorCode::kCorrupt, "a gRPC response has no status");
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("{} (gRPC code {})", pb::get(status, 2).bytes, code));
}

GrpcDelivery grpc_delivery(std::string_view message) {
  const std::string_view system = pb::get(message, 3).bytes;
  GrpcDelivery delivery{.id = pb::get(system, 3).bytes,
                        .receipt = pb::get(system, 12).bytes,
                        .mark = {},
                        .body_bytes = pb::get(message, 4).bytes.size()};
  while (const auto property = pb::take_field(message, 2)) {
    if (pb::get(property->bytes, 1).bytes == kArrivalMark) {
      delivery.mark = pb::get(property->bytes, 2).bytes;
    }
  }
  return delivery;
}

}  // namespace

std::string grpc_send_request(const client::OutgoingMessage& message, std::string_view id,
                              const protocol::MessageQueue& queue, std::int64_t now_ms) {
  constexpr std::int64_t kIdentityEncoding = 1, kNormalType = 1;
  std::string system = message.tag.empty() ? "" : pb::bytes(1, message.tag);
  for (const std::string& key : message.keys) system += pb::bytes(2, key);
  system += pb::bytes(3, id) + pb::integer(5, kIdentityEncoding) + pb::integer(6, kNormalType) +
            pb::time(7, now_ms) + pb::bytes(8, "gantry-bench") + pb::integer(13, queue.queue_id);
  std::string out = pb::resource(1, queue.topic);
  for (const auto& [name, value] : message.properties) {
    out += pb::bytes(2, pb::bytes(1, name) + pb::bytes(2, value));
  }
  return pb::bytes(1, out + pb::bytes(3, system) + pb::bytes(4, message.body));
}

std::string grpc_consumer_settings(std::string_view group,
                                   const std::vector<protocol::MessageQueue>& queues,
                                   std::chrono::milliseconds poll) {
  constexpr std::int64_t kSimpleConsumer = 3, kJavaLanguage = 1, kRequestTimeoutMs = 3000;
  std::string consuming = pb::resource(1, group);
  for (const protocol::MessageQueue& queue : queues) {
    consuming += pb::bytes(2, pb::resource(1, queue.topic) + pb::all_tags(2));
  }
  return pb::bytes(2, pb::integer(1, kSimpleConsumer) + pb::time(4, kRequestTimeoutMs) +
                          pb::bytes(6, consuming + pb::time(5, poll.count())) +
                          pb::bytes(7, pb::integer(1, kJavaLanguage) + pb::bytes(2, "5.2.0")));
}

std::string grpc_receive_request(std::string_view group, const protocol::MessageQueue& queue,
                                 std::chrono::milliseconds poll) {
  constexpr std::int64_t kBatchSize = 32, kInvisibleMs = 60'000;
  const std::string from = pb::resource(1, queue.topic) + pb::integer(2, queue.queue_id) +
                           pb::bytes(4, pb::bytes(1, queue.broker_name));
  return pb::resource(1, group) + pb::bytes(2, from) + pb::all_tags(3) +
         pb::integer(4, kBatchSize) + pb::time(5, kInvisibleMs) + pb::time(7, poll.count());
}

std::string grpc_ack_request(std::string_view group, std::string_view topic,
                             const GrpcDelivery& delivery) {
  return pb::resource(1, group) + pb::resource(2, topic) +
         pb::bytes(3, pb::bytes(1, delivery.id) + pb::bytes(2, delivery.receipt));
}

Result<void> parse_grpc_status(const Result<std::string_view>& frames) {
  if (!frames) return std::unexpected(frames.error());
  std::string_view rest = *frames;
  const std::string_view status = pb::get(grpc_server::take_frame(rest).value_or(""), 1).bytes;
  if (pb::get(status, 1).number != kGrpcOk) return grpc_refusal(status);
  return {};
}

Result<std::vector<GrpcDelivery>> parse_grpc_deliveries(const Result<std::string_view>& frames) {
  if (!frames) return std::unexpected(frames.error());
  std::vector<GrpcDelivery> deliveries;
  std::string_view status;
  std::string_view rest = *frames;
  while (const auto frame = grpc_server::take_frame(rest)) {
    if (const auto found = pb::get(*frame, 1).bytes; !found.empty()) status = found;
    if (const auto message = pb::get(*frame, 2).bytes; !message.empty()) {
      deliveries.push_back(grpc_delivery(message));
    }
  }
  const std::uint64_t code = pb::get(status, 1).number;
  if (code != kGrpcOk && code != kGrpcMessageNotFound) return grpc_refusal(status);
  return deliveries;
}

}  // namespace gantry::cli
