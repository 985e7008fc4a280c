// SPDX-License-Identifier: Apache-2.0
#include "membership_client/set_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/fake_members.h"

namespace gantry::membership_client {
namespace {

using ::testing::HasSubstr;

TEST(SetClient, KnowsWhoFollowsTheLog) {
  const auto set =
      parse_set(R"({"self":"a","leader":"a","candidates":[{"uuid":"d","address":"x:1"}],
      "members":[
      {"uuid":"a","address":"a:1","voter":true,"leader":true,"self":true,"connected":true},
      {"uuid":"b","address":"b:1","voter":true,"leader":false,"self":false,"connected":true,
       "progress":{"lagBytes":7,"answers":true,"recovering":false,"state":"replicate"}},
      {"uuid":"c","address":"c:1","voter":false,"leader":false,"self":false,"connected":true,
       "progress":{"lagBytes":99000000,"answers":true,"recovering":false,"state":"replicate"}},
      {"uuid":"e","address":"e:1","voter":true,"leader":false,"self":false,"connected":true,
       "progress":{"lagBytes":0,"answers":true,"recovering":true,"state":"replicate"}}]})");
  ASSERT_TRUE(set) << set.error().message;
  EXPECT_EQ(set->self, "a");
  ASSERT_EQ(set->members.size(), 4U);
  EXPECT_TRUE(set->members[0].follows && set->members[0].leader && set->members[0].self);
  EXPECT_TRUE(set->members[1].follows);
  EXPECT_FALSE(set->members[2].follows || set->members[2].voter);
  EXPECT_FALSE(set->members[3].follows) << "it may have forgotten something";
  ASSERT_EQ(set->candidates.size(), 1U);
  EXPECT_EQ(set->candidates[0].uuid, "d");
}

TEST(SetClient, SaysWhatIsNoAnswer) {
  for (const char* bad : {"", "[]", "{}", R"({"self":"a","members":[{}],"candidates":[]})",
                          R"({"self":1,"members":[],"candidates":[]})"}) {
    const auto set = parse_set(bad);
    ASSERT_FALSE(set) << bad;
    EXPECT_THAT(set.error().message, HasSubstr("/v1/members"));
  }
}

TEST(SetClient, TellsRefusalsFromAnswersForAMoment) {
  test::FakeMembers broker(3);
  const SetClient client(broker.host_port());
  EXPECT_TRUE(client.may_stop("m1"));
  broker.refuse_stop(409, "not now");
  EXPECT_EQ(client.may_stop("m1").error().code, ErrorCode::kConflict);
  EXPECT_EQ(client.may_stop("m1").error().message, "not now");
  broker.refuse_stop(503, "no leader");
  EXPECT_EQ(client.may_stop("m1").error().code, ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace gantry::membership_client
