// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "protocol/message_id.h"
#include "tests/unit/cli/fake_cluster.h"

namespace gantry::test {
namespace {

using nlohmann::json;
using testing::HasSubstr;

class MessageTest : public testing::Test {
 protected:
  MessageTest() {
    cluster_.add_topic("orders", 2);
    TestMessage message;
    message.unique_id = "AC11000200B413B0AAC2A5B1B3E00000";
    message.tag = "paid";
    message.keys = "order-1 order-2";
    message.properties = {{"color", "red"}};
    cluster_.add_message("orders", 1, {});
    cluster_.add_message("orders", 1, message);
  }

  FakeCluster cluster_;
};

TEST_F(MessageTest, ByUniqueId) {
  const Ran ran = run_gantry(cluster_, {"message", "get", "AC11000200B413B0AAC2A5B1B3E00000",
                                        "--topic", "orders", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["queue"], 1);
  EXPECT_EQ(shown["offset"], 1);
  EXPECT_EQ(shown["tag"], "paid");
  EXPECT_EQ(shown["body"], "hello");
  EXPECT_EQ(shown["properties"]["color"], "red");
}

TEST_F(MessageTest, AUniqueIdNeedsItsTopic) {
  const Ran ran = run_gantry(cluster_, {"message", "get", "AC11000200B413B0AAC2A5B1B3E00000"});
  EXPECT_EQ(ran.code, 3);
  EXPECT_THAT(ran.err, HasSubstr("--topic TOPIC"));
}

TEST_F(MessageTest, ByOffsetId) {
  const auto host = protocol::RecordHost::parse("127.0.0.1", cluster_.server().port()).value();
  const std::string id = protocol::message_id(host, LogPosition(0));
  const Ran ran = run_gantry(cluster_, {"message", "get", id});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_THAT(ran.out, HasSubstr(id));
  EXPECT_THAT(ran.out, HasSubstr("\nhello\n"));
  EXPECT_EQ(
      run_gantry(cluster_, {"message", "get", protocol::message_id(host, LogPosition(7))}).code, 3);
}

// As a client outside of a Kubernetes cluster sees it: records hold an address of the inside.
TEST_F(MessageTest, ByOffsetIdOfABrokerThatIsKnownByAnotherAddress) {
  TestMessage message;
  message.body = "from inside";
  message.store_ip = "10.96.0.7";
  cluster_.add_message("orders", 0, message);
  const Ran all = run_gantry(cluster_, {"message", "get", "--topic", "orders", "--queue",
                                        "broker-a:0", "--offset", "0", "--json"});
  const std::string id = json::parse(all.out)["offsetId"];
  ASSERT_TRUE(id.starts_with("0A600007")) << id;
  const Ran ran = run_gantry(cluster_, {"message", "get", id, "--body"});
  EXPECT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(ran.out, "from inside");
  const auto decoded = protocol::decode_message_id(id).value();
  const auto other = protocol::RecordHost::parse("10.96.0.8", decoded.host.port).value();
  EXPECT_EQ(
      run_gantry(cluster_, {"message", "get", protocol::message_id(other, decoded.position)}).code,
      3)
      << "a message of another broker set may have the same position";
}

TEST_F(MessageTest, ByPlace) {
  Ran ran = run_gantry(cluster_, {"message", "get", "--topic", "orders", "--queue", "broker-a:1",
                                  "--offset", "1", "--body"});
  EXPECT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(ran.out, "hello");
  ran = run_gantry(
      cluster_, {"message", "get", "--topic", "orders", "--queue", "broker-a:1", "--offset", "2"});
  EXPECT_EQ(ran.code, 3);
  EXPECT_THAT(ran.err, HasSubstr("holds offsets 0 to 1"));
  EXPECT_EQ(run_gantry(cluster_, {"message", "get", "--topic", "orders", "--queue", "broker-b:0",
                                  "--offset", "0"})
                .code,
            3);
  EXPECT_EQ(run_gantry(cluster_, {"message", "get", "--topic", "orders"}).code, 2);
}

TEST_F(MessageTest, ByKey) {
  Ran ran = run_gantry(cluster_, {"message", "query", "-t", "orders", "-k", "order-2", "--json"});
  ASSERT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(json::parse(ran.out)["messages"].size(), 1U);
  ran = run_gantry(cluster_, {"message", "query", "-t", "orders", "-k", "order-2"});
  EXPECT_THAT(ran.out, HasSubstr("AC11000200B413B0AAC2A5B1B3E00000"));
  ran = run_gantry(cluster_, {"message", "query", "-t", "orders", "-k", "order-3"});
  EXPECT_EQ(ran.code, 3);
  EXPECT_EQ(
      run_gantry(cluster_, {"message", "query", "-t", "orders", "-k", "x", "--from", "never"}).code,
      2);
}

TEST_F(MessageTest, ByTagAsManyPagesAsItTakes) {
  for (int i = 0; i < 150; ++i) {
    TestMessage message;
    message.tag = i % 3 == 0 ? "sent" : "packed";
    message.body = std::to_string(i);
    message.stored_ms += i;
    cluster_.add_message("orders", i % 2, message);
  }
  const auto found = [&](const char* max) {
    const Ran ran = run_gantry(
        cluster_, {"message", "query", "-t", "orders", "--tag", "packed", "--max", max, "--json"});
    EXPECT_EQ(ran.code, 0) << ran.err;
    EXPECT_EQ(ran.err, "");
    const json shown = json::parse(ran.out);
    std::vector<std::string> bodies;
    for (const json& message : shown["messages"]) bodies.push_back(message["body"]);
    return bodies;
  };
  EXPECT_EQ(found("1000").size(), 100U);
  EXPECT_EQ(found("1000").front(), "1");
  EXPECT_EQ(found("70").size(), 70U);
  EXPECT_EQ(found("70").back(), "149");
  const Ran nothing = run_gantry(cluster_, {"message", "query", "-t", "orders", "--tag", "lost"});
  EXPECT_EQ(nothing.code, 3);
  EXPECT_THAT(nothing.err, HasSubstr("no message with tag lost"));
  EXPECT_EQ(run_gantry(cluster_, {"message", "query", "-t", "orders"}).code, 2);
}

TEST_F(MessageTest, ABrokerWithoutPagesIsNamed) {
  std::string page;
  for (int i = 0; i < 64; ++i) {
    TestMessage message;
    message.tag = "sent";
    message.position = i;  // Apache RocketMQ begins with the oldest one
    page += record(message);
  }
  cluster_.server().on(protocol::RequestCode::kQueryMessage, with_body(page));
  const Ran ran = run_gantry(
      cluster_, {"message", "query", "-t", "orders", "--tag", "sent", "--max", "128", "--json"});
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.err, HasSubstr("returns only its newest 64 messages"));
  EXPECT_EQ(json::parse(ran.out)["messages"].size(), 64U);
}

TEST_F(MessageTest, ABinaryBodyIsBase64) {
  TestMessage message;
  message.body = std::string("\xff\x00\xfe", 3);
  message.unique_id = "BINARY";
  cluster_.add_message("orders", 0, message);
  const Ran ran = run_gantry(cluster_, {"message", "get", "BINARY", "-t", "orders", "--json"});
  const json shown = json::parse(ran.out);
  EXPECT_EQ(shown["bodyBase64"], "/wD+");
  EXPECT_FALSE(shown.contains("body"));
}

// The lines are those of the Java client 5.5.0.
TEST_F(MessageTest, WhatClientsWroteDownIsItsLife) {
  const auto trace = [&](std::string body) {
    std::ranges::replace(body, '|', '\x01');
    TestMessage message;
    message.body = body + '\x02';
    message.keys = "ID1 order-1";
    cluster_.add_message("RMQ_SYS_TRACE_TOPIC", 0, message);
  };
  cluster_.add_topic("RMQ_SYS_TRACE_TOPIC", 1);
  trace("SubBefore|1700000002000|Region|workers|R1|ID1|1|");
  trace("SubAfter|R1|ID1|7|false||0|1700000002007|workers");
  trace("Pub|1700000001000|Region|shop|orders|ID1|T|order-1|10.0.0.1:10911|6|20|0|X|true");
  trace("Pub|1700000001000|Region|shop|orders|ID2|T|order-2|10.0.0.1:10911|6|20|0|X|true");
  for (const char* by : {"ID1", "order-1"}) {
    const Ran ran = run_gantry(cluster_, {"message", "trace", by, "--json"});
    ASSERT_EQ(ran.code, 0) << ran.err;
    const json steps = json::parse(ran.out)["steps"];
    ASSERT_EQ(steps.size(), by == std::string("ID1") ? 3U : 1U) << ran.out;
    EXPECT_EQ(steps[0]["what"], "sent");
    EXPECT_EQ(steps[0]["group"], "shop");
    EXPECT_EQ(steps[0]["ms"], "20");
    if (steps.size() == 1) continue;
    EXPECT_EQ(steps[1]["what"], "received again (1)");
    EXPECT_EQ(steps[2]["what"], "consumed");
    EXPECT_EQ(steps[2]["result"], "failed");
    EXPECT_EQ(steps[2]["group"], "workers");
  }
  const Ran missing = run_gantry(cluster_, {"message", "trace", "ID3"});
  EXPECT_EQ(missing.code, 3);
  EXPECT_THAT(missing.err, HasSubstr("setEnableTrace"));
}

}  // namespace
}  // namespace gantry::test
