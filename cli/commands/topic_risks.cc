// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/topic_risks.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/decimal.h"
#include "cli/common/group_data.h"
#include "cli/common/text.h"
#include "cli/common/topic_data.h"

namespace gantry::cli {
namespace {

// Messages in the read queues from `first_queue` on.
struct HiddenMessages {
  std::string consequence;
  std::int32_t first_queue = 0;
  std::optional<std::int64_t> stored_before_ms{};
};

std::optional<std::int64_t> reserved_hours(const protocol::TopicConfig& config) {
  const std::string text = topic_attribute(config, "reserve.time", "");
  const auto hours = leading_number<std::int64_t>(text.substr(text.starts_with('+') ? 1 : 0));
  return hours > 0 ? std::optional(hours) : std::nullopt;
}

std::vector<HiddenMessages> hidden_by(const protocol::TopicConfig& before,
                                      const protocol::TopicConfig& after, std::int64_t now_ms) {
  std::vector<HiddenMessages> hidden;
  if ((before.perm & ~after.perm & protocol::kPermRead) != 0) {
    hidden.push_back({"cannot be consumed without the read permission"});
  }
  if (after.read_queue_nums < before.read_queue_nums) {
    hidden.push_back({"in the removed read queues cannot be consumed", after.read_queue_nums});
  }
  if (before.has_lites() && !after.has_lites()) {
    hidden.push_back({"cannot be consumed through their lite topics"});
  }
  constexpr std::int64_t kMsPerHour = 3'600'000;
  const auto old_hours = reserved_hours(before), hours = reserved_hours(after);
  if (old_hours && !hours) {
    hidden.push_back({"get the broker's retention, which may be shorter"});
  } else if (hours && *hours < std::min(old_hours.value_or(INT64_MAX), now_ms / kMsPerHour)) {
    hidden.push_back(
        {"are older than reserve.time and may be deleted", 0, now_ms - *hours * kMsPerHour});
  }
  return hidden;
}

Result<protocol::MessageQueueMap<std::int64_t>> slowest_offsets(client::Broker& broker,
                                                                const std::string& topic) {
  const auto groups = GANTRY_TRY(broker.groups_of_topic(topic));
  protocol::MessageQueueMap<std::int64_t> slowest;
  for (const std::string& group : groups) {
    if (is_system_group(group)) continue;
    const auto stats = GANTRY_TRY(broker.consume_stats(group, topic));
    for (const auto& [queue, offsets] : stats.offset_table) {
      std::int64_t& offset = slowest.try_emplace(queue, offsets.consumer_offset).first->second;
      offset = std::min(offset, offsets.consumer_offset);
    }
  }
  return slowest;
}

Result<std::int64_t> count_unread(client::Broker& broker, const std::string& set,
                                  const protocol::TopicConfig& topic,
                                  const HiddenMessages& hidden) {
  auto slowest = GANTRY_TRY(slowest_offsets(broker, topic.topic_name));
  std::int64_t unread = 0;
  for (std::int32_t id = hidden.first_queue; id < topic.read_queue_nums; ++id) {
    const protocol::MessageQueue queue{topic.topic_name, set, id};
    const auto begin = GANTRY_TRY(broker.min_offset(queue));
    const auto end =
        GANTRY_TRY(hidden.stored_before_ms ? broker.offset_by_time(queue, *hidden.stored_before_ms)
                                           : broker.max_offset(queue));
    unread += std::max<std::int64_t>(0, end - std::max(begin, slowest[queue]));
  }
  return unread;
}

}  // namespace

std::vector<std::string> risks_of_change(Context& context, const BrokerNode& leader,
                                         const protocol::TopicConfig& before,
                                         const protocol::TopicConfig& after) {
  client::Broker broker = context.broker(leader.address);
  std::vector<std::string> risks;
  for (const HiddenMessages& hidden : hidden_by(before, after, context.env.clock.wall_ms())) {
    const auto unread = count_unread(broker, leader.name, before, hidden);
    if (!unread) {
      risks.push_back(fmt::format("On {}, any unread messages {}. Counting them failed: {}",
                                  leader.name, hidden.consequence, unread.error().message));
    } else if (*unread > 0) {
      risks.push_back(fmt::format("On {}, {} unread messages {}.", leader.name,
                                  format_count(*unread), hidden.consequence));
    }
  }
  if (after.write_queue_nums > after.read_queue_nums &&
      (after.write_queue_nums > before.write_queue_nums ||
       after.read_queue_nums < before.read_queue_nums)) {
    risks.push_back(
        fmt::format("On {}, new messages in write queues without a read queue cannot be consumed.",
                    leader.name));
  }
  return risks;
}

}  // namespace gantry::cli
