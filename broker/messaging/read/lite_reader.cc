// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/read/lite_reader.h"

#include <optional>

#include "base/rare_branch.h"
#include "broker/messaging/queue/stored_record.h"
#include "broker/messaging/read/intact_log.h"
#include "protocol/light_queue.h"
#include "storage/record_step.h"
#include "tier/light_queue_search.h"

namespace gantry::broker {
namespace {

constexpr LogPosition kNoRecord = state::LiteMessage::kNoPrevious;

// `sources` are the topics that feed a light message queue. Returns the lowest log position that
// any of them still retains.
LogPosition sources_retained_from(const state::StateMachine& state, state::SourceTopics sources) {
  if (!sources.is_known()) return state.retained_from();
  LogPosition from(INT64_MAX);
  for (const protocol::TopicConfig* const topic : state.topics().all()) {
    if (sources.contains(state::SourceTopics::hash(topic->topic_name))) {
      from = std::min(from, state.topics().retained_from(topic->topic_name));
    }
  }
  return from;
}

}  // namespace

std::optional<LogPosition> previous_in(std::string_view queue, const protocol::RecordView& record) {
  if (protocol::has_light_prefix(queue)) {
    const auto entry = protocol::light_queue_entry(record.properties, queue);
    return entry ? std::optional(entry->previous) : std::nullopt;
  }
  const auto step = storage::step_in(record.prepared_transaction_offset);
  const auto* const link = std::get_if<storage::LiteLink>(&step);
  return link != nullptr ? std::optional(link->previous) : std::nullopt;
}

PullResult LiteReader::read(std::string_view queue, QueueOffset offset, std::uint32_t max_messages,
                            std::int64_t max_bytes, const Wanted& is_wanted) {
  PullResult result;
  const state::LiteTopic* const lite = context_.storage.state().lites().find_queue(queue);
  if (lite == nullptr) return result;
  result.min = lite->begin();
  result.max = lite->end();
  if (offset >= lite->end()) {
    result.status =
        offset == lite->end() ? PullStatus::kOffsetOverflowOne : PullStatus::kOffsetOverflowBadly;
    result.next_begin = lite->end();
    return result;
  }
  if (offset < lite->begin()) {
    result.status = PullStatus::kOffsetTooSmall;
    result.next_begin = lite->begin();
    return result;
  }
  // After a follower installs a snapshot, its state can list messages that its log has yet to
  // receive. Report "no new messages"; otherwise the consumer would skip them as deleted.
  if (!context_.storage.leading() && lite->last() >= context_.storage.log().committed()) {
    result.status = PullStatus::kOffsetOverflowOne;
    result.next_begin = offset;
    return result;
  }
  if (find_way(queue, *lite, offset, result)) gather(max_messages, max_bytes, is_wanted, result);
  return result;
}

Result<protocol::RecordView> LiteReader::find_record(LogPosition position, PullResult& result) {
  const replog::Log& log = context_.storage.log();
  if (position >= local_reads_begin(context_.storage)) {
    std::optional<replog::Log::Missing> missing;
    auto record = log.find_record(position, &missing);
    if (missing) result.missing = *missing;
    return record;
  }
  const auto found = context_.offloaded.record_at(position);
  if (!found) result.missing = found.error();
  offloaded_ = found.value_or(tier::StoredRecord());
  if (!offloaded_.block) return make_error(ErrorCode::kNotFound, "it is not in memory, or gone");
  return protocol::decode_record(offloaded_.bytes());
}

LiteReader::Place LiteReader::search_back(std::string_view queue, const state::LiteTopic& lite,
                                          Place erased, PullResult& result) {
  LogPosition from = sources_retained_from(context_.storage.state(), lite.sources());
  const auto later = std::ranges::lower_bound(lite.places(), erased.offset, {}, &Place::offset);
  if (later != lite.places().begin()) from = std::max(from, std::prev(later)->position);
  const auto search =
      searches_.try_emplace({erased.position, std::string(queue)}, erased.position).first;
  const auto found =
      tier::find_light_message(context_.offloaded, queue, erased.offset - 1, from, search->second);
  if (found) {
    searches_.erase(search);
  } else {
    result.missing = found.error();
  }
  return found.value_or(std::nullopt).value_or(Place{erased.offset - 1, kNoRecord});
}

LiteReader::Place LiteReader::step_back(std::string_view queue, const state::LiteTopic& lite,
                                        Place from, PullResult& result) {
  const bool is_offloaded = from.position < local_reads_begin(context_.storage);
  if (is_offloaded) {
    const auto known = links_.find({from.position, std::string(queue)});
    if (known != links_.end()) return known->second;
  }
  const auto record = find_record(from.position, result);
  Place before{from.offset - 1, kNoRecord};
  if (record) {
    before.position = previous_in(queue, *record).value_or(kNoRecord);
  } else if (is_offloaded && !result.missing && protocol::has_light_prefix(queue)) {
    note_rare<"a link of a light message queue was erased">();
    before = search_back(queue, lite, from, result);
  }
  if (is_offloaded && !result.missing) links_[{from.position, std::string(queue)}] = before;
  return before;
}

// Follows the records' links back to `offset`, and stores their log positions in way_, newest
// first. Sets result.next_begin to the first readable offset. Returns false if a record has to be
// fetched first (result.missing).
bool LiteReader::find_way(std::string_view queue, const state::LiteTopic& lite, QueueOffset offset,
                          PullResult& result) {
  constexpr std::size_t kLinksMax = 8192;
  const LogPosition local = context_.storage.log().begin();
  const state::StateMachine& state = context_.storage.state();
  const LogPosition begin =
      state.tier().is_enabled() ? std::min(local, state.retained_from()) : local;
  if (links_.size() > kLinksMax) links_.clear();
  if (searches_.size() > kLinksMax) searches_.clear();
  way_.clear();
  const Place newest = lite.place_behind(offset);
  for (Place at = newest; at.position >= begin && at.offset >= offset;) {
    // Keep one element per offset: an erased message gets kNoRecord.
    way_.resize(static_cast<std::size_t>(newest.offset - at.offset), kNoRecord);
    way_.push_back(at.position);
    if (at.offset == offset) break;
    at = step_back(queue, lite, at, result);
    if (result.missing) {
      result.next_begin = offset;
      return false;
    }
  }
  result.status = PullStatus::kMessageWasRemoving;
  result.next_begin = newest.offset + 1 - std::ssize(way_);
  return true;
}

void LiteReader::gather(std::uint32_t max_messages, std::int64_t max_bytes, const Wanted& is_wanted,
                        PullResult& result) {
  records_.clear();
  for (; !way_.empty() && result.messages < max_messages; way_.pop_back()) {
    const auto record = find_record(way_.back(), result);
    if (result.missing) {
      if (result.messages == 0) return;
      result.missing.reset();  // return what was read; the next read fetches the missing record
      break;
    }
    ++result.next_begin;
    if (!record || is_expired(context_, *record) || is_of_deleted_topic(context_, *record))
      continue;
    if (is_wanted && !is_wanted(*record)) {
      if (result.messages == 0) result.status = PullStatus::kNoMatchedMessage;
      continue;
    }
    const auto size = static_cast<std::int64_t>(record->bytes.size());
    if (result.messages > 0 && static_cast<std::int64_t>(records_.size()) + size > max_bytes) {
      --result.next_begin.v;
      break;
    }
    storage::append_served(records_, *record);
    ++result.messages;
    result.status = PullStatus::kFound;
  }
  result.records = records_;
}

}  // namespace gantry::broker
