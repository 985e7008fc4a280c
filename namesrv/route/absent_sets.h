// SPDX-License-Identifier: Apache-2.0
// Remembers the broker sets whose last member has left. Routes omit such a set, so without this
// record a diagnosis would look complete. Pure logic, like the route table that owns it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/route_data.h"

namespace gantry::namesrv {

class AbsentSets {
 public:
  static constexpr std::int64_t kKeptMs = 86'400'000;
  static constexpr std::size_t kSetsMax = 256, kNameBytesMax = 255;

  // False for the topics that every broker creates itself, and for retries and dead letters. A set
  // with no other readable topic has been emptied, and is not missed.
  static bool is_application_topic(std::string_view topic, const protocol::BrokerData& set) {
    constexpr std::array<std::string_view, 7> kNames{"TBW102",
                                                     "SELF_TEST_TOPIC",
                                                     "BenchmarkTest",
                                                     "OFFSET_MOVED_EVENT",
                                                     "SCHEDULE_TOPIC_XXXX",
                                                     "CHECKPOINT_TOPIC",
                                                     "TRANS_CHECK_MAX_TIME_TOPIC"};
    constexpr std::array<std::string_view, 4> kPrefixes{"%RETRY%", "%DLQ%", "rmq_sys_", "RMQ_SYS_"};
    return std::ranges::find(kNames, topic) == kNames.end() &&
           std::ranges::none_of(kPrefixes,
                                [&](auto prefix) { return topic.starts_with(prefix); }) &&
           topic != set.broker_name && topic != set.cluster &&
           topic != set.cluster + "_REPLY_TOPIC";
  }

  // `address` is that of the member that left last.
  void add(const std::string& name, std::string_view address) {
    if (sets_.size() < kSetsMax && std::max(name.size(), address.size()) <= kNameBytesMax &&
        !name.contains('\n'))
      sets_[name] = {std::string(address), std::nullopt};
  }
  // The set has returned, or its member now has another name.
  void note_registration(std::string_view name, std::string_view address) {
    std::erase_if(
        sets_, [&](const auto& set) { return set.first == name || set.second.address == address; });
  }
  void expire(std::int64_t now_ms) {
    for (auto& [name, set] : sets_) set.since_ms = set.since_ms.value_or(now_ms);
    std::erase_if(sets_, [&](const auto& set) { return set.second.since_ms < now_ms - kKeptMs; });
  }
  // In the format of protocol::kAbsentSetsField.
  std::string text() const {
    std::string lines;
    for (const auto& [name, set] : sets_) lines += name + '\n';
    return lines;
  }

 private:
  struct Set {
    std::string address;
    std::optional<std::int64_t> since_ms;  // set by the next expire()
  };
  std::map<std::string, Set> sets_;
};

}  // namespace gantry::namesrv
