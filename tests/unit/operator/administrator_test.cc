// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/administrator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"
#include "tests/unit/operator/fake_leader.h"

namespace gantry::ops {
namespace {

using Code = protocol::RequestCode;
using ::testing::HasSubstr;

class AdministratorTest : public ::testing::Test {
 protected:
  AdministratorTest() {
    api.answer([this](const auto& request, auto& response) { objects.serve(request, response); });
    leader.on(Code::kAuthUpdateUser, gantry::test::success());
    has_user({"admin", "old", "Super", "disable"});
  }
  void has_user(const protocol::UserInfo& user) {
    leader.on(Code::kAuthGetUser, gantry::test::with_body(user.to_json()));
  }
  PasswordOutcome apply(const std::string& password, bool acts = true) {
    objects.put("secrets", {{"metadata", {{"name", "access"}}},
                            {"data",
                             {{"username", kube::test::base64("admin\n")},
                              {"password", kube::test::base64(password)}}}});
    return apply_password(api_client, {"shop", "access"}, connections,
                          {{.name = "down"}, {.name = "up", .leader = leader.address()}}, acts);
  }

  kube::test::FakeObjects objects;
  kube::test::FakeApi api;
  kube::ApiClient api_client{api.account(), {}};
  test::FakeLeader leader;
  client::Connections connections{{}};
};

TEST_F(AdministratorTest, GetsTheFirstLineAsItsPasswordAndNothingElseChanges) {
  EXPECT_THAT(apply("\nnew\r\nold\n").changed, ::testing::ElementsAre("up"));
  const auto updates = leader.requests(Code::kAuthUpdateUser);
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_EQ(*protocol::UserInfo::from_json(updates[0].body),
            (protocol::UserInfo{"admin", "new", std::nullopt, std::nullopt}));
}

TEST_F(AdministratorTest, LeavesAnEqualPasswordAndOtherUsersAlone) {
  EXPECT_EQ(apply("old\n").problem, "");
  has_user({"admin", "old", "Normal", "enable"});
  EXPECT_EQ(apply("new").problem, "");
  EXPECT_EQ(leader.asked(Code::kAuthUpdateUser), 0U);
}

TEST_F(AdministratorTest, IsCreatedWhereItIsMissing) {
  leader.on(Code::kAuthGetUser, gantry::test::success());
  leader.on(Code::kAuthCreateUser, gantry::test::success());
  EXPECT_THAT(apply("new").changed, ::testing::ElementsAre("up"));
  const auto created = leader.requests(Code::kAuthCreateUser);
  ASSERT_EQ(created.size(), 1U);
  EXPECT_EQ(*protocol::UserInfo::from_json(created[0].body),
            (protocol::UserInfo{"admin", "new", "Super", std::nullopt}));
}

TEST_F(AdministratorTest, ReportsWhatItCannotApply) {
  EXPECT_THAT(apply_password(api_client, {"shop", "access"}, connections, {}, true).problem,
              HasSubstr("Secret access is missing"));
  EXPECT_THAT(apply(" \n").problem, HasSubstr("needs the keys"));
  EXPECT_THAT(apply("new", false).problem, HasSubstr("paused"));
  EXPECT_EQ(leader.asked(Code::kAuthUpdateUser), 0U);
  leader.on(Code::kAuthUpdateUser,
            gantry::test::refuse(protocol::ResponseCode::kNoPermission, "not allowed"));
  std::vector<Condition> conditions{{"Ready", Truth::kYes}, {"Degraded", Truth::kNo}};
  add_password_problem(conditions, apply("new").problem);
  EXPECT_EQ(conditions[0].status, Truth::kYes);
  EXPECT_EQ(conditions[1].status, Truth::kYes);
  EXPECT_THAT(conditions[1].message, HasSubstr("user admin on up does not have the password"));
}

}  // namespace
}  // namespace gantry::ops
