// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/handles.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/decimal.h"
#include "protocol/lite.h"
#include "state/name_rules.h"
#include "state/topic_rules.h"

namespace gantry::broker::grpc {
namespace {

// Removes the first word and the following space from `text`, and returns the word.
std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(text.size(), word.size() + 1));
  return word;
}

template <class Number>
bool take(std::string_view& text, Number& number) {
  return read_decimal(take_word(text), number) && number >= 0;
}

}  // namespace

state::QueueKey Receipt::queue(const std::string& group, const std::string& asked_topic) const {
  std::string name = !lite.empty()                 ? protocol::lite_queue(asked_topic, lite)
                     : topic == PopTopic::kRetryV1 ? state::pop_retry_topic(group, asked_topic)
                     : topic == PopTopic::kRetryV2 ? state::pop_retry_topic_v2(group, asked_topic)
                                                   : asked_topic;
  return {group, std::move(name), queue_id};
}

std::string Receipt::text() const {
  fmt::memory_buffer text;
  fmt::appender out(text);
  out = expires_ms == 0 ? fmt::format_to(out, FMT_COMPILE("r1"))
                        : fmt::format_to(out, FMT_COMPILE("r2 {}"), expires_ms);
  fmt::format_to(out, FMT_COMPILE(" {} {} {} {} {} {} {}"), static_cast<int>(topic), queue_id,
                 delivery.offset.v, delivery.popped_ms, position.v, lite, set);
  return fmt::to_string(text);
}

std::optional<Receipt> Receipt::parse(std::string_view text) {
  Receipt receipt;
  int topic = 0;
  const std::string_view version = take_word(text);
  const bool is_known = version == "r1" || (version == "r2" && take(text, receipt.expires_ms));
  if (!is_known || !take(text, topic) || topic > static_cast<int>(PopTopic::kRetryV2) ||
      !take(text, receipt.queue_id) || !take(text, receipt.delivery.offset.v) ||
      !take(text, receipt.delivery.popped_ms) || !take(text, receipt.position.v)) {
    return std::nullopt;
  }
  receipt.topic = static_cast<PopTopic>(topic);
  receipt.lite = take_word(text);
  receipt.set = text;
  if (receipt.set.empty()) return std::nullopt;
  return receipt;
}

std::string TransactionId::text() const {
  return fmt::format("t1 {} {} {}", position.v, offset.v, set);
}

std::optional<TransactionId> TransactionId::parse(std::string_view text) {
  TransactionId id;
  if (take_word(text) != "t1" || !take(text, id.position.v) || !take(text, id.offset.v) ||
      text.empty())
    return std::nullopt;
  id.set = text;
  return id;
}

}  // namespace gantry::broker::grpc
