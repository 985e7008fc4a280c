// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/top/top_view.h"
#include "tests/unit/cli/fake_cluster.h"

namespace gantry::test {
namespace {

using cli::TopOrder;
using cli::TopPage;
using nlohmann::json;
using testing::HasSubstr;

TopPage page() {
  TopPage page;
  page.sets.push_back({"c1", "broker-a", "10.0.0.1:10911", 3, 12.5, 30, 0.25, ""});
  for (int i = 0; i < 30; ++i) {
    const std::string name = (i < 10 ? "0" : "") + std::to_string(i);
    page.topics.push_back({"topic-" + name, 1000, i * 1.5});
    page.groups.push_back({"group-" + name, i * 10, 0});
  }
  return page;
}

std::size_t lines_of(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

TEST(TopPage, BusiestFirstOrByName) {
  TopPage shown = page();
  sort_page(shown, TopOrder::kNumbers);
  EXPECT_EQ(shown.topics.front().topic, "topic-29");
  EXPECT_EQ(shown.groups.front().group, "group-29");
  sort_page(shown, TopOrder::kNames);
  EXPECT_EQ(shown.topics.front().topic, "topic-00");
  EXPECT_EQ(shown.groups.front().group, "group-00");
}

TEST(TopPage, FitsAndCountsWhatHasNoRoom) {
  for (const std::size_t lines : {9U, 24U, 50U}) {
    const std::string text = page_text(page(), lines);
    EXPECT_LE(lines_of(text), lines) << text;
    EXPECT_THAT(text, HasSubstr(" more\n"));
  }
  EXPECT_EQ(lines_of(page_text(page(), 1000)), 2U + 2 + 30 + 2 + 30);
  TopPage few = page();
  few.groups.resize(2);
  EXPECT_EQ(lines_of(page_text(few, 24)), 24U - 1) << "topics take the room of groups";
}

class TopTest : public testing::Test {
 protected:
  TopTest() {
    cluster_.add_topic("orders", 2);
    cluster_.add_topic("bills", 1);
    cluster_.add_message("orders", 0, {});
    cluster_.add_group("billing");
    cluster_.set_offset("billing", "orders", 0, 0);
  }
  FakeCluster cluster_;
};

TEST_F(TopTest, OnceAsJson) {
  const Ran ran = run_gantry(cluster_, {"top", "--json", "--interval", "0.01"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["brokerSets"][0]["leader"], cluster_.namesrv());
  EXPECT_EQ(shown["brokerSets"][0]["inPerS"], 12.5);
  EXPECT_EQ(shown["topics"].size(), 2U);
  EXPECT_EQ(shown["topics"][0]["topic"], "orders");
  EXPECT_EQ(shown["groups"][0]["lag"], 1);
}

TEST_F(TopTest, AsATextWhereThereIsNoTerminal) {
  const Ran ran = run_gantry(cluster_, {"top", "--interval", "0.01"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_THAT(ran.out, HasSubstr("broker-a"));
  EXPECT_THAT(ran.out, HasSubstr("billing"));
}

TEST_F(TopTest, KeysChangeTheOrderAndEndIt) {
  std::vector<std::string> pages;
  const Ran ran = run_on_screen(cluster_, {"top"}, "nbq", pages);
  EXPECT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(ran.out, "");
  ASSERT_EQ(pages.size(), 3U);
  const auto orders_first = [](const std::string& page) {
    return page.find("orders") < page.find("bills");
  };
  EXPECT_TRUE(orders_first(pages[0]));
  EXPECT_FALSE(orders_first(pages[1]));
  EXPECT_TRUE(orders_first(pages[2]));
}

TEST_F(TopTest, ALeaderThatDoesNotAnswerIsNamed) {
  cluster_.server().on(protocol::RequestCode::kGetBrokerRuntimeInfo,
                       refuse(protocol::ResponseCode::kSystemError, "broken"));
  const Ran ran = run_gantry(cluster_, {"top", "--once", "--interval", "0.01"});
  EXPECT_EQ(ran.code, 4);
  EXPECT_THAT(ran.out, HasSubstr("no response"));
  EXPECT_THAT(ran.err, HasSubstr("the leader of broker-a does not respond"));
}

}  // namespace
}  // namespace gantry::test
