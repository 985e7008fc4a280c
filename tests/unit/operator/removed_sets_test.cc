// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/removed_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

class RemovedSetsTest : public ::testing::Test {
 protected:
  RemovedSetsTest() { config.broker_names = {"b-0"}; }

  Condition look(const std::set<std::string>& drained = {}) {
    const Json sets = Json::parse(R"([{"name": "b-0", "leader": "l:1"}])");
    const RemovedSets found = find_removed_sets(config, status, sets, drained);
    status = {{"brokerSets", sets}, {"undrainedSets", found.undrained}};
    return found.condition;
  }

  config::OperatorConfig config;
  Json status = Json::parse(R"({"undrainedSets": {"b-1": 7}})");
};

TEST_F(RemovedSetsTest, ASetIsReportedUntilItReturns) {
  look();
  EXPECT_THAT(look().message,
              HasSubstr("b-1 was removed without draining (last consumer lag: 7). To read"));
  config.broker_names.emplace_back("b-1");
  EXPECT_EQ(look().status, Truth::kNo);
}

TEST_F(RemovedSetsTest, DroppingItEndsTheReportForGood) {
  config.dropped_brokers = {"b-1"};
  EXPECT_EQ(look().status, Truth::kNo);
  config.dropped_brokers.clear();
  EXPECT_EQ(look().status, Truth::kNo);
}

TEST_F(RemovedSetsTest, ADrainCountsOnlyIfItFinishes) {
  config.leaving_brokers = {"b-1=mq-broker-1"};
  EXPECT_EQ(look().status, Truth::kNo);
  config.leaving_brokers.clear();
  EXPECT_EQ(look().status, Truth::kYes);
  EXPECT_EQ(look({"b-1"}).status, Truth::kNo);
  EXPECT_EQ(look().status, Truth::kNo);
}

}  // namespace
}  // namespace gantry::ops
