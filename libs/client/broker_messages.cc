// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <algorithm>

#include "client/broker.h"
#include "client/broker_calls.h"
#include "client/connections.h"
#include "errors/cause.h"
#include "protocol/message_history.h"
#include "protocol/query_page.h"

namespace gantry::client {

using protocol::Command;
using protocol::RequestCode;

namespace {

using By = Broker::Query::By;

std::string_view index_of(By by) {
  switch (by) {
    case By::kKey:
      return protocol::kIndexKey;
    case By::kUniqueId:
      return protocol::kIndexUniqueKey;
    case By::kTag:
      return protocol::kIndexTag;
  }
  return {};
}

bool has(const Message& message, const Broker::Query& query) {
  if (message.topic != query.topic) return false;
  switch (query.by) {
    case By::kKey:
      return message.has_key(query.value);
    case By::kUniqueId:
      return message.id() == query.value;
    case By::kTag:
      return message.tag() == query.value;
  }
  return false;
}

}  // namespace

Result<std::vector<Message>> Broker::query_messages(const Query& query, const Message* after) {
  const protocol::QueryTarget target{
      .topic = query.topic, .index_type = index_of(query.by), .key = query.value};
  std::string last_key;
  if (after != nullptr) {
    last_key =
        make_last_key(target, after->store_timestamp_ms, after->id(), LogPosition(after->position));
  }
  auto answer = connections_.call(
      address_, make_request(RequestCode::kQueryMessage,
                             protocol::QueryMessageHeader{.topic = query.topic,
                                                          .key = query.value,
                                                          .count_max = query.count_max,
                                                          .begin_ms = query.from_ms,
                                                          .end_ms = query.to_ms,
                                                          .unique_key = query.by == By::kUniqueId,
                                                          .index_type = target.index_type,
                                                          .last_key = last_key})
                    .with(std::string(protocol::kStoredTracesOnly), "true"));
  if (!answer) {
    answer.error().message = fmt::format("broker {}", answer.error().message);
    return std::unexpected(std::move(answer).error());
  }
  if (has_code(*answer, protocol::ResponseCode::kQueryNotFound)) return std::vector<Message>{};
  GANTRY_TRY(require_success(*answer, who_));
  auto messages = decode_messages(answer->body);
  if (!messages) return messages;
  std::erase_if(*messages, [&](const Message& message) { return !has(message, query); });
  return messages;
}

Result<Message> Broker::message_at(std::int64_t position, std::string_view topic) {
  auto answer = connections_.call(
      address_, make_request(RequestCode::kViewMessageById,
                             protocol::ViewMessageHeader{.position = position, .topic = topic}));
  if (!answer) {
    answer.error().message = fmt::format("broker {}", answer.error().message);
    return std::unexpected(std::move(answer).error());
  }
  // RocketMQ has no code of its own for a position without a message.
  if (has_code(*answer, protocol::ResponseCode::kSystemError)) {
    return make_error(ErrorCode::kNotFound, error_of(*answer, who_).message);
  }
  GANTRY_TRY(require_success(*answer, who_));
  auto messages = GANTRY_TRY(decode_messages(answer->body));
  if (messages.size() != 1) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("{}: {} messages came for one position", who_, messages.size()));
  }
  return std::move(messages.front());
}

Result<Broker::Pulled> Broker::pull(const protocol::MessageQueue& queue, std::int64_t offset,
                                    int count_max) {
  PullOptions options;
  options.messages_max = count_max;
  options.suspend = std::chrono::milliseconds(0);
  auto answer = connections_.call(address_, pull_request(options, queue, offset));
  if (!answer) {
    answer.error().message = fmt::format("broker {}", answer.error().message);
    return std::unexpected(std::move(answer).error());
  }
  const auto parsed = GANTRY_TRY(parse_pull_answer(*answer, who_));
  // Callers would mistake an empty result for a missing message, or for the end of the queue.
  if (parsed.kind == PullResponse::Kind::kNoneMatched && parsed.next_offset == offset) {
    return make_error(ErrorCode::kBusy, Cause::kBusy,
                      fmt::format("{} withholds offset {} of queue {} of topic {} at the moment; "
                                  "`gantry quota list` shows whether a quota is the cause",
                                  who_, offset, queue.queue_id, queue.topic));
  }
  Pulled pulled{.messages = {}, .answer = parsed};
  if (parsed.kind == PullResponse::Kind::kFound) {
    pulled.messages = GANTRY_TRY(decode_messages(answer->body));
  }
  return pulled;
}

Result<Message> Broker::message_of_queue(const protocol::MessageQueue& queue, std::int64_t offset) {
  auto pulled = GANTRY_TRY(pull(queue, offset, 1));
  const auto found = std::ranges::find(pulled.messages, offset, &Message::queue_offset);
  if (found != pulled.messages.end()) return std::move(*found);
  return make_error(ErrorCode::kNotFound, Cause::kBadOffset,
                    fmt::format("queue {}:{} of topic {} has no message at offset {}, it holds "
                                "offsets {} to {}",
                                queue.broker_name, queue.queue_id, queue.topic, offset,
                                pulled.answer.min_offset, pulled.answer.max_offset - 1));
}

}  // namespace gantry::client
