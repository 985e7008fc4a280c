// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/append/topic_resolver.h"

#include <fmt/core.h>

#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/light_queues.h"
#include "logging/log.h"
#include "state/name_rules.h"
#include "state/system_topics.h"
#include "state/topic_rules.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("topics");
using protocol::ResponseCode;

std::unexpected<Refusal> no_topic(std::string_view topic) {
  return refuse(
      ResponseCode::kTopicNotExist, Cause::kNoTopic,
      fmt::format("topic[{}] not exist, apply first please!\nSee "
                  "https://rocketmq.apache.org/docs/bestPractice/06FAQ for further details.",
                  topic));
}

}  // namespace

TopicResolver::Resolved TopicResolver::create(protocol::TopicConfig config, std::string_view user) {
  const std::string name = config.topic_name;
  std::vector<protocol::TopicConfig> all(drafts_.begin(), drafts_.end());
  all.push_back(config);
  if (const auto admitted = context_.storage.proposals().admit(all, whom_); !admitted) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoCapacity,
                  fmt::format("topic[{}] not exist: {}", name, admitted.error().message));
  }
  // The topic name becomes a directory name. It includes the group's name, which can contain any
  // character if the group consumes light message queues (prefix %LMQ%).
  if (name.contains('/') || name.size() > protocol::kLightQueueNameBytesMax) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kBadName,
                  fmt::format("topic[{}] not exist: its name has a '/' or over 255 bytes", name));
  }
  GANTRY_TRY(creations_.check(user, protocol::QuotaKind::kTopic, {&name, 1}));
  if (is_preview_) return &drafts_.emplace_back(std::move(config));
  kLog.info("creating topic {} read_queues={} write_queues={} perm={}", name,
            config.read_queue_nums, config.write_queue_nums, config.perm);
  context_.storage.proposals().put_topics(
      {std::move(config)},
      [name](Result<void> done) {
        if (!done) kLog.warn("creating topic {} failed: {}", name, done.error().message);
      },
      whom_);
  creations_.note(user, protocol::QuotaKind::kTopic, {&name, 1});
  if (const auto* created = context_.storage.proposals().find_topic(name)) return created;
  return no_topic(name);
}

TopicResolver::Resolved TopicResolver::for_send(const SendRequest& send) {
  const std::string_view topic = send.topic;
  const state::Proposals& proposals = context_.storage.proposals();
  if (const protocol::TopicConfig* found = proposals.find_topic(topic)) {
    if (state::is_forbidden_send_target(topic)) {
      return std::unexpected(Refusal{ResponseCode::kNoPermission, Cause::kReservedName,
                                     state::send_forbidden_remark(topic)});
    }
    return found;
  }
  if (is_light_queue(context_, topic)) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kReservedName,
                  fmt::format("{} is a light message queue: send to a topic, and name the queue in "
                              "the property INNER_MULTI_DISPATCH",
                              topic));
  }
  if (const auto valid = state::validate_topic_name(topic); !valid) {
    return std::unexpected(
        Refusal{ResponseCode::kInvalidParameter, Cause::kBadName, valid.error().message});
  }
  if (state::is_forbidden_send_target(topic)) {
    return std::unexpected(Refusal{ResponseCode::kNoPermission, Cause::kReservedName,
                                   state::send_forbidden_remark(topic)});
  }
  const std::int32_t sys_flag = !send.unit_mode                ? 0
                                : state::is_retry_topic(topic) ? protocol::kTopicSysFlagUnitSub
                                                               : protocol::kTopicSysFlagUnit;
  if (const protocol::TopicConfig* pattern = proposals.find_topic(send.default_topic)) {
    auto inherited = state::inherit_topic(
        *pattern, topic,
        {send.default_topic_queue_nums, sys_flag, context_.config.auto_create_topic_enable});
    if (inherited) return create(std::move(*inherited), send.user);
  }
  if (!state::is_retry_topic(topic)) return no_topic(topic);
  return create(
      state::make_retry_topic(topic.substr(state::kRetryTopicPrefix.size()), 1, sys_flag));
}

TopicResolver::Resolved TopicResolver::retry_topic(std::string_view group, std::int32_t queue_nums,
                                                   bool unit_mode) {
  const std::string name = state::retry_topic(group);
  if (const auto* found = context_.storage.proposals().find_topic(name)) return found;
  return create(
      state::make_retry_topic(group, queue_nums, unit_mode ? protocol::kTopicSysFlagUnitSub : 0));
}

TopicResolver::Resolved TopicResolver::pop_retry_topic(std::string_view group,
                                                       std::string_view topic) {
  std::string name = own_pop_retry_topic(context_.storage.proposals(), group, topic);
  if (const auto* found = context_.storage.proposals().find_topic(name)) return found;
  protocol::TopicConfig config = state::make_retry_topic(group, 1, 0);
  config.topic_name = std::move(name);
  return create(std::move(config));
}

TopicResolver::Resolved TopicResolver::dlq_topic(std::string_view group) {
  const std::string name = state::dlq_topic(group);
  if (const auto* found = context_.storage.proposals().find_topic(name)) return found;
  return create(state::make_dlq_topic(group));
}

}  // namespace gantry::broker
