// SPDX-License-Identifier: Apache-2.0
// Rows of the message history, as one message of the history topic stores them
// (docs/internals/formats/history.md). Pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"

namespace gantry::broker {

// The numbers are stored. The comments give the meaning of HistoryRow::value.
enum class HistoryKind : std::uint8_t {
  kDelivered,  // the number of earlier POP deliveries
  kSkipped,
  kAcknowledged,
  kPostponed,  // the new invisible time in ms
  kCommitted,
  kReset,    // the new offset
  kDropped,  // rows of this many preceding ms are missing
  kRestarted,
  kLeaderChanged,
};

// What many rows have in common. It is empty for rows that mark gaps.
struct HistorySource {
  std::string group, topic;
  std::int32_t queue_id = 0;
  std::string client;  // "ip:port", then a space and the client id if that is known

  auto operator<=>(const HistorySource&) const = default;
};

struct HistoryRow {
  std::int64_t time_ms = 0;
  HistoryKind kind = HistoryKind::kDelivered;
  QueueOffset from, to;  // the row covers [from, to)
  std::int64_t value = 0;
  // The end of the committed log at that time. A recreated topic reuses offsets, so a row covers
  // only records below this position.
  LogPosition log_end;
  std::uint32_t source = 0;  // an index into HistoryBatch::sources

  bool is_gap() const { return kind >= HistoryKind::kDropped; }
  auto operator<=>(const HistoryRow&) const = default;
};

struct HistoryBatch {
  // With at most two keys per row, this keeps the keys within the limit on properties.
  static constexpr std::size_t kRowsMax = 512;
  static constexpr std::string_view kGapKey = "gap";

  std::vector<HistorySource> sources;
  std::vector<HistoryRow> rows;

  bool operator==(const HistoryBatch&) const = default;
  std::string encode() const;
  static Result<HistoryBatch> decode(std::string_view bytes);
  // The value of the KEYS property.
  std::string keys() const;
  // Every batch with a row that covers this offset has one of these keys.
  static std::array<std::string, 4> keys_of(std::string_view topic, std::int32_t queue_id,
                                            QueueOffset offset);
};

}  // namespace gantry::broker
