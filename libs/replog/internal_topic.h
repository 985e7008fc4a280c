// SPDX-License-Identifier: Apache-2.0
// The internal topic holds the records that are not messages: term starts, state commands and
// memberships. Such records are V1 with sysFlag 0xC, so that Apache RocketMQ builds neither queue
// nor index from them. They have queue offset 0 and no properties but the checksum. The record's
// flag gives the kind.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "protocol/record.h"
#include "raft/epoch_table.h"
#include "replog/flush_mode.h"

namespace gantry::replog {

inline constexpr std::string_view kLogTopic = "rmq_sys_GANTRY_LOG";

enum class InternalRecord : std::int32_t {
  kTermStart = 1,
  kCommand = 2,
  kMembership = 3,
  kOriginal = 4,  // its body is an earlier record that is still in the deduplication window
};

// The body of a term-start record, encoded as key=value lines.
struct TermStart {
  Term term;
  std::string leader_uuid;
  FlushMode flush_mode = FlushMode::kAsync;
  // Where the term begins: at the record, or at the preceding blank if the record starts a new
  // file. -1 in records that predate this field; their term begins at the record.
  LogPosition start{-1};
  LogPosition apache_from{-1};  // if >= 0, Apache RocketMQ wrote [apache_from, this record)

  std::string encode() const;
  static Result<TermStart> decode(std::string_view body);
};

// Returns the kind of an internal record, or nullopt for a message.
std::optional<InternalRecord> internal_kind(const protocol::RecordView& record);
// Returns a term-start record's epochs: that of the preceding Apache range, if any, and its own.
std::vector<raft::Epoch> epochs_of(const TermStart& start, LogPosition record_position);

}  // namespace gantry::replog
