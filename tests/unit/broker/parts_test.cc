// SPDX-License-Identifier: Apache-2.0
// The parts of a broker that decide without a log or a socket.
#include <gtest/gtest.h>

#include <array>

#include "broker/common/memory_budgets.h"
#include "broker/common/stats_item.h"
#include "broker/frontend/remoting/send_fields.h"
#include "broker/messaging/append/client_properties.h"
#include "broker/messaging/lock/queue_locks.h"
#include "broker/messaging/read/message_filter.h"
#include "broker/messaging/read/pull_request.h"
#include "protocol/codes.h"
#include "protocol/properties.h"
#include "state/state_machine.h"

namespace gantry::broker {
namespace {

TEST(MemoryShares, MessagesCountAsInMemoryWithinARatioOfIt) {
  config::BrokerConfig config;
  EXPECT_EQ(in_memory_bytes(config, 1000), 400);
  config.access_message_in_memory_max_ratio = 0;
  EXPECT_EQ(in_memory_bytes(config, 1000), 0);
}

class ClientPropertiesTest : public ::testing::Test {
 protected:
  ClientProperties rewrite(std::string_view text) {
    broker_.set("Region", true, "Cluster");
    return rewrite_properties(text, broker_, ids_, system_clock(), out_);
  }
  BrokerProperties broker_;
  protocol::UniqueIdGenerator ids_{*protocol::RecordHost::parse("10.0.0.1", 1), 1, 1};
  std::string out_;
};

TEST_F(ClientPropertiesTest, AddsWhatTheBrokerSays) {
  const auto p = rewrite("KEYS\x01k\x02UNIQ_KEY\x01u1\x02");
  EXPECT_EQ(p.uniq_key, "u1");
  EXPECT_EQ(protocol::find_property(out_, "MSG_REGION"), "Region");
  EXPECT_EQ(protocol::find_property(out_, "TRACE_ON"), "true");
  EXPECT_EQ(protocol::find_property(out_, "CLUSTER"), "Cluster");
  EXPECT_EQ(protocol::find_property(out_, "KEYS"), "k");
}

TEST_F(ClientPropertiesTest, ClientsCannotSayWhatIsOurs) {
  rewrite(
      "__CRC32#\x01"
      "1234567890\x02__GANTRY_STEP\x01x\x02POP_CK\x01y\x02"
      "CLUSTER\x01mine\x02MSG_REGION\x01r\x02"
      "TRACE_ON\x01no\x02");
  EXPECT_FALSE(protocol::find_property(out_, "__CRC32#"));
  EXPECT_FALSE(protocol::find_property(out_, "__GANTRY_STEP"));
  EXPECT_FALSE(protocol::find_property(out_, "POP_CK"));
  EXPECT_EQ(protocol::find_property(out_, "CLUSTER"), "Cluster");
}

TEST_F(ClientPropertiesTest, EntriesAroundDroppedOnesStayInOrder) {
  const auto p = rewrite(
      "x\x01y\x02z\x01z\x02POP_CK\x01y\x02no value\x02k\x01v\x02\x02UNIQ_KEY\x01u1\x02l\x01w");
  EXPECT_EQ(p.uniq_key, "u1");
  EXPECT_EQ(out_, "x\x01y\x02z\x01z\x02k\x01v\x02UNIQ_KEY\x01u1\x02l\x01w\x02" +
                      std::string(broker_.text()));
}

TEST_F(ClientPropertiesTest, ReservedNamesOfAnyLengthAreDropped) {
  for (std::string name = "__GANTRY"; name.size() < 32; name += 'X') {
    rewrite(name + "\x01x\x02");
    EXPECT_FALSE(protocol::find_property(out_, name)) << name;
  }
}

TEST_F(ClientPropertiesTest, MakesAUniqueKeyAndReadsTheRest) {
  const auto p = rewrite(
      "DELAY\x01"
      "3\x02WAIT\x01"
      "false\x02"
      "empty\x01\x02TRAN_MSG\x01true\x02");
  EXPECT_EQ(p.uniq_key.size(), 32U);
  EXPECT_EQ(p.delay_level, 3);
  EXPECT_TRUE(p.transaction);
  EXPECT_FALSE(protocol::find_property(out_, "empty"));
}

protocol::CommandView request(std::int32_t code, std::initializer_list<protocol::ExtField> fields) {
  protocol::CommandView view;
  view.code = code;
  view.version = protocol::kVersion;
  for (const auto& f : fields) view.ext.add(f.key, f.value);
  return view;
}

TEST(SendRequest, BothSpellings) {
  const auto letters = read_send(request(310, {{"a", "g"},
                                               {"b", "T"},
                                               {"c", "TBW102"},
                                               {"d", "4"},
                                               {"e", "2"},
                                               {"f", "0"},
                                               {"g", "55"},
                                               {"h", "7"},
                                               {"i", "p"},
                                               {"j", "1"},
                                               {"l", "16"},
                                               {"m", "true"}}));
  ASSERT_TRUE(letters);
  EXPECT_EQ(letters->topic, "T");
  EXPECT_EQ(letters->queue_id, 2);
  EXPECT_EQ(letters->max_reconsume_times, 16);
  EXPECT_TRUE(letters->batch);
  const auto names = read_send(request(10, {{"producerGroup", "g"},
                                            {"topic", "T"},
                                            {"defaultTopic", "TBW102"},
                                            {"defaultTopicQueueNums", "4"},
                                            {"queueId", "-1"},
                                            {"sysFlag", "0"},
                                            {"bornTimestamp", "55"},
                                            {"flag", "7"}}));
  ASSERT_TRUE(names);
  EXPECT_EQ(names->queue_id, -1);
  EXPECT_FALSE(names->batch);
}

TEST(SendRequest, NamesWhatIsMissingOrWrong) {
  const auto missing = read_send(request(310, {{"a", "g"}}));
  ASSERT_FALSE(missing);
  EXPECT_NE(missing.error().message.find("topic"), std::string::npos);
  const auto wrong = read_send(request(310, {{"e", "two"}}));
  ASSERT_FALSE(wrong);
  EXPECT_NE(wrong.error().message.find("queueId"), std::string::npos);
}

TEST(MessageFilter, MatchesByHash) {
  const auto data = protocol::build_subscription("T", "TagA || TagB", "TAG");
  ASSERT_TRUE(data);
  const MessageFilter filter(*data);
  EXPECT_TRUE(filter.matches(protocol::tags_code("TagA")));
  EXPECT_TRUE(filter.matches(protocol::tags_code("TagB")));
  EXPECT_FALSE(filter.matches(protocol::tags_code("TagC")));
  EXPECT_FALSE(filter.matches(0));
  EXPECT_TRUE(MessageFilter().matches(0));
}

TEST(QueueLocks, OneOwnerUntilTheLeaseEnds) {
  QueueLocks locks(60000);
  const protocol::MessageQueue q0{"T", "b", 0}, q1{"T", "b", 1};
  EXPECT_EQ(locks.lock("g", "c1", {q0, q1}, 0).size(), 2U);
  EXPECT_TRUE(locks.lock("g", "c2", {q0}, 60000).empty());
  EXPECT_EQ(locks.lock("g", "c1", {q0}, 50000).size(), 1U);      // renewed
  EXPECT_EQ(locks.lock("g", "c2", {q0, q1}, 60001).size(), 1U);  // q1 ran out
  locks.unlock("g", "c1", {q0});
  EXPECT_EQ(locks.lock("g", "c2", {q0}, 60002).size(), 1U);
  EXPECT_TRUE(locks.any_held("g", 60002));
  EXPECT_FALSE(locks.any_held("g", 999999));
  EXPECT_FALSE(locks.any_held("other", 0));
}

TEST(QueueLocks, AreBoundedInAllAndRenewedBeyondThat) {
  QueueLocks locks(60000);
  std::vector<protocol::MessageQueue> all;
  for (std::size_t i = 0; i <= QueueLocks::kMax; ++i) {
    all.push_back({"T", "b", static_cast<std::int32_t>(i)});
  }
  EXPECT_EQ(locks.lock("g", "one", all, 0).size(), QueueLocks::kMax);
  EXPECT_EQ(locks.lock("g", "one", all, 1).size(), QueueLocks::kMax);
  EXPECT_TRUE(locks.lock("another", "two", {all.front()}, 1).empty());
  locks.unlock("g", "one", {all.front()});
  EXPECT_EQ(locks.lock("another", "two", {all.front()}, 1).size(), 1U);
}

// A leader that was 90 s ahead took every lock for expired and gave it away.
TEST(QueueLocks, RunTheirFullTimeAgainAtANewLeaderWhateverItsClockSays) {
  constexpr std::int64_t kGranted = 1'700'000'000'000;
  const protocol::MessageQueue q0{"T", "b", 0}, q1{"T", "b", 1};
  const std::vector<state::LockedQueue> both{locked_queue(q0), locked_queue(q1)};
  state::StateMachine machine;
  ASSERT_TRUE(machine.apply(
      LogPosition(10), state::lock_queues_command({kGranted, Term(1)}, "g", "c1", both, 0).body));
  QueueLocks locks(60000);
  locks.load(machine.locks(), 500'000);
  EXPECT_TRUE(locks.lock("g", "c2", {q0}, 560'000).empty());
  // The clock of this leader is behind: what it grants still counts as later.
  const std::int64_t stamp = locks.next_stamp(kGranted - 90'000);
  EXPECT_GT(stamp, kGranted);
  EXPECT_EQ(locks.lock("g", "c1", {q0}, 560'000).size(), 1U);
  EXPECT_LE(locks.void_before(560'000), kGranted) << "q1 is not void yet";
  EXPECT_EQ(locks.void_before(560'001), stamp) << "q1 is, q0 is not";
  EXPECT_EQ(locks.lock("g", "c2", {q0, q1}, 560'001).size(), 1U);
}

TEST(StatsItem, RatesOverTheLastMinute) {
  StatsItem item;
  EXPECT_EQ(item.minute().sum, 0);
  item.sample(100'000, 0, 0);
  for (int i = 1; i <= 20; ++i) item.sample(100'000 + i * 10'000, i * 50, i * 10);
  EXPECT_EQ(item.minute().sum, 300);
  EXPECT_DOUBLE_EQ(item.minute().tps, 5.0);
  EXPECT_DOUBLE_EQ(item.minute().avgpt, 5.0);
  RecentRate recent;
  for (int i = 0; i <= 20; ++i) recent.sample(100'000 + i * 10'000, i * 50);
  EXPECT_DOUBLE_EQ(recent.rate(10), 5.0);
  StatsItem fresh;  // counted before its first sample
  fresh.sample(50'000, 40, 4);
  EXPECT_EQ(fresh.minute().sum, 40);
}

}  // namespace
}  // namespace gantry::broker
