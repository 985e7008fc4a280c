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
#include "tier/history.h"

namespace gantry::broker {

// The position of the message before `record` in `queue`; nullopt: the record does not say.
std::optional<LogPosition> previous_in(std::string_view queue, const protocol::RecordView& record);

class LiteReader {
 public:
  explicit LiteReader(MessagingContext& context) : context_(context) {}

  using Wanted = std::function<bool(const protocol::RecordView&)>;  // empty: every message
  // `queue`: see state::LiteTable::find_queue(). May return fewer messages than there are.
  PullResult read(std::string_view queue, QueueOffset offset, std::uint32_t max_messages,
                  std::int64_t max_bytes, const Wanted& is_wanted = {});

 private:
  using Place = state::LiteTopic::Place;

  // The message before `from`; its position is kNoPrevious if none. May set result.missing.
  Place step_back(std::string_view queue, const state::LiteTopic& lite, Place from,
                  PullResult& result);
  Place search_back(std::string_view queue, const state::LiteTopic& lite, Place erased,
                    PullResult& result);
  bool find_way(std::string_view queue, const state::LiteTopic& lite, QueueOffset offset,
                PullResult& result);
  void gather(std::uint32_t max_messages, std::int64_t max_bytes, const Wanted& is_wanted,
              PullResult& result);

  // Valid until the next call. Sets result.missing if it is not in memory.
  Result<protocol::RecordView> find_record(LogPosition position, PullResult& result);

  MessagingContext& context_;
  tier::StoredRecord offloaded_;  // the last one that was found
  // Caches the links of offloaded records, because the block cache may not hold a whole chain.
  std::map<std::pair<LogPosition, std::string>, Place> links_;
  std::map<std::pair<LogPosition, std::string>, LogPosition>
      searches_;  // how far back each has got
  std::string records_;
  std::vector<LogPosition> way_;  // the records to read, newest first
};

}  // namespace gantry::broker
