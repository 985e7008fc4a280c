// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lite/lite_reader.h"

#include <optional>

#include "protocol/light_queue.h"
#include "storage/record_step.h"

namespace gantry::broker {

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
  if (find_way(queue, *lite, offset, result)) gather(max_messages, max_bytes, is_wanted, result);
  return result;
}

// Sets next_begin to the first message that can be read. False: something has to be fetched first.
bool LiteReader::find_way(std::string_view queue, const state::LiteTopic& lite, QueueOffset offset,
                          PullResult& result) {
  replog::Log& log = context_.storage.log();
  way_.clear();
  auto [at, position] = lite.place_behind(offset);
  while (position >= log.begin()) {
    way_.push_back(position);
    if (at == offset) break;
    std::optional<replog::Log::Missing> missing;
    const auto record = log.find_record(position, &missing);
    if (missing) {
      result.missing = *missing;
      result.next_begin = offset;
      return false;
    }
    const auto previous = record ? previous_in(queue, *record) : std::nullopt;
    if (!previous) break;  // it is damaged: what lies before it cannot be found
    position = *previous;
    --at.v;
  }
  result.status = PullStatus::kMessageWasRemoving;
  result.next_begin = way_.empty() || position < log.begin() ? at + 1 : at;
  return true;
}

void LiteReader::gather(std::uint32_t max_messages, std::int64_t max_bytes, const Wanted& is_wanted,
                        PullResult& result) {
  replog::Log& log = context_.storage.log();
  records_.clear();
  for (; !way_.empty() && result.messages < max_messages; way_.pop_back()) {
    std::optional<replog::Log::Missing> missing;
    const auto record = log.find_record(way_.back(), &missing);
    if (missing) {
      if (result.messages > 0) break;  // the next read begins with it
      result.missing = *missing;
      return;
    }
    ++result.next_begin;
    if (!record) continue;
    if (is_wanted && !is_wanted(*record)) {
      if (result.messages == 0) result.status = PullStatus::kNoMatchedMessage;
      continue;
    }
    const auto size = static_cast<std::int64_t>(record->bytes.size());
    if (result.messages > 0 && static_cast<std::int64_t>(records_.size()) + size > max_bytes) {
      --result.next_begin.v;
      break;
    }
    if (result.messages == 0) result.oldest_store_ms = record->store_timestamp_ms;
    storage::append_served(records_, *record);
    ++result.messages;
    result.status = PullStatus::kFound;
  }
  result.records = records_;
}

}  // namespace gantry::broker
