// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/expected_queues.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "protocol/record.h"
#include "replog/internal_topic.h"
#include "tests/sim/cluster.h"

namespace gantry::simtest {

ExpectedQueues::ExpectedQueues(std::string_view log) {
  machine_.add_listener(this);
  while (log.size() >= protocol::kBlankHeaderBytes) {
    std::size_t size = load_be<std::uint32_t>(log.data());
    if (load_be<std::uint32_t>(log.data() + 4) != protocol::kBlankMagic) {
      const auto record = protocol::decode_record(log);
      if (!record) throw Violation{"the committed log cannot be read: " + record.error().message};
      read(*record);
      size = record->total_size;
    }
    log.remove_prefix(std::min(size, log.size()));
  }
  machine_.remove_listener(this);
}

void ExpectedQueues::on_topics_changed(std::span<const std::string> names) {
  for (const std::string& name : names) {
    if (machine_.topics().find(name) == nullptr) {
      topics_.erase(name);
    } else {
      topics_.try_emplace(name);
    }
  }
}

void ExpectedQueues::read(const protocol::RecordView& record) {
  if (const auto kind = replog::internal_kind(record)) {
    if (*kind != replog::InternalRecord::kCommand) return;
    const auto applied = machine_.apply(record.position + record.total_size, record.body);
    if (!applied) throw Violation{applied.error().message};
    return;
  }
  // Two leaders may write the same step. The second record brings nothing, and its offset is empty.
  const std::int64_t step = record.prepared_transaction_offset;
  if (step != 0 && !steps_.insert(step).second) return;
  const auto topic = topics_.find(record.topic);
  if (topic == topics_.end()) return;
  Places& places = topic->second[record.queue_id];
  // Who has rebuilt a queue without any message left counts from 0 again, unless its end is known.
  const bool end_is_known = machine_.topics().queue_ends(record.topic).contains(record.queue_id);
  if (record.queue_offset.v == 0 && !end_is_known && !places.empty() &&
      places.rbegin()->second < machine_.trim_position()) {
    places.clear();
  }
  const auto [there, added] = places.emplace(record.queue_offset, record.position);
  if (!added) {
    throw Violation{fmt::format("the messages at {} and {} both have offset {} of queue {} of {}",
                                there->second.v, record.position.v, record.queue_offset.v,
                                record.queue_id, record.topic)};
  }
}

bool ExpectedQueues::has_message(std::string_view topic, std::int32_t queue_id,
                                 QueueOffset offset) const {
  const auto queues = topics_.find(topic);
  if (queues == topics_.end()) return false;
  const auto places = queues->second.find(queue_id);
  return places != queues->second.end() && places->second.contains(offset);
}

std::set<LogPosition> ExpectedQueues::positions() const {
  std::set<LogPosition> all;
  for (const auto& [topic, queues] : topics_) {
    for (const auto& [id, places] : queues) {
      for (const auto& [offset, position] : places) all.insert(position);
    }
  }
  return all;
}

void ExpectedQueues::compare(storage::Storage& member, int number) const {
  const LogPosition begin = member.log().begin();
  for (const auto& [topic, queues] : topics_) {
    std::size_t found = 0;
    std::size_t expected = 0;
    for (const auto& [id, places] : queues) {
      index::ConsumeQueue* queue = member.queues().find(topic, id);
      for (const auto& [offset, position] : places) {
        if (position < begin) continue;
        ++expected;
        const auto entry = queue != nullptr
                               ? queue->at(offset)
                               : Result<index::QueueEntry>(make_error(ErrorCode::kNotFound, ""));
        if (entry && entry->position == position) continue;
        throw Violation{fmt::format(
            "offset {} of queue {} of {} leads to {} on node {} and not to the message at {}",
            offset.v, id, topic, entry ? std::to_string(entry->position.v) : "nothing", number,
            position.v)};
      }
    }
    for (const std::int32_t id : member.queues().queue_ids(topic)) {
      index::ConsumeQueue& queue = *member.queues().find(topic, id);
      for (QueueOffset at = queue.min(); at < queue.max(); ++at) {
        const auto entry = queue.at(at);
        if (entry && !entry->blank() && entry->position >= begin) ++found;
      }
    }
    if (found != expected) {
      throw Violation{fmt::format("topic {} has {} messages on node {} instead of {}", topic, found,
                                  number, expected)};
    }
  }
}

}  // namespace gantry::simtest
