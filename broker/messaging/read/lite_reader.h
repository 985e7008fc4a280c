// SPDX-License-Identifier: Apache-2.0
// Reads a lite topic or light message queue, which is a linked list of log records. The reader
// follows the links back from a known position to the requested offset. Log shard only; never waits
// for the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/messaging/context.h"
#include "broker/messaging/read/pull_result.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {

// Each record of a lite topic or light message queue holds the position of the previous one.
// Returns that position for `queue`, or nullopt if `record` holds none.
std::optional<LogPosition> previous_in(std::string_view queue, const protocol::RecordView& record);

class LiteReader {
 public:
  explicit LiteReader(MessagingContext& context) : context_(context) {}

  // A message filter. An empty function accepts every message.
  using Wanted = std::function<bool(const protocol::RecordView&)>;
  // `queue` is the name of a light message queue, or the protocol::lite_queue() name of a lite
  // topic. The result may hold fewer messages than are available.
  PullResult read(std::string_view queue, QueueOffset offset, std::uint32_t max_messages,
                  std::int64_t max_bytes, const Wanted& is_wanted = {});

 private:
  using Place = state::LiteTopic::Place;

  // Returns the offset and position of the message before `from`; the position is kNoPrevious if
  // there is none. Sets result.missing if data must first be fetched from the disk or the bucket.
  Place step_back(std::string_view queue, const state::LiteTopic& lite, Place from,
                  PullResult& result);
  Place search_back(std::string_view queue, const state::LiteTopic& lite, Place erased,
                    PullResult& result);
  bool find_way(std::string_view queue, const state::LiteTopic& lite, QueueOffset offset,
                PullResult& result);
  void gather(std::uint32_t max_messages, std::int64_t max_bytes, const Wanted& is_wanted,
              PullResult& result);

  // The returned view is valid until the next call. Sets result.missing if the record is not in
  // memory.
  Result<protocol::RecordView> find_record(LogPosition position, PullResult& result);

  MessagingContext& context_;
  // Keeps alive the offloaded record that find_record() returned last.
  tier::StoredRecord offloaded_;
  // Each record of a lite topic stores the position of that topic's previous record. This caches
  // those links for offloaded records, to avoid another download. The key is (record position,
  // queue).
  std::map<std::pair<LogPosition, std::string>, Place> links_;
  // Erasing a record from the bucket breaks the linked list, so the previous message must be
  // searched for. Maps (erased record's position, queue) to where that search resumes.
  std::map<std::pair<LogPosition, std::string>, LogPosition> searches_;
  std::string records_;
  std::vector<LogPosition> way_;  // the records to read, newest first
};

}  // namespace gantry::broker
