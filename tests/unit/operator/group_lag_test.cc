// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_lag.h"

#include <gtest/gtest.h>

#include "tests/unit/operator/fake_leader.h"

namespace gantry::ops {
namespace {

using gantry::test::with_body;
using protocol::RequestCode;

class GroupLagTest : public ::testing::Test {
 protected:
  Result<std::vector<LoadReading>> read(const std::vector<GroupTopics>& groups) {
    return read_loads(connections, {.leader = leader.address()}, groups);
  }

  test::FakeLeader leader;
  client::Connections connections{{}};
};

TEST_F(GroupLagTest, FiveHundredGroupsTakeThreeRequests) {
  std::size_t served_max = 200;
  leader.on(RequestCode::kGetSummaries, [&](const protocol::Command& request) {
    const auto asked =
        static_cast<std::size_t>(std::ranges::count(request.find("groups").value(), ';')) + 1;
    return with_body(
        protocol::Summaries{.topics = {},
                            .groups = {},
                            .term = 3,
                            .loads = std::vector<protocol::GroupLoad>(std::min(asked, served_max))}
            .to_json());
  });
  std::vector<GroupTopics> groups;
  groups.reserve(500);
  for (int i = 0; i < 500; ++i)
    groups.push_back({"g" + std::to_string(i), {"all", "t" + std::to_string(i)}});
  EXPECT_EQ(read(groups).value().size(), 500U);
  const auto requests = leader.requests(RequestCode::kGetSummaries);
  ASSERT_EQ(requests.size(), 3U);
  EXPECT_TRUE(requests[1].find("topics")->starts_with("all;t198;t199;"));
  EXPECT_TRUE(requests[1].find("groupTopics")->starts_with("0,1;0,2;"));
  served_max = 7;
  EXPECT_EQ(read(groups).value().back().term, 3);
  served_max = 0;
  EXPECT_FALSE(read(groups));
}

TEST_F(GroupLagTest, AResponseWithoutLoadsMakesTheLagUnknown) {
  leader.on(RequestCode::kGetSummaries, with_body(protocol::Summaries().to_json()));
  EXPECT_FALSE(read({{"agents", {"chats"}}}));
}

}  // namespace
}  // namespace gantry::ops
