// SPDX-License-Identifier: Apache-2.0
#include "protocol/light_queue.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

namespace gantry::protocol {
namespace {

TEST(LightQueue, EachNameCountsOnce) {
  EXPECT_EQ(light_queue_names("%LMQ%a,,%LMQ%b,%LMQ%a,"),
            (std::vector<std::string_view>{"%LMQ%a", "%LMQ%b"}));
}

TEST(LightQueue, EntriesAreReadAsTheyWereWritten) {
  const std::array entries = {LightQueueEntry{"%LMQ%a", QueueOffset(0), LogPosition(-1)},
                              LightQueueEntry{"%LMQ%ab", QueueOffset(7), LogPosition(4096)}};
  std::string properties;
  append_light_queue_entries(properties, entries);
  EXPECT_EQ(light_queue_entries(properties).size(), 2U);
  const auto second = light_queue_entry(properties, "%LMQ%ab");
  ASSERT_TRUE(second);
  EXPECT_EQ(second->offset, QueueOffset(7));
  EXPECT_EQ(second->previous, LogPosition(4096));
  EXPECT_FALSE(light_queue_entry(properties, "%LMQ%"));
}

// Such a record comes from a store that was taken over.
TEST(LightQueue, ARecordOfRocketMqIsInNoQueue) {
  EXPECT_TRUE(light_queue_entries("INNER_MULTI_DISPATCH\1%LMQ%a\2INNER_MULTI_QUEUE_OFFSET\1"
                                  "0\2")
                  .empty());
}

}  // namespace
}  // namespace gantry::protocol
