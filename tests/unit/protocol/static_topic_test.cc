// SPDX-License-Identifier: Apache-2.0
#include "protocol/static_topic.h"

#include <gtest/gtest.h>

namespace gantry::protocol {
namespace {

TopicQueueMappingDetail odd_queues() {
  TopicQueueMappingInfo info;
  info.topic = "T";
  info.broker_name = "broker-a";
  info.total_queues = 4;
  info.curr_id_map = {{1, 0}, {3, 1}};
  return TopicQueueMappingDetail::of(info);
}

TEST(StaticTopic, TheMappingSurvivesItsFile) {
  const auto file =
      TopicQueueMappingFile::from_json(TopicQueueMappingFile{{{"T", odd_queues()}}}.to_json());
  const auto mapping = file.value().topics.at("T").fixed_mapping().value();
  EXPECT_EQ(mapping.curr_id_map, (decltype(mapping.curr_id_map){{1, 0}, {3, 1}}));
}

TEST(StaticTopic, ARemappedQueueIsRefused) {
  TopicQueueMappingDetail detail = odd_queues();
  detail.hosted_queues[1].push_back({.generation = 1, .broker_name = "broker-b"});
  EXPECT_EQ(detail.fixed_mapping().error().code, ErrorCode::kUnsupported);
}

TEST(StaticTopic, TwoLogicalQueuesCannotShareOne) {
  TopicQueueMappingDetail detail = odd_queues();
  detail.hosted_queues[3][0].queue_id = 0;
  EXPECT_EQ(detail.fixed_mapping().error().code, ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace gantry::protocol
