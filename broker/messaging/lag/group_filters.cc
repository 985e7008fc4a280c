// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/group_filters.h"

#include <iterator>
#include <utility>

#include "broker/common/message_check.h"
#include "broker/messaging/queue/light_queues.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/group_topics.h"
#include "protocol/light_queue.h"

namespace gantry::broker {
namespace {

// The estimated memory of an entry in requested_, including the group and topic names.
constexpr std::size_t kRequestedFilterBytes = 768;

// Whether a user who may ask for the queue's lag could be forbidden to read some of its messages.
bool may_hide_messages(const MessagingContext& context, std::string_view topic) {
  const protocol::TopicConfig* const config = context.storage.state().topics().find(topic);
  return is_staging_topic(topic) || is_topic_of_group(topic) || is_light_queue(context, topic) ||
         (config != nullptr && (config->perm & protocol::kPermRead) == 0);
}

}  // namespace

void GroupFilters::remember(const Request& request) {
  if (const auto topics = requested_.find(request.group); topics != requested_.end()) {
    if (const auto known = topics->second.find(request.topic); known != topics->second.end()) {
      const auto& [type, expression] = known->second;
      if (expression == request.subscription && type == request.expression_type) return;
      bytes_ -= kRequestedFilterBytes + known->second.memory();
      topics->second.erase(known);
      if (topics->second.empty()) requested_.erase(topics);
    }
  }
  if (!request.has_subscription || request.group == protocol::kToolsGroup ||
      protocol::has_light_prefix(request.group) || !context_.storage.leading()) {
    return;
  }
  if (matches_everything(request.subscription)) {
    const auto* const replicated = context_.storage.state().subscriptions().find(request.group);
    const auto* const data = replicated == nullptr ? nullptr : replicated->find(request.topic);
    if (data == nullptr || matches_everything(data->sub_string)) return;
  }
  FilterText filter{std::string(request.expression_type), std::string(request.subscription)};
  const std::size_t bytes = kRequestedFilterBytes + filter.memory();
  if (bytes_ + bytes > bytes_max_) return;
  bytes_ += bytes;
  requested_[std::string(request.group)][std::string(request.topic)] = std::move(filter);
}

FilterText GroupFilters::find(std::string_view group, std::string_view topic) const {
  // A retry topic needs no filter, because its messages matched when they were first delivered.
  if (protocol::is_retry_topic(topic)) return {};
  // A count of matches would reveal the tags and properties of forbidden messages.
  if (context_.config.authorization_enabled && may_hide_messages(context_, topic)) return {};
  const ConsumerGroup* const online = clients_.consumers(group);
  const auto* const replicated = context_.storage.state().subscriptions().find(group);
  const auto* data = online == nullptr ? nullptr : online->subscription(topic);
  if (data == nullptr) {
    if (replicated != nullptr) data = replicated->find(topic);
    const auto topics = requested_.find(group);
    if (topics != requested_.end() && topics->second.contains(topic)) {
      const FilterText& requested = topics->second.find(topic)->second;
      // If the subscription and the latest request have different filters, the group could use
      // either one next. Match every message in that case.
      return data == nullptr || data->sub_string == requested.expression ? requested : FilterText();
    }
  }
  if (data == nullptr || data->class_filter_mode) return {};
  return {data->expression_type, data->sub_string};
}

bool GroupFilters::forget_deleted(WorkBudget& budget) {
  constexpr WorkBudget::Cost kFilterCost{300};
  return walk_.keep_if(requested_, budget, [&](auto& group) {
    const bool exists = context_.storage.proposals().find_group(group.first) != nullptr;
    budget.spend(kFilterCost, group.second.size());
    std::erase_if(group.second, [&](const auto& entry) {
      if (exists && resolve_queue(context_, entry.first)) return false;
      bytes_ -= kRequestedFilterBytes + entry.second.memory();
      return true;
    });
    return !group.second.empty();
  });
}

void GroupFilters::on_following() {
  requested_.clear();
  bytes_ = 0;
}

}  // namespace gantry::broker
