// SPDX-License-Identifier: Apache-2.0
// The limits of the rules. tests/integration has the doctor at real brokers.
#include "cli/doctor/doctor_rules.h"

#include <gtest/gtest.h>

namespace gantry::cli {
namespace {

constexpr std::int64_t kPatienceMs = 1000;

std::string checks(const Survey& survey) {
  std::string names;
  for (const Finding& finding : diagnose(survey, kPatienceMs)) {
    names.append(names.empty() ? "" : " ").append(finding.check);
  }
  return names;
}

TEST(DoctorRules, TheDiskIsJudgedByTheLimitsOfItsBroker) {
  const auto at = [](double percent, const char* forcibly) {
    return checks({.brokers = {{.disk_percent = percent,
                                .settings = {{"authenticationEnabled", "true"},
                                             {"cleanFileForciblyEnable", forcibly},
                                             {"diskMaxUsedSpaceRatio", "50"},
                                             {"diskSpaceCleanForciblyRatio", "60"},
                                             {"diskSpaceWarningLevelRatio", "70"}}}}});
  };
  EXPECT_EQ(at(49, "true"), "");
  EXPECT_EQ(at(50, "true"), "disk-filling");
  EXPECT_EQ(at(60, "true"), "disk-full");
  EXPECT_EQ(at(60, "false"), "disk-filling");
  EXPECT_EQ(at(70, "false"), "disk-full");
}

TEST(DoctorRules, ClocksAreComparedWithEachOther) {
  EXPECT_EQ(checks({.brokers = {{.clock_ahead_ms = 1500}}}), "");
  EXPECT_EQ(checks({.brokers = {{.clock_ahead_ms = -2500}}}), "clocks");
  EXPECT_EQ(checks({.brokers = {{.clock_ahead_ms = 1500}, {.clock_ahead_ms = -1500}}}), "clocks");
}

TEST(DoctorRules, ABrokerIsOpenUnlessItChecksUsersOrStaysOnLoopback) {
  Survey survey{.brokers = {{.settings = {{"bindAddress", "127.0.0.1"}}}}};
  auto& settings = survey.brokers.front().settings;
  EXPECT_EQ(checks(survey), "");
  settings["bindAddress"] = "0.0.0.0";
  EXPECT_EQ(checks(survey), "open-access");
  settings["authenticationEnabled"] = "true";
  EXPECT_EQ(checks(survey), "");
  settings["anonymousAllowed"] = "true";
  EXPECT_EQ(checks(survey), "open-access");
}

TEST(DoctorRules, QueuesAreOneSidedOnlyIfThatIsNeitherChanceNorIntended) {
  EXPECT_EQ(checks({.topics = {{.messages = {4001, 1000, 1000}}}}), "one-sided-queues");
  EXPECT_EQ(checks({.topics = {{.messages = {4000, 1000, 1000}}}}), "");
  EXPECT_EQ(checks({.topics = {{.messages = {999, 0}}}}), "");
  EXPECT_EQ(checks({.topics = {{.messages = {5000}}}}), "");
  EXPECT_EQ(checks({.topics = {{.messages = {5000, 0}, .uneven_by_design = true}}}), "");
}

TEST(DoctorRules, TheAgeOfABacklogCountsAndNotItsSize) {
  EXPECT_EQ(checks({.groups = {{.lag = 1'000'000, .waiting_ms = kPatienceMs - 1}}}), "");
  EXPECT_EQ(checks({.groups = {{.lag = 1, .waiting_ms = kPatienceMs}}}), "no-consumers");
}

TEST(DoctorRules, OnlyJavaClientsCanBeOldAndProblemsComeFirst) {
  const auto of = [](protocol::Language language) {
    return checks({.groups = {{.members = {{"id", "address", language, 317}}}, {.missed = 1}}});
  };
  EXPECT_EQ(of(protocol::Language::kJava), "missed-messages old-client");
  EXPECT_EQ(of(protocol::Language::kGo), "missed-messages");
}

}  // namespace
}  // namespace gantry::cli
