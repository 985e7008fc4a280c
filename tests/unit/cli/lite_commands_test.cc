// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "protocol/lite.h"
#include "tests/unit/cli/fake_cluster.h"

namespace gantry::test {
namespace {

using nlohmann::json;
using protocol::RequestCode;
using testing::HasSubstr;

using test::with_body;

class LiteCommandsTest : public testing::Test {
 protected:
  LiteCommandsTest() { cluster_.add_topic("chats", 2); }
  FakeCluster cluster_;
};

TEST_F(LiteCommandsTest, DescribeShowsOffsetsAndSubscribers) {
  protocol::LiteTopicInfo info;
  info.topic = "chats";
  info.lite = "c1";
  info.here = true;
  info.subscribers = {{"client-a", "agents"}};
  info.offsets = {.last_ms = 1'000'000, .max = 7, .min = 3};
  cluster_.server().on(RequestCode::kGetLiteTopicInfo, with_body(info.to_json()));
  const Ran ran = run_gantry(cluster_, {"lite", "describe", "chats", "c1", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json broker = json::parse(ran.out)["brokers"][0];
  EXPECT_EQ(broker["first"], 3);
  EXPECT_EQ(broker["end"], 7);
  EXPECT_EQ(broker["subscribers"][0]["clientId"], "client-a");
  EXPECT_THAT(run_gantry(cluster_, {"lite", "describe", "chats", "c1"}).out,
              HasSubstr("agents/client-a"));
}

TEST_F(LiteCommandsTest, DescribeSaysWhatIsNotThere) {
  cluster_.server().on(RequestCode::kGetLiteTopicInfo,
                       with_body(protocol::LiteTopicInfo{}.to_json()));
  const Ran ran = run_gantry(cluster_, {"lite", "describe", "chats", "gone"});
  EXPECT_EQ(ran.code, 3);
  EXPECT_THAT(ran.err, HasSubstr("topic chats has no lite topic gone"));
}

TEST_F(LiteCommandsTest, LagShowsThoseThatAreFurthestBehind) {
  protocol::LiteGroupInfo info;
  info.group = "agents";
  info.topic = "chats";
  info.lag = 12;
  info.most = {{"busy", 9}, {"idle", 3}};
  cluster_.server().on(RequestCode::kGetLiteGroupInfo, with_body(info.to_json()));
  const Ran ran = run_gantry(cluster_, {"lite", "lag", "agents", "--top", "1"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_THAT(ran.out, HasSubstr("has a lag of 12 messages in the lite topics of chats"));
  EXPECT_THAT(ran.out, HasSubstr("busy"));
  EXPECT_THAT(ran.out, testing::Not(HasSubstr("idle")));
  EXPECT_EQ(cluster_.server().requests(RequestCode::kGetLiteGroupInfo)[0].find("topK"), "1");
}

}  // namespace
}  // namespace gantry::test
