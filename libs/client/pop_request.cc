// SPDX-License-Identifier: Apache-2.0
#include "client/pop_request.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/decimal.h"
#include "client/answer.h"
#include "protocol/request_headers.h"

namespace gantry::client {
namespace {

using protocol::ResponseCode;

constexpr std::int32_t kAnyQueue = -1;

// Returns the part of `text` before the separator, and leaves the part after it in `text`.
std::string_view cut(std::string_view& text, char separator) {
  const std::size_t at = text.find(separator);
  const std::string_view part = text.substr(0, at);
  text.remove_prefix(at == std::string_view::npos ? text.size() : at + 1);
  return part;
}

// Brokers describe a pop's result per queue: "retry queue value;retry queue value".
struct OfQueue {
  std::string_view retry;  // "0" for the topic itself; "1" or "2" for the group's retry topic
  std::string_view queue_id;
  std::string_view value;
};

std::vector<OfQueue> by_queue(std::string_view text) {
  std::vector<OfQueue> queues;
  while (!text.empty()) {
    std::string_view entry = cut(text, ';');
    const std::string_view retry = cut(entry, ' ');
    const std::string_view queue_id = cut(entry, ' ');
    queues.push_back({retry, queue_id, entry});
  }
  return queues;
}

std::string topic_of(std::string_view retry, std::string_view group, std::string_view topic) {
  if (retry == "0") return std::string(topic);
  return fmt::format("%RETRY%{}{}{}", group, retry == "1" ? '_' : '+', topic);
}

// The values that the messages of one response share.
struct Popped {
  std::string times;  // "popTime invisibleTime reviveQid"
  std::vector<OfQueue> starts;
};

Result<Popped> popped_of(const protocol::Command& answer, std::string_view who) {
  Popped popped;
  for (const char* name : {"popTime", "invisibleTime", "reviveQid"}) {
    const auto value = GANTRY_TRY(int_field(answer, name, who));
    popped.times += fmt::format("{}{}", popped.times.empty() ? "" : " ", value);
  }
  popped.starts = by_queue(answer.find("startOffsetInfo").value_or(""));
  return popped;
}

}  // namespace

protocol::Command pop_request(const PopOptions& options, std::string_view topic,
                              std::int64_t now_ms) {
  protocol::PopHeader header;
  header.wanted.of = {.group = options.group, .queue = {.topic = topic, .queue_id = kAnyQueue}};
  header.wanted.poll_ms = options.poll.count();
  header.wanted.born_ms = now_ms;
  header.wanted.expression_type = "TAG";
  header.wanted.expression = "*";
  header.messages_max = options.messages_max;
  header.invisible_ms = options.invisible.count();
  return protocol::make_request(protocol::RequestCode::kPopMessage, header);
}

Result<std::vector<PoppedMessage>> parse_pop_answer(const protocol::Command& answer,
                                                    const PopOptions& options,
                                                    std::string_view topic,
                                                    std::string_view broker_name,
                                                    std::string_view who) {
  std::vector<PoppedMessage> messages;
  if (has_code(answer, ResponseCode::kPollingTimeout)) return messages;
  if (!has_code(answer, ResponseCode::kSuccess)) return std::unexpected(error_of(answer, who));
  const auto popped = GANTRY_TRY(popped_of(answer, who));
  for (const OfQueue& queue : by_queue(answer.find("msgOffsetInfo").value_or(""))) {
    const auto start = std::ranges::find_if(popped.starts, [&](const OfQueue& of) {
      return of.retry == queue.retry && of.queue_id == queue.queue_id;
    });
    const auto queue_id = parse_integer<std::int64_t>(queue.queue_id);
    std::string_view offsets = queue.value;
    while (!offsets.empty()) {
      const std::string_view text = cut(offsets, ',');
      const auto offset = parse_integer<std::int64_t>(text);
      if (start == popped.starts.end() || !queue_id || !offset) {
        return make_error(ErrorCode::kCorrupt,
                          fmt::format("{}: the response's field msgOffsetInfo has '{}' for queue "
                                      "'{}', which startOffsetInfo does not explain",
                                      who, text, queue.queue_id));
      }
      messages.push_back({topic_of(queue.retry, options.group, topic),
                          static_cast<std::int32_t>(*queue_id), *offset,
                          fmt::format("{} {} {} {} {} {}", start->value, popped.times, queue.retry,
                                      broker_name, queue.queue_id, text)});
    }
  }
  return messages;
}

protocol::Command ack_request(std::string_view group, const PoppedMessage& message) {
  const protocol::AckHeader header{
      .of = {.group = group, .queue = {.topic = message.topic, .queue_id = message.queue_id}},
      .receipt = message.receipt,
      .offset = message.offset,
      .lite = {}};
  return protocol::make_request(protocol::RequestCode::kAckMessage, header);
}

}  // namespace gantry::client
