// SPDX-License-Identifier: Apache-2.0
// The properties of a record that the queues and indexes need, parsed in one pass.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "base/decimal.h"
#include "protocol/properties.h"

namespace gantry::storage {

struct RecordFacts {
  std::string_view tags;
  std::string_view keys;
  std::string_view uniq_key;
  std::int32_t delay_level = 0;
  std::int64_t timer_out_ms = 0;       // TIMER_OUT_MS
  std::int64_t postponed_from_ms = 0;  // its TIMER_OUT_MS before it was postponed
  std::string_view recalled_key;       // TIMER_DEL_UNIQKEY: the key of the recalled timer
  std::string_view lite;               // its lite topic
  std::int64_t lite_offset = -1;       // its offset in that lite topic; -1 if it has none
  bool has_light_queues = false;
  std::string_view digest;  // for deduplication

  static RecordFacts of(std::string_view properties) {
    RecordFacts facts;
    protocol::for_each_property(properties, [&](std::string_view name, std::string_view value) {
      switch (name.size()) {
        case 4:
          if (same_text(name, protocol::property::kTags))
            facts.tags = value;
          else if (same_text(name, protocol::property::kKeys))
            facts.keys = value;
          break;
        case 5:
          if (same_text(name, protocol::property::kDelay))
            facts.delay_level = leading_number(value, facts.delay_level);
          break;
        case 8:
          if (same_text(name, protocol::property::kUniqKey)) facts.uniq_key = value;
          break;
        case 12:
          if (same_text(name, protocol::property::kTimerOutMs)) {
            facts.timer_out_ms = leading_number(value, facts.timer_out_ms);
          } else if (same_text(name, protocol::property::kLiteTopic)) {
            facts.lite = value;
          }
          break;
        case 14:
          if (same_text(name, protocol::property::kDigest)) facts.digest = value;
          break;
        case 17:
          if (same_text(name, protocol::property::kTimerRecalledKey)) facts.recalled_key = value;
          if (same_text(name, protocol::property::kLightQueueLinks)) facts.has_light_queues = true;
          break;
        case 23:
          if (same_text(name, protocol::property::kTimerPostponedMs))
            facts.postponed_from_ms = leading_number(value, facts.postponed_from_ms);
          break;
        case 24:
          if (same_text(name, protocol::property::kLiteOffset))
            facts.lite_offset = leading_number(value, facts.lite_offset);
          break;
        default:
          break;
      }
    });
    return facts;
  }
};

// Calls fn for each word of a KEYS value.
template <class Fn>
void for_each_key(std::string_view keys, Fn&& fn) {
  while (!keys.empty()) {
    const std::size_t space = keys.find(' ');
    const std::string_view word = keys.substr(0, space);
    if (!word.empty()) fn(word);
    if (space == std::string_view::npos) return;
    keys.remove_prefix(space + 1);
  }
}

}  // namespace gantry::storage
