// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/dead_letters.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "cli/common/group_data.h"
#include "cli/common/places.h"
#include "protocol/group_topics.h"
#include "protocol/light_queue.h"
#include "protocol/properties.h"

namespace gantry::cli {
namespace {

constexpr std::size_t kPullMax = 32;

// Releases of Apache RocketMQ before 5 create the topic as write-only.
std::unexpected<Failure> not_readable(const std::string& topic) {
  return fail(ExitCode::kFailed, Cause::kNotReadable,
              fmt::format("topic {} has no readable queue", topic),
              fmt::format("Allow it with: gantry topic update '{}' --permission rw", topic));
}

}  // namespace

std::string LetterQueue::name() const {
  return fmt::format("{}:{}", at.queue.broker_name, at.queue.queue_id);
}

std::expected<std::vector<LetterQueue>, Failure> letter_queues(Context& context,
                                                               const std::string& group,
                                                               const std::string& queue) {
  QueueName only;
  if (!queue.empty()) {
    auto parsed = parse_queue_name(queue);
    if (!parsed) return bad_usage(parsed.error().message);
    only = *std::move(parsed);
  }
  const std::string topic = protocol::dlq_topic(group);
  const auto route = context.route(topic);
  if (!route) {
    if (route.error().code != ExitCode::kNotFound) return std::unexpected(route.error());
    // The topic is created with the first dead letter.
    GANTRY_TRY(find_group(context, group));
    return std::vector<LetterQueue>{};
  }
  const auto readable = client::readable_queues(topic, *route);
  if (readable.empty()) return not_readable(topic);
  std::vector<LetterQueue> found;
  for (const client::QueueAddress& at : readable) {
    if (!queue.empty() && (at.queue.broker_name != only.broker || at.queue.queue_id != only.id)) {
      continue;
    }
    const auto begin = GANTRY_TRY(context.broker(at.address).min_offset(at.queue));
    const auto end = GANTRY_TRY(context.broker(at.address).max_offset(at.queue));
    if (begin < end) found.push_back({at, begin, end});
  }
  return found;
}

std::expected<std::vector<client::Message>, Failure> read_letters(Context& context,
                                                                  const LetterQueue& queue,
                                                                  std::int64_t offset,
                                                                  std::size_t count_max) {
  std::vector<client::Message> letters;
  offset = std::max(offset, queue.begin);
  while (letters.size() < count_max && offset < queue.end) {
    const auto count = static_cast<int>(std::min(kPullMax, count_max - letters.size()));
    auto pulled = GANTRY_TRY(context.broker(queue.at.address).pull(queue.at.queue, offset, count));
    std::ranges::move(pulled.messages, std::back_inserter(letters));
    if (pulled.answer.next_offset <= offset) break;
    offset = pulled.answer.next_offset;
  }
  return letters;
}

std::unexpected<Failure> which_queue(const std::vector<LetterQueue>& queues) {
  std::string names;
  for (const LetterQueue& queue : queues) names += ' ' + queue.name();
  return bad_usage("offsets are per queue, and several queues have dead letters",
                   "Choose one with --queue:" + names);
}

std::string_view topic_of_letter(const client::Message& letter) {
  return letter.property(protocol::property::kRetryTopic);
}

LetterSource source_of_letter(const client::Message& letter) {
  const std::string_view from = topic_of_letter(letter);
  const std::string_view queues = letter.property(protocol::property::kLiteQueue);
  if (!protocol::has_light_prefix(from))
    return {from, protocol::has_light_prefix(queues) ? queues : std::string_view()};
  // The message came through the POP retry topic of a light message queue.
  return {letter.property("__GANTRY_SOURCE_TOPIC"), queues.empty() ? from : queues};
}

}  // namespace gantry::cli
