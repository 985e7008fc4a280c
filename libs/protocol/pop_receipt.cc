// SPDX-License-Identifier: Apache-2.0
#include "protocol/pop_receipt.h"

#include <fmt/core.h>

#include <array>
#include <bit>
#include <charconv>

#include "base/base64.h"
#include "base/decimal.h"
#include "protocol/body_fields.h"

namespace gantry::protocol {
namespace {

constexpr std::size_t kNumbers = 4;
constexpr std::size_t kSpacesMin = 6;
constexpr std::int64_t kOffsetMax = std::int64_t{1} << 62;

}  // namespace

template <class F, Is<BatchAck> T>
void describe(F& f, T& t) {
  f("b", t.bits);
  f("c", t.consumer_group);
  f("it", t.invisible_ms);
  f("pt", t.popped_ms);
  f("q", t.queue_id);
  f("r", t.retry);
  f("rq", t.revive_queue_id);
  f("so", t.start_offset);
  f("t", t.topic);
}

template <class F, Is<BatchAckRequest> T>
void describe(F& f, T& t) {
  f("acks", t.acks);
  f("brokerName", t.broker_name);
}

Result<PopReceipt> PopReceipt::parse(std::string_view text) {
  std::array<std::int64_t, kNumbers> numbers{};
  bool valid = true;
  std::string_view rest = text;
  for (std::size_t i = 0; valid && i < kSpacesMin; ++i) {
    const std::size_t space = rest.find(' ');
    valid = space != std::string_view::npos &&
            (i >= kNumbers || read_decimal(rest.substr(0, space), numbers[i]));
    if (valid) rest.remove_prefix(space + 1);
  }
  if (!valid) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("extraInfo '{}' is not a receipt handle: expected 'startOffset "
                                  "popTime invisibleTime reviveQid retry broker queueId'",
                                  text.substr(0, 200)));
  }
  return PopReceipt{numbers[0], numbers[1], numbers[2], static_cast<std::int32_t>(numbers[3])};
}

Result<std::vector<std::int64_t>> BatchAck::offsets() const {
  const auto bytes = from_base64(bits);
  std::vector<std::int64_t> out;
  bool valid = bytes && start_offset >= 0 && start_offset <= kOffsetMax;
  for (std::size_t i = 0; valid && i < bytes->size(); ++i) {
    for (auto byte = static_cast<unsigned char>((*bytes)[i]); byte != 0; byte &= byte - 1) {
      out.push_back(start_offset + static_cast<std::int64_t>(i * 8) + std::countr_zero(byte));
    }
    valid = out.size() <= kMessagesMax;
  }
  if (valid) return out;
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("acks.so {} and acks.b of {} characters: expected an offset, and "
                                "Base64 with at most {} bits set",
                                start_offset, bits.size(), kMessagesMax));
}

std::string BatchAckRequest::to_json() const { return encode_body(*this); }

Result<BatchAckRequest> BatchAckRequest::from_json(std::string_view body) {
  return decode_body<BatchAckRequest>("BatchAckRequest", body);
}

}  // namespace gantry::protocol
