// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pull/queue_reader.h"

#include <algorithm>
#include <utility>

#include "broker/common/memory_shares.h"
#include "broker/messaging/lite/light_queues.h"
#include "logging/log.h"
#include "protocol/lite.h"
#include "protocol/properties.h"
#include "protocol/tags.h"
#include "runtime/process_limits.h"
#include "storage/record_step.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("pull");
// A second read shows that the filter leaves out much.
constexpr std::size_t kEntriesAtFirst = 64, kEntriesPerRead = 256;
constexpr std::size_t kEntriesAhead = 4;  // the records of a queue lie far apart
constexpr std::size_t kPrefetchBytes = 256 << 10;
constexpr std::size_t kReservedBytesMax = 512 << 10;

}  // namespace

QueueReader::QueueReader(MessagingContext& context)
    : context_(context), memory_bytes_(runtime::process_limits().memory_bytes), lites_(context) {
  entries_.resize(kEntriesPerRead);
}

bool QueueReader::lagging(LogPosition position) const {
  return context_.storage.log().committed() - position >
         in_memory_bytes(context_.config, memory_bytes_);
}

QueueReader::Limits QueueReader::limits(bool behind, std::uint32_t max_messages,
                                        std::int64_t max_bytes) const {
  const config::BrokerConfig& c = context_.config;
  Limits l;
  l.bytes =
      behind ? c.max_transfer_bytes_on_message_in_disk : c.max_transfer_bytes_on_message_in_memory;
  l.count = static_cast<std::uint32_t>(behind ? c.max_transfer_count_on_message_in_disk
                                              : c.max_transfer_count_on_message_in_memory);
  if (max_bytes > 0) l.bytes = std::min(l.bytes, max_bytes);
  l.count = std::max(1U, std::min(l.count, max_messages));
  return l;
}

PullResult QueueReader::read_light(std::string_view queue, QueueOffset offset, Limits most,
                                   const MessageFilter& filter, FilterBudget& budget) {
  PullResult result =
      lites_.read(queue, offset, most.count, most.bytes, [&](const protocol::RecordView& record) {
        const auto tags = protocol::find_property(record.properties, protocol::property::kTags);
        return filter.matches(protocol::tags_code(tags.value_or(""))) &&
               filter.matches_properties(record.properties, budget);
      });
  if (result.status == PullStatus::kNoMatchedLogicQueue && !result.missing) {
    result.status = PullStatus::kNoMessageInQueue;
  }
  if (offset <= result.max) return result;
  if (context_.storage.leading()) {
    // The queue went with its last message, and counts from 0 again.
    result.next_begin = result.min;
  } else {
    result.status = PullStatus::kOffsetOverflowOne;  // this follower is behind
    result.next_begin = offset;
  }
  return result;
}

PullResult QueueReader::read(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                             std::int32_t max_messages, std::int64_t max_bytes,
                             const MessageFilter& filter, FilterBudget& budget) {
  if (protocol::is_lite_queue(topic)) {
    return lites_.read(topic, offset, static_cast<std::uint32_t>(std::max(1, max_messages)),
                       max_bytes);
  }
  if (is_light_queue(context_, topic)) {
    const auto count = static_cast<std::uint32_t>(std::max(1, max_messages));
    return read_light(topic, offset, limits(false, count, max_bytes), filter, budget);
  }
  PullResult result;
  index::ConsumeQueue* queue = context_.storage.queues().find(topic, queue_id);
  // A follower may be behind what the consumer has got from the leader: it has nothing yet, and
  // must not send it back.
  if (!context_.storage.leading() && offset > (queue == nullptr ? QueueOffset(0) : queue->max())) {
    if (queue != nullptr) {
      result.min = queue->min();
      result.max = queue->max();
    }
    result.status = PullStatus::kOffsetOverflowOne;
    result.next_begin = offset;
    return result;
  }
  if (queue == nullptr) {
    // A queue of a topic that exists and was never written to is empty, not unknown.
    const auto* config = context_.storage.proposals().find_topic(topic);
    result.status = config != nullptr && queue_id < config->read_queue_nums
                        ? PullStatus::kNoMessageInQueue
                        : PullStatus::kNoMatchedLogicQueue;
    return result;
  }
  result.min = queue->min();
  result.max = queue->max();
  if (queue->max().v == 0) {
    result.status = PullStatus::kNoMessageInQueue;
  } else if (offset < queue->min()) {
    result.status = PullStatus::kOffsetTooSmall;
    result.next_begin = queue->min();
  } else if (offset == queue->max()) {
    result.status = PullStatus::kOffsetOverflowOne;
    result.next_begin = offset;
  } else if (offset > queue->max()) {
    result.status = PullStatus::kOffsetOverflowBadly;
    result.next_begin = queue->max();
  } else {
    gather(*queue, offset, static_cast<std::uint32_t>(std::max(1, max_messages)), max_bytes, filter,
           budget, result);
  }
  return result;
}

bool QueueReader::is_worth_sharing(const PullResult& result) const {
  return result.records.size() >= kSharedBytesMin && result.records.data() == records_.data();
}

std::size_t QueueReader::memory_of(const PullResult& result) const {
  const std::size_t size = result.records.size();
  return is_worth_sharing(result) && records_.capacity() <= 2 * size ? records_.capacity() : size;
}

void QueueReader::share(PullResult& result) {
  if (!is_worth_sharing(result)) return;
  const std::size_t size = result.records.size();
  if (records_.capacity() > memory_of(result)) records_.shrink_to_fit();
  result.block = std::make_shared<const std::string>(std::exchange(records_, {}));
  result.records = *result.block;
  // The next answer is probably like this one.
  records_.reserve(std::min(size + size / 8, kReservedBytesMax));
}

void QueueReader::gather(index::ConsumeQueue& queue, QueueOffset offset, std::uint32_t max_messages,
                         std::int64_t max_bytes, const MessageFilter& filter, FilterBudget& budget,
                         PullResult& result) {
  replog::Log& log = context_.storage.log();
  records_.clear();
  result.status = PullStatus::kNoMatchedMessage;
  Limits limit = limits(false, max_messages, max_bytes);
  const std::int64_t scan_max = std::max<std::int64_t>(
      context_.config.max_filter_message_size / index::ConsumeQueue::kEntryBytes, limit.count);
  std::int64_t scanned = 0;
  QueueOffset at = offset;
  bool first_entry = true;
  while (scanned < scan_max && result.messages < limit.count) {
    const std::size_t want = std::min(scanned == 0 ? kEntriesAtFirst : kEntriesPerRead,
                                      static_cast<std::size_t>(scan_max - scanned));
    const auto count = queue.read(at, {entries_.data(), want});
    if (!count) {
      static RateLimit rate(10000);
      kLog.error(rate, "reading a consume queue failed: {}", count.error().message);
      if (result.messages == 0) result.status = PullStatus::kOffsetFoundNull;
      break;
    }
    if (*count == 0) break;
    bool full = false;
    for (std::size_t i = 0; i < *count; ++i) {
      const index::QueueEntry& entry = entries_[i];
      if (i + kEntriesAhead < *count) {
        const index::QueueEntry& soon = entries_[i + kEntriesAhead];
        if (!soon.blank() && filter.matches(soon.tags_code)) {
          log.prefetch(soon.position, static_cast<std::size_t>(soon.size));
        }
      }
      if (entry.blank() || !filter.matches(entry.tags_code)) {
        budget.spend_on_look();
        ++at;
        ++scanned;
        continue;
      }
      if (first_entry) {
        first_entry = false;
        result.lagging = lagging(entry.position);
        limit = limits(result.lagging, max_messages, max_bytes);
      }
      const auto size = static_cast<std::int64_t>(entry.size);
      const bool is_too_long = static_cast<std::int64_t>(records_.size()) + size > limit.bytes;
      if (result.messages >= limit.count || (result.messages > 0 && is_too_long) ||
          (scanned > 0 && budget.is_spent())) {
        full = true;
        break;
      }
      bool would_block = false;
      const auto record =
          log.read_record(entry.position, static_cast<std::size_t>(entry.size), &would_block);
      if (would_block) {
        if (result.messages > 0) {
          full = true;  // answer with what is there; the next pull starts at the missing one
          break;
        }
        // The following entries are wanted too: bring them along.
        LogPosition end = entry.position + size;
        for (std::size_t k = i + 1; k < *count && k < i + limit.count; ++k) {
          if (entries_[k].blank() ||
              entries_[k].position - entry.position > static_cast<std::int64_t>(kPrefetchBytes))
            break;
          end = entries_[k].position + entries_[k].size;
        }
        result.missing =
            PullResult::Missing{entry.position, static_cast<std::size_t>(end - entry.position)};
        result.next_begin = at;
        return;
      }
      ++at;
      ++scanned;
      if (!record) {
        // Deleted meanwhile or damaged: there is nothing to hand out at this offset.
        if (record.error().code == ErrorCode::kNotFound && result.messages == 0) {
          result.status = PullStatus::kMessageWasRemoving;
        }
        continue;
      }
      if (!filter.matches_properties(record->properties, budget)) {
        budget.spend_on_record(record->bytes.size());
        continue;
      }
      if (result.messages == 0) result.oldest_store_ms = record->store_timestamp_ms;
      storage::append_served(records_, *record);
      ++result.messages;
      result.status = PullStatus::kFound;
    }
    if (full) break;
  }
  result.next_begin = at;
  result.records = records_;
}

}  // namespace gantry::broker
