// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/read/queue_reader.h"

#include <algorithm>
#include <utility>

#include "broker/common/memory_budgets.h"
#include "broker/messaging/read/intact_log.h"
#include "logging/log.h"
#include "protocol/lite.h"
#include "protocol/properties.h"
#include "protocol/tags.h"
#include "runtime/process_limits.h"
#include "storage/record_step.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("pull");
// A pull first reads a small batch of consume queue entries. If it needs more, its filter evidently
// skips many entries, so further batches are larger.
constexpr std::size_t kEntriesAtFirst = 64, kEntriesPerRead = 256;
// While one consume queue entry is processed, the record this many entries ahead is loaded into the
// CPU cache. A queue's records lie too far apart for the CPU to prefetch them itself.
constexpr std::size_t kEntriesAhead = 4;
// A pull that has to read from disk also reads ahead, for up to kRequestsAhead pulls in total. It
// finds their records by scanning at most kEntriesToPlan consume queue entries.
constexpr std::size_t kRequestsAhead = 8, kEntriesToPlan = 1024;
constexpr std::size_t kReservedBytesMax = 512 << 10;
// Copying less than this is cheaper than passing the work to another thread.
constexpr std::size_t kUncopiedBytesMin = 4 << 10;

QueueOffset first_local_offset(MessagingContext& context, std::string_view topic,
                               const QueueBounds& queue) {
  const LogPosition begin = local_reads_begin(context.storage);
  if (begin == context.storage.log().begin() || !is_offloaded_topic(topic)) return queue.local_min;
  QueueOffset low = queue.local_min;
  for (QueueOffset high = queue.max; low < high;) {
    const QueueOffset middle = low + (high - low) / 2;
    const auto entry = queue.local->at(middle);
    if (entry && !entry->blank() && entry->position < begin) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace

// The parameters and progress of one pull from a queue.
struct QueueReader::Walk {
  std::string_view topic;
  std::int32_t queue_id = 0;
  const index::ConsumeQueue& queue;
  std::uint32_t max_messages = 0;
  std::int64_t max_bytes = 0;
  const MessageFilter& filter;
  ReadPlan plan;
  PullResult& result;  // result.next_begin is the next offset to read
  ReadLimits limits{};
  std::int64_t scanned = 0;
  bool has_matched = false;
  LogPosition run_end{};
  std::int64_t bytes = 0;     // the size of the records found so far
  bool only_locates = false;  // records go to ranges_; cleared if one cannot be located
};

QueueReader::QueueReader(MessagingContext& context)
    : context_(context), memory_bytes_(runtime::process_limits().memory_bytes), lites_(context) {
  entries_.resize(kEntriesPerRead);
}

bool QueueReader::lagging(LogPosition position) const {
  return context_.storage.log().committed() - position >
         in_memory_bytes(context_.config, memory_bytes_);
}

ReadLimits QueueReader::limits(bool behind, std::uint32_t max_messages,
                               std::int64_t max_bytes) const {
  const config::BrokerConfig& c = context_.config;
  ReadLimits l;
  l.bytes =
      behind ? c.max_transfer_bytes_on_message_in_disk : c.max_transfer_bytes_on_message_in_memory;
  l.count = static_cast<std::uint32_t>(behind ? c.max_transfer_count_on_message_in_disk
                                              : c.max_transfer_count_on_message_in_memory);
  l.bytes = std::min(l.bytes, kResponseRecordBytesMax);
  if (max_bytes > 0) l.bytes = std::min(l.bytes, max_bytes);
  l.count = std::max(1U, std::min(l.count, max_messages));
  return l;
}

PullResult QueueReader::read_light(std::string_view queue, QueueOffset offset, ReadLimits most,
                                   const MessageFilter& filter, FilterBudget& budget) {
  const state::LiteTable& table = context_.storage.state().lites();
  const state::LiteTopic* const stored = table.find_queue(queue);
  // A light message queue can start above offset 0 without its consumers knowing. Treat a lower
  // offset as the queue's start, not as an error.
  if (stored != nullptr && offset.v >= 0) offset = std::max(offset, stored->begin());
  PullResult result = lites_.read(
      queue, offset, most.count, most.bytes,
      [&](const protocol::RecordView& record) { return filter.matches_record(record, budget); });
  if (result.status == PullStatus::kNoMatchedLogicQueue && !result.missing) {
    result.status = PullStatus::kNoMessageInQueue;
  }
  if (offset <= result.max) return result;
  if (context_.storage.leading() && (stored != nullptr || offset > table.first_light_offset())) {
    // The offset is past the end because an older Gantry release deleted this queue and recreated
    // it from offset 0. Rewind the consumer, which would otherwise miss the new messages.
    result.next_begin = result.min;
  } else {
    // The queue was deleted, or this follower lags. The consumer keeps its offset.
    result.status = PullStatus::kOffsetOverflowOne;
    result.next_begin = offset;
  }
  return result;
}

QueueReader::Source QueueReader::resolve(std::string_view topic, std::int32_t queue_id) const {
  const auto named = resolve_queue(context_, topic);
  return {topic, queue_id, named ? named->kind : QueueKind::kTopic,
          context_.storage.queues().width(topic), locate_queue(context_, topic, queue_id)};
}

PullResult QueueReader::read(const Source& source, QueueOffset offset, std::int32_t max_messages,
                             std::int64_t max_bytes, const MessageFilter& filter,
                             FilterBudget& budget, Copying copying) {
  const auto count = static_cast<std::uint32_t>(std::max(1, max_messages));
  if (source.kind == QueueKind::kLiteTopic)
    return lites_.read(source.topic, offset, count, max_bytes);
  if (source.kind == QueueKind::kLightQueue)
    return read_light(source.topic, offset, limits(false, count, max_bytes), filter, budget);
  return read_stored(source, offset, count, max_bytes, filter, budget, copying);
}

PullResult QueueReader::read_stored(const Source& source, QueueOffset offset,
                                    std::uint32_t max_messages, std::int64_t max_bytes,
                                    const MessageFilter& filter, FilterBudget& budget,
                                    Copying copying) {
  const std::string_view topic = source.topic;
  const std::int32_t queue_id = source.queue_id;
  PullResult result;
  const auto queue = bounds_of(source);
  if (queue) {
    result.min = queue->min;
    result.max = queue->max;
  }
  // This follower has not replicated up to the consumer's offset yet. Report "no new messages"
  // instead of rewinding the consumer.
  if (!context_.storage.leading() && offset > result.max) {
    result.status = PullStatus::kOffsetOverflowOne;
    result.next_begin = offset;
    return result;
  }
  // Light message queues can remain after enableLmq is turned off. They have messages but no
  // consume queue (`local`). Treat them as missing.
  if (!queue || (queue->local == nullptr && queue->local_min < queue->max)) {
    // If the topic is configured with this queue, report the queue as empty rather than unknown.
    const auto* config = context_.storage.proposals().find_topic(topic);
    result.status = config != nullptr && queue_id < config->read_queue_nums
                        ? PullStatus::kNoMessageInQueue
                        : PullStatus::kNoMatchedLogicQueue;
    return result;
  }
  if (queue->max.v == 0) {
    result.status = PullStatus::kNoMessageInQueue;
  } else if (offset < queue->min) {
    result.status = PullStatus::kOffsetTooSmall;
    result.next_begin = queue->min;
  } else if (offset == queue->max) {
    result.status = PullStatus::kOffsetOverflowOne;
    result.next_begin = offset;
  } else if (offset > queue->max) {
    result.status = PullStatus::kOffsetOverflowBadly;
    result.next_begin = queue->max;
  } else if (const QueueOffset local = first_local_offset(context_, topic, *queue);
             offset < local) {
    result.next_begin = offset;
    gather_offloaded(topic, queue_id, local, limits(false, max_messages, max_bytes), filter, budget,
                     result);
  } else {
    result.next_begin = offset;
    Walk walk{.topic = topic,
              .queue_id = queue_id,
              .queue = *queue->local,
              .max_messages = max_messages,
              .max_bytes = max_bytes,
              .filter = filter,
              .plan = ReadPlan(filter, source.width),
              .result = result};
    const bool reads_each = copying == Copying::kOneByOne || filter.needs_properties();
    if (reads_each || !gather_ranges(walk, budget, copying)) gather(walk, budget);
  }
  return result;
}

void QueueReader::gather_offloaded(std::string_view topic, std::int32_t queue_id, QueueOffset end,
                                   ReadLimits most, const MessageFilter& filter,
                                   FilterBudget& budget, PullResult& result) {
  constexpr std::size_t kLookNs = 5000;
  records_.clear();
  result.status = PullStatus::kNoMatchedMessage;
  result.lagging = result.is_offloaded = true;
  for (bool is_full = false; !is_full && result.next_begin < end;) {
    const auto next =
        context_.offloaded.next(topic, queue_id, result.next_begin, filter.tag_bits());
    if (!next) {
      if (result.messages == 0) result.missing = next.error();
      break;
    }
    result.next_begin = std::min(next->offset, end);
    result.offloaded_block_bytes = next->piece.record_bytes;
    budget.spend_ns(kLookNs);
    tier::StoredRecord stored = next->record;
    // Finishing a block of offloaded records triggers a prefetch of the next blocks. Skipping
    // records (stored.block is null), for example by tag, must trigger it too.
    if (!stored.block) result.has_finished_block = true;
    is_full = !stored.block && budget.is_spent();
    for (; stored.block && !is_full && stored.index < stored.block->entries.size();
         ++stored.index) {
      const QueueOffset offset = stored.entry().place.offset;
      const auto record = protocol::decode_record(stored.bytes());
      if (offset >= end) result.next_begin = end;
      is_full = offset >= end ||
                (result.messages > 0 && std::ssize(records_) + record->total_size > most.bytes);
      if (is_full) break;
      if (filter.matches_record(*record, budget)) {
        ++result.messages;
        storage::append_served(records_, *record);
        result.status = PullStatus::kFound;
      } else {
        budget.spend_on_record(record->total_size);
      }
      result.next_begin = offset + 1;
      is_full = result.messages == most.count || budget.is_spent();
    }
    if (stored.block && stored.index == stored.block->entries.size()) {
      context_.offloaded.cache().release(next->piece);
      result.has_finished_block = true;
    }
  }
  result.records = records_;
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
  // The next response probably has a similar size.
  records_.reserve(std::min(size + size / 8, kReservedBytesMax));
}

bool copy_served(const replog::RecordRanges& ranges, std::string& out) {
  using enum replog::RecordRanges::Copied;
  const std::size_t begin = out.size();
  const auto copied = ranges.copy(out);
  if (copied != kNotPlain) return copied == kPlain;
  const std::string stored = out.substr(begin);
  for (out.resize(begin); out.size() - begin < stored.size();) {
    storage::append_served(
        out, protocol::decode_record(std::string_view(stored).substr(out.size() - begin)).value());
  }
  return true;
}

bool QueueReader::gather_ranges(Walk walk, FilterBudget& budget, Copying copying) {
  PullResult& result = walk.result;
  const FilterBudget budget_before = budget;
  const QueueOffset begin = result.next_begin;
  walk.only_locates = true;
  ranges_.reset(std::min<std::size_t>(walk.max_messages, kEntriesAtFirst));
  gather(walk, budget);
  result.is_uncopied =
      walk.only_locates && copying == Copying::kByCaller && ranges_.bytes() >= kUncopiedBytesMin;
  if (result.is_uncopied) return true;
  const bool is_copied = walk.only_locates && copy_served(ranges_, records_);
  ranges_.reset(0);
  result.records = records_;
  if (is_copied) return true;
  result = {.next_begin = begin, .min = result.min, .max = result.max};
  budget = budget_before;
  return false;
}

void QueueReader::gather(Walk& walk, FilterBudget& budget) {
  PullResult& result = walk.result;
  records_.clear();
  result.status = PullStatus::kNoMatchedMessage;
  walk.limits = limits(false, walk.max_messages, walk.max_bytes);
  const std::int64_t scan_max = std::max<std::int64_t>(
      context_.config.max_filter_message_size / index::ConsumeQueue::kEntryBytes,
      walk.limits.count);
  while (walk.scanned < scan_max && result.messages < walk.limits.count) {
    const std::size_t want = std::min(walk.scanned == 0 ? kEntriesAtFirst : kEntriesPerRead,
                                      static_cast<std::size_t>(scan_max - walk.scanned));
    const auto count = walk.queue.try_read(result.next_begin, {entries_.data(), want});
    if (count) {
      if (*count > 0 && gather_from({entries_.data(), *count}, walk, budget) &&
          result.next_begin < walk.queue.max()) {
        continue;
      }
    } else if (count.error().code != ErrorCode::kBusy) {
      static RateLimit rate(10000);
      kLog.error(rate, "reading a consume queue failed: {}", count.error().message);
      if (result.messages == 0) result.status = PullStatus::kOffsetFoundNull;
    } else if (result.messages == 0) {
      result.missing = MissingEntries{std::string(walk.topic), walk.queue_id,
                                      walk.queue.prefetch(result.next_begin)};
    }
    break;
  }
  result.records = records_;
}

bool QueueReader::gather_from(ReadPlan::Entries entries, Walk& walk, FilterBudget& budget) {
  PullResult& result = walk.result;
  for (; !entries.empty(); entries = entries.subspan(1), ++result.next_begin, ++walk.scanned) {
    if (!walk.only_locates && entries.size() > kEntriesAhead &&
        walk.plan.wants(entries[kEntriesAhead])) {
      const index::QueueEntry& soon = entries[kEntriesAhead];
      context_.storage.log().prefetch(soon.position, static_cast<std::size_t>(soon.size));
    }
    const index::QueueEntry& entry = entries.front();
    if (!walk.plan.wants(entry)) {
      budget.spend_on_look();
      continue;
    }
    if (!std::exchange(walk.has_matched, true)) {
      result.lagging = lagging(entry.position);
      walk.limits = limits(result.lagging, walk.max_messages, walk.max_bytes);
    }
    const bool is_too_long = walk.bytes + entry.size > walk.limits.bytes;
    if (result.messages >= walk.limits.count || (result.messages > 0 && is_too_long) ||
        (walk.scanned > 0 && budget.is_spent())) {
      return false;
    }
    if (walk.only_locates) {
      walk.only_locates =
          context_.storage.log().locate({entry.position, static_cast<std::size_t>(entry.size)},
                                        is_in_run(entries, walk), ranges_);
      if (!walk.only_locates) return false;
      walk.bytes += entry.size;
      result.status = PullStatus::kFound;
      ++result.messages;
      continue;
    }
    bool would_block = false;
    const auto record = record_of(entries, walk, &would_block);
    if (would_block) {
      // Fetch the record only if the response is still empty. Otherwise return the messages found
      // so far; the next request starts at this entry.
      if (result.messages == 0) result.missing = to_fetch(entries, walk);
      return false;
    }
    if (!record) {
      // The record is deleted or corrupt, so its offset is skipped.
      if (record.error().code == ErrorCode::kNotFound && result.messages == 0) {
        result.status = PullStatus::kMessageWasRemoving;
      }
    } else if (walk.filter.needs_properties() && !walk.filter.matches_record(*record, budget)) {
      budget.spend_on_record(record->bytes.size());
    } else {
      storage::append_served(records_, *record);
      walk.bytes = std::ssize(records_);
      ++result.messages;
      result.status = PullStatus::kFound;
    }
  }
  return true;
}

bool QueueReader::is_in_run(ReadPlan::Entries entries, Walk& walk) const {
  const index::QueueEntry& entry = entries.front();
  if (entry.position < walk.run_end && entry.position + entry.size <= walk.run_end) return true;
  if (context_.storage.log().in_memory(entry.position)) return false;
  const auto end = walk.plan.run_end(entries, {.bytes = walk.limits.bytes - walk.bytes,
                                               .count = walk.limits.count - walk.result.messages});
  if (end) walk.run_end = *end;
  return end.has_value();
}

Result<protocol::RecordView> QueueReader::record_of(ReadPlan::Entries entries, Walk& walk,
                                                    bool* would_block) {
  const replog::Log& log = context_.storage.log();
  const replog::Run record{entries.front().position,
                           static_cast<std::size_t>(entries.front().size)};
  if (log.in_memory(record.position) || !is_in_run(entries, walk))
    return log.read_record(record.position, record.size, would_block);
  return log.read_in_run(record, walk.run_end, would_block);
}

Missing QueueReader::to_fetch(ReadPlan::Entries entries, const Walk& walk) const {
  std::vector<index::QueueEntry> more(kEntriesToPlan);
  more.resize(walk.queue.try_read(walk.result.next_begin, more).value_or(0));
  if (more.size() > entries.size()) entries = more;
  return walk.plan.to_fetch(entries, walk.limits, kRequestsAhead * walk.max_messages);
}

}  // namespace gantry::broker
