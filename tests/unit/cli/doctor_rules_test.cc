// SPDX-License-Identifier: Apache-2.0
// The limits of the rules. tests/integration has the doctor at real brokers.
#include "cli/doctor/doctor_rules.h"

#include <gtest/gtest.h>

#include "protocol/kv_table.h"
#include "tests/unit/cli/fake_cluster.h"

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

TEST(DoctorRules, AStuckQueueIsNoFindingIfItsCauseIsOne) {
  using enum protocol::LagCause;
  const auto of = [](std::vector<protocol::LagReason> reasons, std::string quota = "") {
    return checks({.groups = {{.throttled_by = std::move(quota), .reasons = std::move(reasons)}}});
  };
  EXPECT_EQ(of({{kStuck, "", "T"}}), "stuck-consumer");
  EXPECT_EQ(of({{kStuck, "", "T"}}, "topic T"), "throttled");
  EXPECT_EQ(of({{kSubscriptionsDiffer, "", "T"}, {kStuck, "", "T"}}), "subscriptions-differ");
  EXPECT_EQ(of({{kFailing, "", "T"}, {kStuck, "", "T"}}), "failing-consumer");
  EXPECT_EQ(of({{kFailing, "", "T"}, {kStuck, "", "U"}}), "failing-consumer stuck-consumer");
  EXPECT_EQ(of({{kRetrying, "", "T"}, {kBacklog, "", "T"}, {kBlocked, "", "T"}}), "");
  EXPECT_EQ(checks({.groups = {{.waiting_ms = kOldBacklogMs, .reasons = {{kBlocked, "", "T"}}}}}),
            "stuck-consumer");
}

TEST(DoctorRules, ARefusalIsNotSilence) {
  const std::string found = checks({.brokers = {{.error = "broker: no (NO_PERMISSION, 16)"}}});
  EXPECT_TRUE(found.contains("no-permission") && !found.contains("no-answer")) << found;
}

TEST(DoctorRules, AnOpenTransactionIsOverdueAfterTwoChecksOrALongTime) {
  const auto of = [](std::int64_t age_ms, std::int32_t checked, std::int64_t total = 1) {
    return checks(
        {.transactions = {{.open = total, .oldest_open = {{"T", "P", "id", age_ms, checked}}}}});
  };
  EXPECT_EQ(of(kPatienceMs - 1, 1, 5000), "");
  EXPECT_EQ(of(0, 2), "open-transactions");
  EXPECT_EQ(of(kPatienceMs, 0), "open-transactions");
  EXPECT_EQ(of(kPatienceMs, 0, 2), "open-transactions limit-reached");
}

TEST(DoctorRules, DiscardedTransactionsAreSummedOverBrokerSets) {
  Survey survey{.transactions = {{.discarded = 1, .newest_discarded = {{"T", "P", "older", 9}}},
                                 {.discarded = 1, .newest_discarded = {{"T", "P", "newer", 1}}}}};
  ASSERT_EQ(checks(survey), "discarded-transactions");
  const Finding finding = diagnose(survey, kPatienceMs).front();
  EXPECT_EQ(finding.subject.text(), "topic T");
  EXPECT_TRUE(finding.what.ends_with("Discarded: 2.")) << finding.what;
  EXPECT_TRUE(finding.remedy.ends_with("trace newer")) << finding.remedy;
  survey.transactions.front().discarded = 500;
  EXPECT_EQ(checks(survey), "discarded-transactions limit-reached");
}

TEST(DoctorRules, AQuotaThatSeveralBrokersReachIsOneFinding) {
  protocol::ReachedLimit delays{protocol::QuotaKind::kTopic, "*", "T",
                                protocol::QuotaLimit::kSendBytes, 5};
  protocol::ReachedLimit rejects = delays;
  rejects.rejects = true;
  const Survey survey{.brokers = {{.reached_limits = {rejects}}, {.reached_limits = {delays}}}};
  ASSERT_EQ(checks(survey), "quota-reached");
  const Finding finding = diagnose(survey, kPatienceMs).front();
  EXPECT_EQ(finding.subject.text(), "topic T");
  EXPECT_EQ(finding.what, "The quota of topic * rejects sends: sendBytes=5.");
}

TEST(Doctor, ReportsAMemberWhoseStateDiffers) {
  test::FakeCluster cluster;
  for (const std::string differences : {"0", "1"}) {
    protocol::KVTable runtime;
    runtime.table = {{"gantryStateDifferences", differences}};
    protocol::Command response = protocol::Command::response(0, "");
    response.body = runtime.to_json();
    cluster.server().on(protocol::RequestCode::kGetBrokerRuntimeInfo, response);
    const test::Ran ran = test::run_gantry(cluster, {"doctor"});
    EXPECT_EQ(ran.out.contains("[state-differs]"), differences == "1") << ran.out << ran.err;
  }
}

TEST(DoctorRules, ALimitIsReported) {
  EXPECT_EQ(checks({.groups = {{.notes = {"Only some topics were examined."}}}}), "limit-reached");
}

}  // namespace
}  // namespace gantry::cli
