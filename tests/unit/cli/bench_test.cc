// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>

#include "cli/bench/grpc_messages.h"
#include "cli/bench/load_stats.h"
#include "protocol/batch.h"
#include "protocol/heartbeat.h"
#include "tests/unit/cli/fake_cluster.h"

namespace gantry::test {
namespace {

using nlohmann::json;
using protocol::RequestCode;
using protocol::ResponseCode;
using testing::HasSubstr;

class BenchTest : public testing::Test {
 protected:
  BenchTest() { cluster_.add_topic("orders", 4); }
  FakeCluster cluster_;
};

TEST_F(BenchTest, SendsExactlyTheCount) {
  const Ran ran = run_gantry(cluster_, {"bench", "produce", "orders", "--count", "203", "--size",
                                        "100", "--connections", "3", "--threads", "2", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["messages"], 203);
  EXPECT_EQ(shown["bytes"], 20'300);
  EXPECT_EQ(shown["errors"], 0);
  EXPECT_GT(shown["latencyUs"]["p99"], 0);
  const auto bodies = cluster_.bodies("orders");
  EXPECT_EQ(bodies.size(), 203U);
  EXPECT_EQ(bodies[0].size(), 100U);
}

TEST_F(BenchTest, ABatchIsOneRequest) {
  std::vector<std::size_t> batches;
  cluster_.server().on(
      RequestCode::kSendBatchMessage,
      [&](const protocol::Command& request) -> std::optional<protocol::Command> {
        const auto items = protocol::decode_batch(request.body);
        batches.push_back(items ? items->size() : 0);
        return success().with("msgId", "M").with("queueId", 0).with("queueOffset", 0);
      });
  const Ran ran = run_gantry(cluster_, {"bench", "produce", "orders", "--count", "70", "--batch",
                                        "32", "--connections", "1", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(json::parse(ran.out)["messages"], 70);
  EXPECT_EQ(batches, (std::vector<std::size_t>{32, 32, 6}));
}

TEST_F(BenchTest, FewerMessagesThanConnections) {
  const Ran ran = run_gantry(
      cluster_, {"bench", "produce", "orders", "--count", "2", "--connections", "8", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(json::parse(ran.out)["messages"], 2);
}

TEST_F(BenchTest, KeepsToTheRate) {
  const Ran ran = run_gantry(cluster_, {"bench", "produce", "orders", "--seconds", "1", "--rate",
                                        "100", "--connections", "2", "--progress"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const auto sent = cluster_.bodies("orders").size();
  EXPECT_GT(sent, 50U);
  EXPECT_LE(sent, 103U);
  EXPECT_THAT(ran.err, HasSubstr("sent/s"));
  EXPECT_THAT(ran.out, HasSubstr("p99.9"));
}

TEST_F(BenchTest, FailuresAreCountedAndCodeOne) {
  cluster_.server().on(RequestCode::kSendMessageV2,
                       refuse(ResponseCode::kNoPermission, "read only"));
  const Ran ran = run_gantry(cluster_, {"bench", "produce", "orders", "--count", "4",
                                        "--connections", "1", "--inflight", "2", "--json"});
  EXPECT_EQ(ran.code, 1);
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["messages"], 0);
  EXPECT_EQ(shown["errors"], 4);
  ASSERT_EQ(shown["errorKinds"].size(), 1U);
  EXPECT_EQ(shown["errorKinds"][0]["count"], 4);
  EXPECT_THAT(ran.err, HasSubstr("read only"));
}

TEST(LoadStats, TextsThatDifferInNumbersAreOneKind) {
  cli::LoadStats stats;
  stats.count_error("broker b:1: in queue 203 ms, size 86");
  stats.count_error("broker b:1: in queue 7 ms, size 5");
  stats.count_error("something else");
  cli::LoadStats all;
  all.merge(stats);
  all.merge(stats);
  EXPECT_EQ(all.errors, 6);
  ASSERT_EQ(all.error_kinds.size(), 2U);
  EXPECT_EQ(all.error_kinds.begin()->second.count, 4);
  EXPECT_EQ(all.error_kinds.begin()->second.example, "broker b:1: in queue 203 ms, size 86");
}

TEST_F(BenchTest, ReadsToTheEnd) {
  for (int i = 0; i < 90; ++i) cluster_.add_message("orders", i % 4, {});
  const Ran ran =
      run_gantry(cluster_, {"bench", "consume", "orders", "--connections", "3", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["messages"], 90);
  EXPECT_EQ(shown["bytes"], 450);
}

TEST_F(BenchTest, PopCountsWhatIsAcknowledged) {
  TestMessage first;
  first.queue_id = 1;
  first.offset = 5;
  TestMessage second = first;
  second.offset = 6;
  int pops = 0;
  cluster_.server().on(RequestCode::kPopMessage,
                       [&](const protocol::Command&) -> std::optional<protocol::Command> {
                         if (++pops > 1) return std::nullopt;  // held
                         return with_body(record(first) + record(second))
                             .with("popTime", 1700)
                             .with("invisibleTime", 60'000)
                             .with("reviveQid", 0)
                             .with("startOffsetInfo", "0 1 5")
                             .with("msgOffsetInfo", "0 1 5,6");
                       });
  cluster_.server().on(RequestCode::kAckMessage, [](const protocol::Command& request) {
    return request.find("offset") == "5" ? success() : refuse(ResponseCode::kNoMessage, "gone");
  });
  const Ran ran = run_gantry(
      cluster_, {"bench", "pop", "orders", "--connections", "1", "--count", "1", "--json"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("gone"));
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["messages"], 1);
  EXPECT_EQ(shown["bytes"], 10);
  EXPECT_EQ(shown["errors"], 1);
}

TEST_F(BenchTest, ARequestWithoutAReplyIsAFailure) {
  cluster_.server().on(RequestCode::kHeartBeat, success());
  const Ran ran = run_gantry(cluster_, {"bench", "request", "orders", "--count", "2",
                                        "--connections", "1", "--timeout", "100", "--json"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("no reply within 100 ms"));
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["messages"], 0);
  EXPECT_EQ(shown["errors"], 2);
}

TEST_F(BenchTest, EndToEndMeasuresEveryMessageOfItsRun) {
  cluster_.add_message("orders", 0, {});  // of somebody else
  const Ran ran = run_gantry(cluster_, {"bench", "e2e", "orders", "--count", "50", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["sent"]["messages"], 50);
  EXPECT_EQ(shown["received"]["messages"], 50);
  EXPECT_GT(shown["received"]["endToEndUs"]["max"], 0);
}

TEST_F(BenchTest, EndToEndMissesNothingThatArrivedInTheWarmUp) {
  const Ran ran = run_gantry(
      cluster_, {"bench", "e2e", "orders", "--warmup", "0.1", "--seconds", "0.1", "--json"});
  EXPECT_EQ(ran.code, 0) << ran.err;
}

TEST_F(BenchTest, ASilentBrokerIsAFailure) {
  cluster_.server().on(
      RequestCode::kSendMessageV2,
      [](const protocol::Command&) -> std::optional<protocol::Command> { return std::nullopt; });
  const Ran ran = run_gantry(cluster_, {"bench", "produce", "orders", "--count", "2",
                                        "--connections", "1", "--timeout", "300", "--json"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("no response from"));
  EXPECT_EQ(json::parse(ran.out)["errors"], 2);
}

TEST_F(BenchTest, EveryGroupOfAnApplicationGetsEveryMessage) {
  cluster_.add_topic("payments", 2);
  cluster_.server().on(RequestCode::kHeartBeat, success());
  const Ran ran = run_gantry(cluster_, {"bench", "app", "orders", "payments", "orders", "--count",
                                        "36", "--connections", "3", "--groups", "3", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["sent"]["messages"], 36);
  EXPECT_EQ(shown["received"]["messages"], 108);
  EXPECT_EQ(cluster_.bodies("orders").size() + cluster_.bodies("payments").size(), 39U)
      << "and one to open each connection";
  EXPECT_THAT(cluster_.bodies("payments").size(),
              testing::AllOf(testing::Ge(12U), testing::Le(15U)));
}

TEST_F(BenchTest, AnApplicationSendsLikeTheJavaClient) {
  std::mutex mutex;
  protocol::Command last;
  cluster_.server().on(RequestCode::kHeartBeat, success());
  cluster_.server().on(RequestCode::kSendMessageV2, [&](const protocol::Command& request) {
    const std::lock_guard lock(mutex);
    last = request;
    return refuse(ResponseCode::kNoPermission, "read only");
  });
  const Ran ran =
      run_gantry(cluster_, {"bench", "app", "orders", "--count", "1", "--connections", "1"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("read only"));
  const std::lock_guard lock(mutex);
  std::string fields;
  for (const auto& [name, value] : last.ext) fields += name;
  EXPECT_EQ(fields, "abcdefghijkmn");
  EXPECT_THAT(std::string(last.find("i").value_or("")),
              testing::AllOf(HasSubstr("KEYS\x01key-"), HasSubstr("TAGS\x01tag")));
}

TEST_F(BenchTest, APushConsumerSubscribesByHeartbeatAndCommitsWithItsPull) {
  cluster_.add_topic("single", 1);
  cluster_.add_message("single", 0, {});
  std::atomic<int> heartbeats = 0, pulls = 0;
  cluster_.server().on(RequestCode::kHeartBeat, [&](const protocol::Command& request) {
    const auto consumer = protocol::HeartbeatData::from_json(request.body).value().consumers.at(0);
    EXPECT_EQ(consumer.group_name, "GANTRY_BENCH_PUSH_1");
    EXPECT_EQ(consumer.subscriptions.at(0).topic, "single");
    ++heartbeats;
    return success();
  });
  cluster_.server().on(RequestCode::kPullMessage,
                       [&](const protocol::Command& request) -> std::optional<protocol::Command> {
                         EXPECT_EQ(heartbeats, 1);
                         EXPECT_EQ(request.find("sysFlag"), "3");
                         EXPECT_EQ(request.find("commitOffset"), "1");
                         EXPECT_EQ(request.find("subscription"), std::nullopt);
                         ++pulls;
                         return std::nullopt;  // held
                       });
  const Ran ran = run_gantry(
      cluster_, {"bench", "app", "single", "--count", "1", "--groups", "1", "--timeout", "1000"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("1 messages that were sent have not arrived"));
  EXPECT_EQ(pulls, 1);
}

TEST_F(BenchTest, ARefusedHeartbeatIsAFailure) {
  cluster_.server().on(RequestCode::kHeartBeat,
                       refuse(ResponseCode::kNoPermission, "not this group"));
  const Ran ran =
      run_gantry(cluster_, {"bench", "app", "orders", "--count", "1", "--timeout", "1000"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("not this group"));
}

TEST_F(BenchTest, ADelayCountsFromWhenTheSendWasDue) {
  // Each send takes at least 20 ms, so the tenth, due after 9 ms, is answered after 200 ms.
  cluster_.server().on(RequestCode::kSendMessageV2, [](const protocol::Command&) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    return success();
  });
  const Ran ran = run_gantry(cluster_, {"bench", "produce", "orders", "--count", "10", "--rate",
                                        "1000", "--connections", "1", "--inflight", "1", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_GE(json::parse(ran.out)["latencyUs"]["max"], 190'000);
}

TEST(GrpcMessages, AResponseThatIsCutOrMalformedIsAnError) {
  using namespace std::string_view_literals;
  const auto whole = "\0\0\0\0\x06\x0a\x04\x08\xa0\x9c\x01"sv;  // the status 20000
  EXPECT_TRUE(cli::parse_grpc_status(whole));
  EXPECT_TRUE(cli::parse_grpc_deliveries(whole));
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(cli::parse_grpc_status(whole.substr(0, size))) << size;
    EXPECT_FALSE(cli::parse_grpc_deliveries(whole.substr(0, size))) << size;
  }
  EXPECT_FALSE(cli::parse_grpc_status("\0\0\0\0\x06\x0a\x7f\x08\xa0\x9c\x01"sv));
  EXPECT_FALSE(cli::parse_grpc_status("\0\0\0\0\x03\xff\xff\xff"sv));
}

TEST_F(BenchTest, WrongUsageOfApp) {
  for (const auto& [option, value] :
       std::vector<std::pair<std::string, std::string>>{{"--rate", "0"},
                                                        {"--rate", "nan"},
                                                        {"--groups", "0"},
                                                        {"--connections", "0"},
                                                        {"--size", "big"},
                                                        {"--grpc", "no-port"},
                                                        {"--grpc", ""}}) {
    const Ran ran = run_gantry(cluster_, {"bench", "app", "orders", option, value});
    EXPECT_EQ(ran.code, 2) << option;
    EXPECT_THAT(ran.err, HasSubstr(option));
  }
  EXPECT_THAT(run_gantry(cluster_, {"bench", "app", "--grpc", "127.0.0.1:1"}).err,
              HasSubstr("--grpc needs a topic"));
  EXPECT_EQ(run_gantry(cluster_, {"bench", "app", "orders", "nothing"}).code, 3);
}

TEST_F(BenchTest, WrongUsage) {
  EXPECT_EQ(run_gantry(cluster_, {"bench", "produce", "orders", "--size", "big"}).code, 2);
  EXPECT_EQ(run_gantry(cluster_, {"bench", "consume", "orders", "--from", "then"}).code, 2);
  EXPECT_EQ(run_gantry(cluster_, {"bench", "produce", "orders", "-p", "TAGS=x"}).code, 2);
  EXPECT_EQ(run_gantry(cluster_, {"bench", "produce", "orders", "--deliver-after", "soon"}).code,
            2);
  EXPECT_EQ(
      run_gantry(cluster_, {"bench", "produce", "orders", "--deliver-after", "1h", "--batch", "8"})
          .code,
      2);
  EXPECT_EQ(run_gantry(cluster_, {"bench", "produce", "nothing"}).code, 3);
}

}  // namespace
}  // namespace gantry::test
