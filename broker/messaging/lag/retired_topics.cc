// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/retired_topics.h"

#include <algorithm>
#include <vector>

#include "broker/messaging/queue/lite_rules.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "logging/log.h"
#include "protocol/topic_placement.h"

namespace gantry::broker {
namespace {

constexpr Logger kRetiredLog("topics");
constexpr std::size_t kReopenedAtOnceMax = 100;  // they share one command
constexpr WorkBudget::Cost kTableRowCost{200};

bool has_retained_messages(const MessagingContext& context, const protocol::TopicConfig& topic) {
  for (std::int32_t id = 0; id < topic.read_queue_nums; ++id) {
    const auto queue = queue_bounds(context, topic.topic_name, id);
    if (queue && queue->max > queue->min) return true;
  }
  return false;
}

// A count that takes long has its result at a later call.
bool has_lag_in_lites(const MessagingContext& context, LagService& lag, const std::string& topic) {
  return std::ranges::any_of(context.storage.state().groups().all(), [&](const auto* group) {
    if (lite_topic_of(*group) != topic) return false;
    return std::ranges::any_of(
        lag.unfiltered_lag(group->group_name, topic),
        [](const QueueLag& queue) { return !queue.is_estimate && queue.messages() > 0; });
  });
}

bool has_unconsumed_messages(const MessagingContext& context, LagService& lag,
                             const protocol::TopicConfig& topic) {
  if (!has_retained_messages(context, topic)) return false;
  // The groups of lite topics have no offsets in the topic's own queues.
  if (topic.has_lites() && has_lag_in_lites(context, lag, topic.topic_name)) return true;
  bool is_consumed = topic.has_lites();
  for (const std::string& group : context.storage.offsets().groups_of(topic.topic_name)) {
    if (lag.reading_of(group) != GroupReading::kOffsets ||
        lag.has_given_up(group, topic.topic_name))
      continue;
    if (std::ranges::any_of(lag.unfiltered_lag(group, topic.topic_name), &QueueLag::messages))
      return true;
    is_consumed = true;
  }
  return !is_consumed;
}

}  // namespace

bool reopen_retired_topics(MessagingContext& context, LagService& lag, std::string& next,
                           WorkBudget& budget) {
  if (!context.storage.leading()) return true;
  const state::StateMachine& state = context.storage.state();
  std::vector<protocol::TopicConfig> reopened;
  auto at = state.topics().all().lower_bound(std::string_view(next));
  for (; at != state.topics().all().end() && !budget.is_spent() &&
         reopened.size() < kReopenedAtOnceMax;
       ++at) {
    const protocol::TopicConfig* const stored = *at;
    budget.spend(kTableRowCost);
    if ((stored->perm & protocol::kPermRead) != 0) continue;
    const protocol::TopicConfig* const topic =
        context.storage.proposals().find_topic(stored->topic_name);
    if (topic == nullptr || placement_of(*topic) != protocol::Placement::kRetired) continue;
    budget.spend(kTableRowCost, state.groups().size());  // its groups are searched among all
    if (!has_unconsumed_messages(context, lag, *topic)) continue;
    protocol::TopicConfig readable = *topic;
    readable.perm |= protocol::kPermRead;
    kRetiredLog.info("topic {} is leaving again, because it has unconsumed messages",
                     readable.topic_name);
    reopened.push_back(placed(std::move(readable), protocol::Placement::kLeaving));
  }
  const bool is_complete = at == state.topics().all().end();
  if (!is_complete) next = (*at)->topic_name;
  if (!reopened.empty()) context.storage.proposals().put_topics(std::move(reopened), {});
  return is_complete;
}

}  // namespace gantry::broker
