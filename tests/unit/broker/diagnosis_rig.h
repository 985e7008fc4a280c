// SPDX-License-Identifier: Apache-2.0
// A broker with the topic T, and consumers of the group G, each on a connection of its own.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "protocol/heartbeat.h"
#include "protocol/message_history.h"
#include "protocol/properties.h"
#include "state/commands.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {

class DiagnosisRig : public ::testing::Test {
 protected:
  using Code = protocol::RequestCode;
  using Filters = std::map<std::string, std::string>;  // by topic; with a '>', SQL92
  static constexpr std::chrono::seconds kPatience{30};

  DiagnosisRig() {
    rig_.config.enable_property_filter = true;
    rig_.config.message_history = true;
    rig_.start();
    rig_.create_topic("T");
    const auto level =
        ::testing::ContainsRegex("\ngantry_state_feature_level[^\n]* " +
                                 std::to_string(state::kSupportedFeatureLevel) + "\n");
    EXPECT_TRUE(
        rig_.eventually([&] { return ::testing::Matches(level)(rig_.http_get("/metrics")); }));
  }

  protocol::Command call_as(const std::string& client, Code code, const Fields& fields,
                            std::string body = {}) {
    auto& connection = connections_[client];
    if (!connection) {
      connection = net::BlockingClient::connect("127.0.0.1:" + std::to_string(rig_.remoting_port()),
                                                kPatience)
                       .value();
    }
    protocol::Command request = BrokerRig::request_of(code, fields);
    request.body = std::move(body);
    return connection->call(std::move(request), kPatience).value();
  }
  void join(const std::string& client, const Filters& filters,
            protocol::ConsumeType type = protocol::ConsumeType::kPassively,
            const std::string& group = "G") {
    protocol::HeartbeatData heartbeat;
    heartbeat.client_id = client;
    protocol::ConsumerData& consumer = heartbeat.consumers.emplace_back();
    consumer.group_name = group;
    consumer.consume_type = type;
    consumer.consume_from_where = protocol::ConsumeFromWhere::kFirstOffset;
    for (const auto& [topic, text] : filters) {
      consumer.subscriptions.push_back(
          protocol::build_subscription(topic, text, text.contains('>') ? "SQL92" : "TAG").value());
      consumer.subscriptions.back().sub_version = ++version_;
    }
    ASSERT_EQ(call_as(client, Code::kHeartBeat, {}, heartbeat.to_json()).code, 0);
    rig_.create_topic("Behind");  // waits until the group is committed
  }
  void leave(const std::string& client) {
    ASSERT_EQ(
        call_as(client, Code::kUnregisterClient, {{"clientID", client}, {"consumerGroup", "G"}})
            .code,
        0);
  }
  // The key is also the message's id.
  Sent put(const std::string& key, const std::string& tag = "A", const std::string& topic = "T",
           int queue = 0) {
    std::string properties;
    protocol::append_property(properties, protocol::property::kUniqKey, key);
    protocol::append_property(properties, protocol::property::kTags, tag);
    return rig_.send(topic, "x", properties, queue);
  }
  std::vector<Sent> put_many(int count) {
    std::vector<Sent> sent;
    for (int i = 0; i < count; ++i) sent.push_back(put("m" + std::to_string(i)));
    return sent;
  }
  void pull(const std::string& client, const std::string& filter = "*", std::int64_t offset = 0) {
    call_as(client, Code::kPullMessage,
            BrokerRig::pull_fields(
                "T", {{"subscription", filter}, {"queueOffset", std::to_string(offset)}}));
  }
  void commit(std::int64_t offset) {
    ASSERT_EQ(rig_.call(Code::kUpdateConsumerOffset, {{"consumerGroup", "G"},
                                                      {"topic", "T"},
                                                      {"queueId", "0"},
                                                      {"commitOffset", std::to_string(offset)}})
                  .code,
              0);
  }
  // -1 dead-letters the message.
  void send_back(const Sent& sent, int level = 18) {
    ASSERT_EQ(rig_.call(Code::kConsumerSendMsgBack, {{"group", "G"},
                                                     {"offset", std::to_string(sent.position.v)},
                                                     {"delayLevel", std::to_string(level)}})
                  .code,
              0);
  }

  BrokerRig rig_;

 private:
  std::map<std::string, std::unique_ptr<net::BlockingClient>> connections_;
  std::int64_t version_ = 0;
};

}  // namespace gantry::broker::test
