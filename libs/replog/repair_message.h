// SPDX-License-Identifier: Apache-2.0
// The message that members exchange to repair a corrupt log
// (docs/internals/protocol/peer.md#repairs).
#pragma once

#include <cstdint>

#include "base/types.h"

namespace gantry::replog {

struct RepairMessage {
  // The values are part of the wire format.
  enum class Kind : std::uint8_t {
    kRequest = 1,  // asks for the records that start in the range
    kRecords = 2,  // the body has the range's records, with a blank cut to 8 bytes
    kNoCopy = 3,   // no valid record starts in the range
    kTrimmed = 4,  // the sender's log begins after the range
  };
  Kind kind = Kind::kRequest;
  LogPosition from, to;  // committed, and within one log file
  bool operator==(const RepairMessage&) const = default;
};

}  // namespace gantry::replog
