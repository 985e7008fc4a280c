// SPDX-License-Identifier: Apache-2.0
#include "storage/real_target.h"

#include "base/decimal.h"
#include "protocol/properties.h"

namespace gantry::storage {

namespace property = protocol::property;

namespace {

struct TargetProperties {
  explicit TargetProperties(std::string_view properties) {
    protocol::for_each_property(properties, [this](std::string_view name, std::string_view value) {
      if (name == property::kRealTopic) topic = value;
      if (name == property::kRealQueueId) queue = value;
      if (name == property::kTimerRecalledKey) recalled_key = value;
    });
  }

  std::optional<RealTarget> target() const {
    const RealTarget found{topic, parse_integer<std::int32_t>(queue).value_or(-1)};
    if (topic.empty() || found.queue_id < 0) return std::nullopt;
    return found;
  }

  std::string_view topic, queue, recalled_key;
};

}  // namespace

std::optional<RealTarget> real_target(std::string_view properties) {
  return TargetProperties(properties).target();
}

std::optional<RealTarget> timer_target(std::string_view properties) {
  const TargetProperties found(properties);
  return found.recalled_key.empty() ? found.target() : std::nullopt;
}

void append_real_target(std::string& properties, const RealTarget& target) {
  protocol::append_property(properties, property::kRealTopic, target.topic);
  protocol::append_property(properties, property::kRealQueueId, std::to_string(target.queue_id));
}

}  // namespace gantry::storage
