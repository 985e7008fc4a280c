// SPDX-License-Identifier: Apache-2.0
// The configuration of a running broker.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/ascii.h"
#include "client/broker.h"
#include "config/source.h"

namespace gantry::cli {

struct BrokerSettings {
  static Result<BrokerSettings> read(client::Broker broker) {
    const auto text = GANTRY_TRY(broker.configuration());
    auto parsed = GANTRY_TRY(config::parse_properties(text));
    return BrokerSettings{std::move(parsed)};
  }

  // Empty if the broker has no such key.
  std::string value(std::string_view key) const {
    for (const config::Entry& entry : entries) {
      if (entry.key == key) return entry.value;
    }
    return {};
  }
  bool has(std::string_view key) const {
    return std::ranges::find(entries, key, &config::Entry::key) != entries.end();
  }
  bool is_gantry() const { return has("raftListenPort"); }
  // RocketMQ reports its settings for access control as the file spells them, such as TRUE.
  bool is_on(std::string_view key) const { return is_true(value(key)); }

  std::vector<config::Entry> entries;
};

}  // namespace gantry::cli
