// SPDX-License-Identifier: Apache-2.0
// /metrics/exporter of a broker against rocketmq-exporter's families, and the bound on the series
// of both pages.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <future>
#include <set>
#include <sstream>

#include "net/remoting_client.h"
#include "protocol/consumer_running_info.h"
#include "protocol/heartbeat.h"
#include "runtime/shard.h"
#include "tests/support/metrics_page.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using namespace gantry::testing;
using protocol::RequestCode;

constexpr std::chrono::seconds kScrapeTimeout{10};

std::map<std::string, std::set<std::string>> exporter_families() {
  std::map<std::string, std::set<std::string>> found;
  std::ifstream file(GANTRY_BROKER_FIXTURES "/exporter_metrics.tsv");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    std::istringstream columns(line);
    std::string name, labels, label;
    columns >> name >> labels;
    std::istringstream list(labels);
    while (std::getline(list, label, ',')) found[name].insert(label);
  }
  return found;
}

// A consumer of group G, topic T, that answers what a broker asks it.
class Consumer final : public net::ConnectionHandler {
 public:
  explicit Consumer(const BrokerRig& rig)
      : address_("127.0.0.1:" + std::to_string(rig.remoting_port())) {
    shard_.start();
    shard_.call([this] { client_ = std::make_unique<net::RemotingClient>(shard_, this); });
  }
  ~Consumer() override {
    shard_.call([this] { client_.reset(); });
    shard_.stop();
    shard_.join();
  }

  void heartbeat() {
    protocol::HeartbeatData data;
    data.client_id = "10.0.0.5@77";
    data.producer_groups = {"P"};
    protocol::ConsumerData consumer;
    consumer.group_name = "G";
    for (const char* topic : {"T", "%RETRY%G"}) {
      protocol::SubscriptionData subscription;
      subscription.topic = topic;
      subscription.sub_string = "*";
      consumer.subscriptions.push_back(subscription);
    }
    data.consumers = {consumer};
    protocol::Command request =
        protocol::Command::request(protocol::to_int(RequestCode::kHeartBeat));
    request.body = data.to_json();
    std::promise<int> code;
    shard_.call([&] {
      client_->call(address_, request, kScrapeTimeout,
                    [&](const Result<protocol::Command>& answer) {
                      code.set_value(answer ? answer->code : -1);
                    });
    });
    ASSERT_EQ(code.get_future().get(), 0);
  }

  // Queues that it says to hold, and its rate in T.
  std::vector<protocol::MessageQueue> queues;

  void on_request(net::Connection& connection, protocol::CommandView& request) override {
    if (request.code != protocol::to_int(RequestCode::kGetConsumerRunningInfo)) return;
    protocol::ConsumerRunningInfo info;
    for (const auto& queue : queues) info.queues[queue];
    info.status["T"] = {.pull_rt = 3, .consume_ok_tps = 12.5, .consume_failed_messages = 4};
    protocol::Command answer = protocol::Command::response(0, "");
    answer.opaque = request.opaque;
    answer.body = info.to_json();
    connection.send(answer);
  }

 private:
  const std::string address_;
  runtime::Shard shard_{"consumer"};
  std::unique_ptr<net::RemotingClient> client_;
};

class ExporterMetricsTest : public ::testing::Test {
 protected:
  void start() {
    rig.start();
    rig.create_topic("T", 2);
  }
  void pull_and_commit(const std::string& topic, const std::string& group, int offset) {
    ASSERT_EQ(rig.call(RequestCode::kPullMessage, {{"consumerGroup", group},
                                                   {"topic", topic},
                                                   {"queueId", "0"},
                                                   {"queueOffset", "0"},
                                                   {"maxMsgNums", "1"},
                                                   {"sysFlag", "4"},
                                                   {"commitOffset", "0"},
                                                   {"suspendTimeoutMillis", "0"},
                                                   {"subscription", "*"},
                                                   {"subVersion", "0"},
                                                   {"expressionType", "TAG"}})
                  .code,
              0);
    ASSERT_EQ(
        rig.call(RequestCode::kUpdateConsumerOffset, {{"consumerGroup", group},
                                                      {"topic", topic},
                                                      {"queueId", "0"},
                                                      {"commitOffset", std::to_string(offset)}})
            .code,
        0);
  }
  void send_back(const Sent& sent, const std::string& delay_level) {
    ASSERT_EQ(
        rig.call(RequestCode::kConsumerSendMsgBack, {{"offset", std::to_string(sent.position.v)},
                                                     {"group", "G"},
                                                     {"delayLevel", delay_level},
                                                     {"originTopic", "T"}})
            .code,
        0);
  }
  // Of the first series, of topic T where there is one for each topic.
  std::optional<double> value(const std::string& name,
                              const std::string& path = "/metrics/exporter") const {
    for (const std::string& line : lines_of(rig.http_get(path))) {
      if (!line.starts_with(name + "{")) continue;
      const Sample sample = parse_sample(line);
      const auto topic = sample.labels.find("topic");
      if (topic == sample.labels.end() || topic->second == "T") return sample.value;
    }
    return std::nullopt;
  }
  // Scrapes until `name` is there: rates are sampled every ten seconds, consumers are asked for the
  // next scrape.
  bool appears(const std::string& name) {
    const auto end = std::chrono::steady_clock::now() + 2 * kScrapeTimeout;
    while (!value(name)) {
      if (std::chrono::steady_clock::now() > end) return false;
    }
    return true;
  }

  BrokerRig rig;
};

TEST_F(ExporterMetricsTest, HasAllFamiliesOfTheExporter) {
  start();
  Consumer consumer(rig);
  consumer.heartbeat();
  const Sent sent = rig.send("T", "body");
  pull_and_commit("T", "G", 0);
  send_back(sent, "-1");  // to the dead letters
  send_back(sent, "3");   // makes the retry topic
  ASSERT_TRUE(appears("rocketmq_client_consume_rt"));
  ASSERT_TRUE(appears("rocketmq_producer_tps"));

  const Families shown = families(rig.http_get("/metrics/exporter"));
  std::size_t present = 0;
  for (const auto& [name, labels] : exporter_families()) {
    const auto family = shown.find(name);
    // Of other members: a set of one has none.
    if (name == "rocketmq_broker_commitlog_diff") continue;
    ASSERT_NE(family, shown.end()) << name;
    ++present;
    EXPECT_EQ(family->second.type, "gauge") << name;
    std::set<std::string> more = family->second.labels;
    for (const std::string& label : labels)
      EXPECT_EQ(more.erase(label), 1U) << name << ' ' << label;
    more.erase("cluster");
    more.erase("broker");
    EXPECT_THAT(more, ::testing::IsEmpty()) << name;
  }
  EXPECT_EQ(present, 88U);
  EXPECT_THAT(rig.http_get("/metrics/exporter"),
              ::testing::ContainsRegex("\nrocketmq_group_dlqdiff[^\n]* 1\n"));
  EXPECT_EQ(shown.size(), present + 1);  // gantry_metrics_left_out
}

TEST_F(ExporterMetricsTest, ValuesAreThoseOfTheGroup) {
  start();
  for (int i = 0; i < 5; ++i) rig.send("T", "a");
  pull_and_commit("T", "G", 2);
  EXPECT_EQ(value("rocketmq_producer_offset"), 5);
  EXPECT_EQ(value("rocketmq_consumer_offset"), 2);
  EXPECT_EQ(value("rocketmq_group_diff"), 3);
  EXPECT_EQ(value("rocketmq_brokeruntime_msg_put_total_today_now"), 5);
  EXPECT_EQ(value("rocketmq_group_retrydiff"), std::nullopt);
}

TEST_F(ExporterMetricsTest, RetriesThatNobodyHasPulledAreLag) {
  rig.config.message_delay_level = "1s";
  start();
  const Sent sent = rig.send("T", "body");
  pull_and_commit("T", "G", 1);
  send_back(sent, "1");
  EXPECT_TRUE(rig.eventually([&] {
    return ::testing::Value(rig.http_get("/metrics/exporter"),
                            ::testing::ContainsRegex("\nrocketmq_group_retrydiff[^\n]* 1\n"));
  }));
}

TEST_F(ExporterMetricsTest, OneBrokerOfSeveralShowsWhatAConsumerSays) {
  start();
  Consumer consumer(rig);
  consumer.queues = {{"T", rig.config.broker_name, 0}, {"T", "zzz", 0}};
  consumer.heartbeat();
  ASSERT_TRUE(appears("rocketmq_client_consume_ok_msg_tps"));
  EXPECT_EQ(value("rocketmq_client_consume_ok_msg_tps"), 12.5);
  EXPECT_EQ(value("rocketmq_client_consume_fail_msg_count"), 4);
}

TEST_F(ExporterMetricsTest, SeriesBeyondTheLimitAreLeftOutByName) {
  rig.config.metrics_series_max = 1000;
  start();
  constexpr int kGroups = 400;  // each with three series and more
  rig.send("T", "a");
  for (int i = 0; i < kGroups; ++i) pull_and_commit("T", "G" + std::to_string(1000 + i), 0);
  for (const char* path : {"/metrics", "/metrics/exporter"}) {
    const std::string text = rig.http_get(path);
    std::int64_t series = 0;
    for (const std::string& line : lines_of(text)) series += !line.empty() && line[0] != '#';
    EXPECT_GT(series, 1000) << path;
    EXPECT_LT(series, 1500) << path;  // with what is of the broker itself
    EXPECT_THAT(text, ::testing::HasSubstr("\"G1000\"")) << path;
    EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr("\"G1399\""))) << path;
    EXPECT_GT(value("gantry_metrics_left_out", path).value_or(0), 0) << path;
  }
}

TEST_F(ExporterMetricsTest, ManyTopicsOfOneGroupAreAllThere) {
  start();
  constexpr int kTopics = 60;  // more than two turns of the shard
  for (int i = 0; i < kTopics; ++i) {
    const std::string topic = "T" + std::to_string(100 + i);
    rig.create_topic(topic);
    rig.send(topic, "a");
    pull_and_commit(topic, "G", 0);
  }
  int seen = 0;
  for (const std::string& line : lines_of(rig.http_get("/metrics"))) {
    seen += line.starts_with("rocketmq_consumer_lag_messages{") ? 1 : 0;
  }
  EXPECT_EQ(seen, kTopics);
  EXPECT_EQ(value("gantry_metrics_left_out", "/metrics"), 0);
}

}  // namespace
}  // namespace gantry::broker::test
