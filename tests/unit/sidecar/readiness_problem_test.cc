// SPDX-License-Identifier: Apache-2.0
#include "sidecar/events/readiness_problem.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/not_ready.h"

namespace gantry::sidecar {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

ReadinessAnswer not_ready(std::string_view reason, std::string message = "it says why") {
  return {.failed = {{.name = "check", .reason = std::string(reason), .message = message}}};
}

TEST(ReadinessProblem, says_what_and_what_to_do) {
  const auto problem = find_readiness_problem(
      not_ready(reason::kNameServerUnresolvable, "n.invalid:1 (cannot resolve the name)"));
  ASSERT_TRUE(problem);
  EXPECT_EQ(problem->reason, "NameServerUnresolvable");
  EXPECT_THAT(problem->message, StartsWith("The broker is not ready: n.invalid:1 (cannot resolve "
                                           "the name). Correct namesrv.addresses"));
  for (const std::string_view own :
       {reason::kNameServerUnreachable, reason::kNameServerRefused, reason::kBrokerSetNotFormed,
        reason::kNoLeader, reason::kGivenUp, reason::kEventLoopHangs}) {
    const auto known = find_readiness_problem(not_ready(own));
    ASSERT_TRUE(known) << own;
    EXPECT_EQ(known->reason, own);
    EXPECT_THAT(known->message, HasSubstr("it says why. "));
  }
}

TEST(ReadinessProblem, is_not_what_passes_or_is_wanted) {
  for (const std::string_view passing :
       {reason::kStarting, reason::kStopping, reason::kInMaintenance, reason::kCatchingUp,
        reason::kRegistrationPending}) {
    EXPECT_FALSE(find_readiness_problem(not_ready(passing))) << passing;
  }
  EXPECT_FALSE(find_readiness_problem({.ready = true}));
  EXPECT_FALSE(find_readiness_problem({})) << "nothing is known";
}

TEST(ReadinessProblem, without_a_known_reason_is_still_told) {
  for (const char* unknown : {"", "OfANewerBroker"}) {
    const auto problem = find_readiness_problem(not_ready(unknown));
    ASSERT_TRUE(problem);
    EXPECT_EQ(problem->reason, "BrokerNotReady");
    EXPECT_THAT(problem->message, HasSubstr("it says why. See the log of the broker"));
  }
}

TEST(ReadinessProblem, is_the_first_check_that_needs_somebody) {
  ReadinessAnswer answer = not_ready(reason::kCatchingUp);
  answer.failed.push_back({.reason = std::string(reason::kNameServerRefused)});
  answer.failed.push_back({.reason = std::string(reason::kNoLeader)});
  EXPECT_EQ(find_readiness_problem(answer)->reason, "NameServerRefused");
}

TEST(ReadinessProblem, keeps_the_advice_whatever_the_broker_says) {
  const auto problem =
      find_readiness_problem(not_ready(reason::kNoLeader, std::string(699, 'a') + "ä" + "rest"));
  EXPECT_THAT(problem->message, HasSubstr(std::string(699, 'a') + "…. Electing a leader needs"));
  EXPECT_THAT(problem->message, EndsWith("what is left and how to proceed. [GTY-401]"));
  EXPECT_LE(problem->message.size(), 1024U);
}

}  // namespace
}  // namespace gantry::sidecar
