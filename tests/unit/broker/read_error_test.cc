// SPDX-License-Identifier: Apache-2.0
// An I/O error that passes loses no message: it is not mistaken for a corrupt record.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::RequestCode;
using ::testing::ElementsAre;

class ReadErrorTest : public ::testing::Test {
 protected:
  // Leaves a message with these properties in an old log file that cannot be read.
  void store_and_break(const std::string& properties) {
    rig_.config.message_delay_level = "10d";
    rig_.config.timer_max_delay_sec = 40 * 86400;
    rig_.config.file_reserved_time_hours = 72;
    rig_.start();
    rig_.create_topic("T");
    rig_.create_topic("F");
    rig_.send("T", "precious", properties);
    for (int i = 0; i < 80; ++i) rig_.send("F", std::string(1000, 'x'));
    rig_.stop();
    rig_.clock.move(std::chrono::days(4));
    rig_.files.reads_fail = true;
    rig_.start();
  }
  bool await_failed_reads(int count) {
    return rig_.eventually([&] { return rig_.files.failed_reads >= count; });
  }

  BrokerRig rig_;
};

TEST_F(ReadErrorTest, APullDoesNotSkipTheMessage) {
  store_and_break("");
  auto pulled = std::async(std::launch::async, [&] { return rig_.pull("T"); });
  EXPECT_TRUE(await_failed_reads(2));
  rig_.files.reads_fail = false;
  EXPECT_THAT(BrokerRig::bodies(pulled.get()), ElementsAre("precious"));
}

TEST_F(ReadErrorTest, APullFailsIfTheErrorStays) {
  store_and_break("");
  EXPECT_EQ(rig_.pull("T").code, protocol::to_int(protocol::ResponseCode::kSystemBusy));
}

class WaitingMessageTest : public ReadErrorTest {
 protected:
  void expect_to_outlive_retention(const std::string& name, const std::string& value) {
    store_and_break(name + "\x01" + value + "\x02");
    // Each request starts a round of retention, which gives up after some failed reads.
    EXPECT_TRUE(rig_.eventually([&] {
      EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
      return rig_.files.failed_reads >= 30;
    }));
    rig_.files.reads_fail = false;
    rig_.clock.move(std::chrono::days(7));
    rig_.restart();
    EXPECT_TRUE(rig_.eventually([&] { return !BrokerRig::bodies(rig_.pull("T")).empty(); }));
    EXPECT_THAT(BrokerRig::bodies(rig_.pull("T")), ElementsAre("precious"));
  }
};

TEST_F(WaitingMessageTest, ADelayLevelKeepsItsFile) { expect_to_outlive_retention("DELAY", "1"); }

TEST_F(WaitingMessageTest, ATimerKeepsItsFile) {
  expect_to_outlive_retention("TIMER_DELAY_SEC", "864000");
}

}  // namespace
}  // namespace gantry::broker::test
