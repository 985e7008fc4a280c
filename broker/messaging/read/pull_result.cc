// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/read/pull_result.h"

namespace gantry::broker {

std::string_view pull_status_name(PullStatus status) {
  switch (status) {
    case PullStatus::kFound:
      return "FOUND";
    case PullStatus::kNoMatchedMessage:
      return "NO_MATCHED_MESSAGE";
    case PullStatus::kMessageWasRemoving:
      return "MESSAGE_WAS_REMOVING";
    case PullStatus::kNoMatchedLogicQueue:
      return "NO_MATCHED_LOGIC_QUEUE";
    case PullStatus::kNoMessageInQueue:
      return "NO_MESSAGE_IN_QUEUE";
    case PullStatus::kOffsetTooSmall:
      return "OFFSET_TOO_SMALL";
    case PullStatus::kOffsetOverflowOne:
      return "OFFSET_OVERFLOW_ONE";
    case PullStatus::kOffsetOverflowBadly:
      return "OFFSET_OVERFLOW_BADLY";
    case PullStatus::kOffsetFoundNull:
      return "OFFSET_FOUND_NULL";
    case PullStatus::kOffsetReset:
      return "OFFSET_RESET";
  }
  return "UNKNOWN";
}

}  // namespace gantry::broker
