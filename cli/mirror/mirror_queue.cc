// SPDX-License-Identifier: Apache-2.0
#include "cli/mirror/mirror_queue.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

#include "client/send_request.h"
#include "errors/cause.h"
#include "protocol/batch.h"
#include "protocol/group_topics.h"
#include "protocol/lite.h"
#include "protocol/properties.h"

namespace gantry::cli {
namespace {

// Its value: "OFFSET NUMBER BORN_MS BROKER TOPIC:QUEUE".
constexpr std::string_view kMark = client::kMirrorMark;
constexpr std::string_view kProducerGroup = "gantry-mirror";
constexpr int kPage = 32;  // a broker's default limit per pull
constexpr std::size_t kBatchBytesMax = 256U << 10;
constexpr std::int32_t kSysFlagInnerBatch = 1 << 7;  // the body consists of several messages

std::string name_of(const protocol::MessageQueue& queue) {
  return fmt::format("queue {}:{}", queue.broker_name, queue.queue_id);
}

bool is_of_a_group(const client::Message& message) {
  return protocol::is_retry_topic(message.topic) || protocol::is_dlq_topic(message.topic);
}

// A batch has one count of attempts for all messages, and must not exceed the broker's size limit.
bool goes_alone(const client::Message& message) {
  return message.body.size() >= kBatchBytesMax || is_of_a_group(message);
}

// Consumers need these properties to know where a retry or dead letter comes from.
void append_origin(const client::Message& message, std::string& properties) {
  constexpr std::array<std::string_view, 7> kNames = {protocol::property::kRetryTopic,
                                                      protocol::property::kOriginMessageId,
                                                      "RECONSUME_TIME",
                                                      "MAX_RECONSUME_TIMES",
                                                      "1ST_POP_TIME",
                                                      "DLQ_ORIGIN_TOPIC",
                                                      "DLQ_ORIGIN_MESSAGE_ID"};
  for (const std::string_view name : kNames) {
    const std::string_view value = message.property(name);
    if (!value.empty()) protocol::append_property(properties, name, value);
  }
}

// The copy keeps its count of attempts, and is not dead-lettered for it.
void keep_attempts(const client::Message& message, protocol::Command& send) {
  for (auto& [field, value] : send.ext) {
    if (field == "j") value = std::to_string(message.reconsume_times);
    if (field == "l") value = std::to_string(INT32_MAX);
  }
}

}  // namespace

QueueMirror::QueueMirror(MirroredClusters clusters, client::QueueAddress from,
                         client::QueueAddress to)
    : clusters_(clusters), from_(std::move(from)), to_(std::move(to)) {}

Result<std::int64_t> QueueMirror::copy_some(std::int64_t source_end) {
  GANTRY_TRY(find_place());
  if (next_ >= source_end) return 0;
  const int count = static_cast<int>(std::min<std::int64_t>(kPage, source_end - next_));
  auto pulled = GANTRY_TRY(clusters_.source.broker(from_.address).pull(from(), next_, count));
  if (pulled.answer.next_offset <= next_) {
    return make_error(
        ErrorCode::kUnavailable,
        fmt::format("{} of the source does not serve offset {}", name_of(from()), next_));
  }
  if (pulled.messages.empty() && next_ > 0) {
    clusters_.target.warn(fmt::format("topic {}, {}: the source no longer has offsets {} to {}",
                                      from().topic, name_of(from()), next_,
                                      pulled.answer.next_offset - 1));
  }
  std::erase_if(pulled.messages, [&](const client::Message& message) {
    return std::ranges::find(clusters_.skipped, message.id()) != clusters_.skipped.end();
  });
  for (std::span rest(pulled.messages); !rest.empty();) {
    const auto sent = send(rest);
    if (!sent) {
      return make_error(sent.error().code,
                        fmt::format("message {} of {} is not copied: {}", rest.front().id(),
                                    name_of(from()), sent.error().message));
    }
    rest = rest.subspan(*sent);
  }
  next_ = pulled.answer.next_offset;
  return std::ssize(pulled.messages);
}

// Reads the messages that have arrived at the target since its end was last known.
Result<void> QueueMirror::find_place() {
  client::Broker target = clusters_.target.broker(to_.address);
  const auto end = GANTRY_TRY(target.max_offset(to()));
  if (target_end_ == end) return {};
  if (target_end_ > end) {
    return make_error(ErrorCode::kUnavailable,
                      fmt::format("{} of the target lacks the newest copies", name_of(to())));
  }
  const auto begin = GANTRY_TRY(target.min_offset(to()));
  const auto mark = GANTRY_TRY(last_mark(std::max(begin, target_end_.value_or(0)), end));
  if (const std::optional<Mark>& last = mark; last && last->number >= copies_) {
    GANTRY_TRY(check_original(*last));
    next_ = last->source_offset + 1;
    copies_ = last->number + 1;
  } else if (!target_end_) {
    copies_ = begin;  // copies deleted by retention must not hold a group back
  }
  target_end_ = end;
  return {};
}

// If the source has reused the offsets for other messages, resuming would skip those messages.
Result<void> QueueMirror::check_original(const Mark& mark) {
  const auto pulled =
      GANTRY_TRY(clusters_.source.broker(from_.address).pull(from(), mark.source_offset, 1));
  const std::vector<client::Message>& found = pulled.messages;
  if (mark.source_offset < pulled.answer.min_offset) return {};  // retention has deleted it
  if (!found.empty() && found.front().id() == mark.id &&
      found.front().born_timestamp_ms == mark.born_ms)
    return {};
  return make_error(ErrorCode::kConflict, Cause::kMirrorStuck,
                    fmt::format("{} of the source no longer has message {} at offset {}: it has "
                                "lost messages, or the topic was recreated",
                                name_of(from()), mark.id, mark.source_offset));
}

Result<std::optional<QueueMirror::Mark>> QueueMirror::last_mark(std::int64_t begin,
                                                                std::int64_t end) {
  client::Broker target = clusters_.target.broker(to_.address);
  std::optional<Mark> last;
  for (; end > begin && !last; end -= kPage) {
    // Large messages make a page take several pulls.
    for (std::int64_t at = std::max(begin, end - kPage); at < end;) {
      const auto pulled = GANTRY_TRY(target.pull(to(), at, static_cast<int>(end - at)));
      if (pulled.answer.next_offset <= at) {
        return make_error(
            ErrorCode::kUnavailable,
            fmt::format("{} of the target does not serve offset {}", name_of(to()), at));
      }
      for (const client::Message& message : pulled.messages) {
        auto mark = GANTRY_TRY(mark_of(message));
        if (mark) last = mark;
      }
      at = pulled.answer.next_offset;
    }
  }
  return last;
}

Result<std::optional<QueueMirror::Mark>> QueueMirror::mark_of(
    const client::Message& message) const {
  std::istringstream text{std::string(message.property(kMark))};
  Mark mark{.id = std::string(message.id())};
  std::string broker, queue;
  text >> mark.source_offset >> mark.number >> mark.born_ms >> broker >> queue;
  const bool believable = mark.source_offset >= 0 && mark.source_offset < INT64_MAX &&
                          mark.number >= 0 && mark.number <= message.queue_offset;
  // An application that forwards a copy to another queue may pass its mark on.
  if (!text || !believable || queue != fmt::format("{}:{}", from().topic, from().queue_id)) {
    return std::nullopt;
  }
  if (broker != from().broker_name) {
    return make_error(ErrorCode::kConflict, Cause::kMirrorStuck,
                      fmt::format("{} of the target has copies from broker {}, not from {}",
                                  name_of(to()), broker, from().broker_name));
  }
  return mark;
}

Result<std::string> QueueMirror::marked_properties(const client::Message& message,
                                                   std::int64_t number) const {
  if (!message.body_error.empty())
    return make_error(ErrorCode::kCorrupt, Cause::kMirrorStuck, message.body_error);
  // The copy would get a new checksum that hides the corruption.
  if (!message.body_crc_valid)
    return make_error(ErrorCode::kCorrupt, Cause::kMirrorStuck,
                      "its body does not match its checksum");
  if ((message.sys_flag & kSysFlagInnerBatch) != 0) {
    return make_error(ErrorCode::kUnsupported, Cause::kMirrorStuck,
                      "it is a batch of a BatchCQ topic");
  }
  client::OutgoingMessage copy = client::sent_again(message, to().topic);
  // Outside of a batch, a priority would choose the queue.
  if (goes_alone(message))
    std::erase_if(copy.properties, [](const auto& property) {
      return property.first == protocol::property::kPriority;
    });
  copy.properties.emplace_back(kMark, fmt::format("{} {} {} {} {}:{}", message.queue_offset, number,
                                                  message.born_timestamp_ms, from().broker_name,
                                                  from().topic, from().queue_id));
  auto text = client::property_text(copy, message.id());
  if (text && is_of_a_group(message)) append_origin(message, *text);
  const std::string_view light_queues = message.property(protocol::property::kLiteQueue);
  if (text && !light_queues.empty() && !is_of_a_group(message) &&
      !protocol::is_lite_queue(light_queues))
    protocol::append_property(*text, protocol::property::kLiteQueue, light_queues);
  return text;
}

Result<std::size_t> QueueMirror::send(std::span<const client::Message> messages) {
  const client::Message& first = messages.front();
  std::string items, properties;
  std::int64_t count = 0;
  for (const client::Message& message : messages) {
    if (count > 0 && (goes_alone(first) || items.size() + message.body.size() >= kBatchBytesMax))
      break;
    auto marked = marked_properties(message, copies_ + count);
    if (!marked && count > 0) break;
    if (!marked) return std::unexpected(marked.error());
    ++count;
    properties = *std::move(marked);
    protocol::append_batch_item(items, {message.flag, message.body, properties});
  }
  // A broker stops storing a batch at the first message that fails, so the copies have no gap.
  const client::OutgoingMessage head = client::sent_again(first, to().topic);
  const std::int64_t born_ms = first.born_timestamp_ms;
  protocol::Command request =
      goes_alone(first)
          ? client::send_request(head, properties, to(), kProducerGroup, born_ms)
          : client::send_batch_request(head, std::move(items), "", to(), kProducerGroup, born_ms);
  if (is_of_a_group(first)) keep_attempts(first, request);
  const auto answer =
      GANTRY_TRY(clusters_.target.connections().call(to_.address, std::move(request)));
  const auto receipt = GANTRY_TRY(client::parse_send_answer(answer, to(), "broker " + to_.address));
  if (receipt.status != protocol::ResponseCode::kSuccess) {
    return make_error(
        ErrorCode::kTimeout,
        fmt::format("broker {} does not confirm that the copies are stored", to_.address));
  }
  copies_ += count;
  target_end_ = receipt.queue_offset + count;
  return static_cast<std::size_t>(count);
}

Result<std::int64_t> QueueMirror::translate(std::int64_t source_offset) {
  GANTRY_TRY(find_place());
  if (source_offset >= next_ && target_end_ == copies_) return copies_;
  client::Broker target = clusters_.target.broker(to_.address);
  const auto begin = GANTRY_TRY(target.min_offset(to()));
  std::int64_t low = begin, high = copies_;
  while (low < high) {
    const std::int64_t middle = low + (high - low) / 2;
    const auto message = GANTRY_TRY(target.message_of_queue(to(), middle));
    const auto found = GANTRY_TRY(mark_of(message));
    // If a copy's number equals its offset, all messages before it are copies.
    const std::optional<Mark>& mark = found;
    if (mark && mark->number == middle && mark->source_offset < source_offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace gantry::cli
