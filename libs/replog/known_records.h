// SPDX-License-Identifier: Apache-2.0
// Caches the encoder's or verifier's results for records that are not applied yet, so that the log
// need not decode them again. Log shard only.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/types.h"
#include "protocol/record.h"

namespace gantry::replog {

// A message is plain if applying it only adds it to its consume queue and to the key index. These
// facts are sufficient for that, and do not depend on the message's place in the log.
struct MessageFacts {
  std::uint32_t record_bytes = 0;
  std::int32_t tags_code = 0;
  std::uint16_t topic_bytes = 0;
  std::uint16_t properties_bytes = 0;  // includes the checksum property
  std::uint32_t keys = 0;              // the number of key_hashes in use
  std::array<std::uint32_t, 4> key_hashes{};
  bool operator==(const MessageFacts&) const = default;
};
// Returns nullopt if the record is not a plain message. It must be a pure function.
using FindFacts = std::optional<MessageFacts> (*)(const protocol::RecordView&);

struct PlainMessage {
  protocol::RecordStamp stamp;
  MessageFacts facts;
  const char* record = nullptr;  // points into the tail cache

  LogPosition end() const { return stamp.position + facts.record_bytes; }
  std::string_view properties() const {
    return {record + facts.record_bytes - facts.properties_bytes, facts.properties_bytes};
  }
  std::string_view topic() const {
    return {properties().data() - sizeof facts.properties_bytes - facts.topic_bytes,
            facts.topic_bytes};
  }
};

// Records must be added in log order. To bound the memory, add() ignores a record when very many
// are waiting. The log then decodes that record.
class KnownRecords {
 public:
  void add(const PlainMessage& message) {
    if (plain_.size() < kPlainMax) plain_.push_back(message);
  }
  void add(const protocol::RecordView& record) {
    if (views_.size() < kViewsMax) views_.push_back(record);
  }

  // Removes the adjacent plain messages that begin at `from` and end at or before `to`, and returns
  // them. The result is valid until the next call of any method.
  std::span<const PlainMessage> take_plain(LogPosition from, LogPosition to);
  std::optional<protocol::RecordView> take_view(LogPosition position);
  // Forgets the records from `position` on.
  void truncate(LogPosition position);

 private:
  static constexpr std::size_t kPlainMax = 32768, kViewsMax = 8192;

  std::vector<PlainMessage> plain_;
  std::size_t taken_ = 0;  // the number of leading entries of plain_ that were consumed
  std::deque<protocol::RecordView> views_;
};

}  // namespace gantry::replog
