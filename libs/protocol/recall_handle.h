// SPDX-License-Identifier: Apache-2.0
// The handle that a producer receives for a timer message, and presents to recall it: the URL-safe,
// unpadded Base64 of `v1 <topic> <broker> <time> <unique key>`. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::protocol {

struct RecallHandle {
  std::string topic;
  std::string broker_name;
  std::int64_t deliver_ms = 0;
  std::string unique_key;
  bool operator==(const RecallHandle&) const = default;
};

std::string encode_recall_handle(std::string_view topic, std::string_view broker_name,
                                 std::int64_t deliver_ms, std::string_view unique_key);
// Fails with kInvalidArgument and a reason.
Result<RecallHandle> decode_recall_handle(std::string_view text);

}  // namespace gantry::protocol
