// SPDX-License-Identifier: Apache-2.0
#include "cli/mirror/mirror_topic.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "errors/cause.h"
#include "protocol/group_topics.h"

namespace gantry::cli {
namespace {

bool has_group(const GroupMap& groups, const std::string& name, const std::string& set) {
  const auto group = groups.find(name);
  if (group == groups.end()) return false;
  const std::vector<BrokerNode>& brokers = group->second.brokers;
  return std::ranges::find(brokers, set, &BrokerNode::name) != brokers.end();
}

}  // namespace

TopicMirror::TopicMirror(MirroredClusters clusters, Plan plan)
    : clusters_(clusters), plan_(std::move(plan)) {
  const std::string& topic = plan_.config.topic_name;
  for (std::int32_t id = 0; id < plan_.config.read_queue_nums; ++id) {
    queues_.push_back({QueueMirror(clusters_, {{topic, plan_.from_set, id}, plan_.from_address},
                                   {{topic, plan_.to_set, id}, plan_.to_address})});
  }
}

Result<TopicMirror> TopicMirror::open(MirroredClusters clusters, Plan plan) {
  TopicMirror mirror(clusters, std::move(plan));
  GANTRY_TRY(mirror.prepare_topic());
  GANTRY_TRY(mirror.look());
  return mirror;
}

Result<void> TopicMirror::prepare_topic() {
  if (plan_.config.write_queue_nums > plan_.config.read_queue_nums) {
    return make_error(ErrorCode::kConflict, Cause::kMirrorStuck,
                      "some queues of the source cannot be read: raise its readQueueNums");
  }
  const auto existing = target().topic_config(plan_.config.topic_name);
  if (!existing && existing.error().code != ErrorCode::kNotFound) {
    return std::unexpected(existing.error());
  }
  protocol::TopicConfig config = existing.value_or(plan_.config);
  config.read_queue_nums = std::max(config.read_queue_nums, plan_.config.read_queue_nums);
  config.write_queue_nums = std::max(config.write_queue_nums, plan_.config.write_queue_nums);
  // The mirror reads its copies to resume. RocketMQ 4 made dead-letter topics write-only.
  if (!existing || protocol::is_dlq_topic(config.topic_name)) config.perm |= protocol::kPermRead;
  if (existing) return config == *existing ? Result<void>() : target().update_topic(config, "");
  config.perm |= protocol::kPermWrite;  // the source may be closed to producers by now
  const auto route = (*clusters_.source.name_server())->route(config.topic_name);
  if (!route && route.error().code != ErrorCode::kNotFound) return std::unexpected(route.error());
  if (route && route->topic_queue_mapping_by_broker) {
    for (auto [set, mapping] : *route->topic_queue_mapping_by_broker) {
      mapping.broker_name = plan_.to_set;
      if (set == plan_.from_set) config.mapping = protocol::SharedQueueMapping(std::move(mapping));
    }
  }
  std::string attributes;
  for (const auto& [key, value] : config.attributes) {
    attributes += fmt::format("{}+{}={}", attributes.empty() ? "" : ",", key, value);
  }
  return target().update_topic(config, attributes);
}

Result<void> TopicMirror::look() {
  const auto stats = GANTRY_TRY(source().topic_stats(plan_.config.topic_name));
  for (Queue& queue : queues_) {
    // The statistics leave out queues that can only be read.
    const auto listed = stats.offset_table.find(queue.mirror.from());
    const auto end =
        GANTRY_TRY(listed != stats.offset_table.end() ? listed->second.max_offset
                                                      : source().max_offset(queue.mirror.from()));
    if (end < queue.source_end) {
      return make_error(ErrorCode::kConflict, Cause::kMirrorStuck,
                        "a queue of the source has become shorter");
    }
    queue.source_end = end;
  }
  return {};
}

bool TopicMirror::caught_up() const {
  return std::ranges::all_of(
      queues_, [](const Queue& queue) { return queue.mirror.has_reached(queue.source_end); });
}

Result<std::int64_t> TopicMirror::copy_some() {
  std::int64_t total = 0;
  for (Queue& queue : queues_) {
    if (queue.mirror.has_reached(queue.source_end)) continue;
    auto copied = GANTRY_TRY(queue.mirror.copy_some(queue.source_end));
    total += copied;
  }
  return total;
}

Result<void> TopicMirror::create_groups(const GroupMap& at_source, const GroupMap& at_target) {
  const auto names = GANTRY_TRY(source().groups_of_topic(plan_.config.topic_name));
  groups_.clear();
  for (const std::string& name : names) {
    const auto group = at_source.find(name);
    if (group == at_source.end() || is_system_group(name)) continue;
    if (!has_group(at_target, name, plan_.to_set)) {
      GANTRY_TRY(target().update_group(as_request(group->second.config)));
    }
    groups_.push_back(name);
  }
  return {};
}

Result<void> TopicMirror::read_offsets() {
  for (Queue& queue : queues_) queue.consumed.clear();
  for (const std::string& group : groups_) {
    const auto online = target().consumers(group);
    if (online) continue;
    if (online.error().code != ErrorCode::kNotFound) return std::unexpected(online.error());
    for (Queue& queue : queues_) {
      const auto there = GANTRY_TRY(source().consumer_offset(group, queue.mirror.from()));
      if (const std::optional<std::int64_t>& consumed = there) queue.consumed[group] = *consumed;
    }
  }
  return {};
}

Result<bool> TopicMirror::has_pop_retries(const std::string& group) {
  const std::string& topic = plan_.config.topic_name;
  for (const std::string& retries :
       {protocol::pop_retry_topic(group, topic), protocol::pop_retry_topic_v2(group, topic)}) {
    const protocol::MessageQueue queue{retries, plan_.from_set, 0};
    const auto consumed = source().consumer_offset(group, queue);
    if (!consumed || !*consumed) continue;  // there is no such topic
    const auto end = GANTRY_TRY(source().max_offset(queue));
    if (*consumed < end) return true;
  }
  return false;
}

Result<void> TopicMirror::copy_offsets(const client::PopRecords& pops, bool waits_for_retries) {
  for (Queue& queue : queues_) {
    const protocol::MessageQueue& from = queue.mirror.from();
    for (const auto& [group, consumed] : queue.consumed) {
      const auto leased = pops.first_leased(from.topic, group, from.queue_id);
      const auto wanted =
          GANTRY_TRY(queue.mirror.translate(std::min(consumed, leased.value_or(consumed))));
      const auto here = GANTRY_TRY(target().consumer_offset(group, queue.mirror.to()));
      if (here >= wanted) continue;
      const auto waits = GANTRY_TRY(waits_for_retries && here ? has_pop_retries(group) : false);
      if (!waits) GANTRY_TRY(target().set_offset(group, queue.mirror.to(), wanted));
    }
  }
  return {};
}

}  // namespace gantry::cli
