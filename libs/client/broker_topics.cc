// SPDX-License-Identifier: Apache-2.0
#include "client/broker.h"
#include "client/broker_calls.h"
#include "protocol/static_topic.h"
#include "protocol/topic_list.h"

namespace gantry::client {
namespace {

using protocol::Command;
using protocol::RequestCode;
using protocol::TopicConfigTable;

std::size_t merge_topics(TopicConfigTable& into, TopicConfigTable&& page) {
  const std::size_t count = page.topics.size();
  into.topics.merge(page.topics);
  return count;
}

Command topic_request(RequestCode code, std::string_view topic) {
  return make_request(code, protocol::TopicHeader{topic});
}

}  // namespace

Result<void> Broker::update_topic(const protocol::TopicConfig& config,
                                  std::string_view attributes) {
  const protocol::CreateTopicHeader header{
      .topic = config.topic_name,
      .default_topic = "TBW102",
      .read_queue_nums = config.read_queue_nums,
      .write_queue_nums = config.write_queue_nums,
      .perm = config.perm,
      .filter_type = protocol::topic_filter_type_name(config.topic_filter_type),
      .sys_flag = config.topic_sys_flag,
      .order = config.order,
      .attributes = attributes};
  auto answer = ask(make_request(RequestCode::kUpdateAndCreateTopic, header));
  if (answer && config.mapping) {
    auto request = make_request(RequestCode::kUpdateAndCreateStaticTopic, header);
    request.body = protocol::TopicQueueMappingDetail::of(*config.mapping).to_json();
    answer = ask(std::move(request));
  }
  if (!answer) return std::unexpected(std::move(answer).error());
  return {};
}

Result<void> Broker::delete_topic(std::string_view topic) {
  GANTRY_TRY(ask(topic_request(RequestCode::kDeleteTopicInBroker, topic)));
  return {};
}

Result<void> Broker::purge_topic(std::string_view topic) {
  GANTRY_TRY(ask(topic_request(RequestCode::kPurgeTopic, topic)));
  return {};
}

Result<protocol::TierStatus> Broker::tier_status(const protocol::TierStatusHeader& wanted) {
  return ask_body<protocol::TierStatus>(make_request(RequestCode::kGetTierStatus, wanted));
}

Result<void> Broker::skip_corrupt() {
  GANTRY_TRY(ask(protocol::Command::request(protocol::to_int(RequestCode::kSkipCorrupt))));
  return {};
}

Result<void> Broker::drop_segment(std::string_view upload) {
  GANTRY_TRY(ask(make_request(RequestCode::kDropSegment, protocol::DropSegmentHeader{upload})));
  return {};
}

Result<protocol::TopicConfig> Broker::topic_config(std::string_view topic) {
  auto config = ask_body<protocol::TopicConfig>(topic_request(RequestCode::kGetTopicConfig, topic));
  if (config || config.error().code != ErrorCode::kUnsupported) return config;
  // RocketMQ 4 can only list all topics.
  const auto all = GANTRY_TRY(topic_configs());
  if (const auto found = all.find(topic); found != all.end()) return found->second;
  return make_error(ErrorCode::kNotFound, who_ + " has no topic " + std::string(topic));
}

Result<std::map<std::string, protocol::TopicConfig, std::less<>>> Broker::topic_configs() {
  auto table = GANTRY_TRY(ask_pages<TopicConfigTable>(
      RequestCode::kGetAllTopicConfig, "topicSeq", "maxTopicNum", "totalTopicNum", merge_topics));
  return std::move(table.topics);
}

Result<protocol::TopicStatsTable> Broker::topic_stats(std::string_view topic) {
  return ask_body<protocol::TopicStatsTable>(topic_request(RequestCode::kGetTopicStatsInfo, topic));
}

Result<protocol::Summaries> Broker::summaries(const protocol::SummariesHeader& wanted) {
  return ask_body<protocol::Summaries>(make_request(RequestCode::kGetSummaries, wanted));
}

Result<std::vector<std::string>> Broker::system_topics() {
  auto list = GANTRY_TRY(ask_body<protocol::TopicList>(
      Command::request(protocol::to_int(RequestCode::kGetSystemTopicListFromBroker))));
  return std::move(list.topics);
}

Result<std::vector<std::string>> Broker::groups_of_topic(std::string_view topic) {
  auto list = GANTRY_TRY(
      ask_body<protocol::GroupList>(topic_request(RequestCode::kQueryTopicConsumeByWho, topic)));
  return std::move(list.groups);
}

}  // namespace gantry::client
