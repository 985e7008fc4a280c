// SPDX-License-Identifier: Apache-2.0
// What one request may ask for: everything else is refused with a sentence, and long work lets
// others through.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

#include "base/bytes.h"
#include "broker/messaging/client/client_manager.h"
#include "protocol/heartbeat.h"
#include "protocol/lock_batch.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::Command;
using protocol::RequestCode;
using ::testing::HasSubstr;
using ::testing::Not;

protocol::HeartbeatData heartbeat_of(std::size_t groups, std::size_t topics = 0) {
  protocol::HeartbeatData heartbeat;
  heartbeat.client_id = "client";
  for (std::size_t i = 0; i < groups; ++i) {
    protocol::ConsumerData data;
    data.group_name = "G" + std::to_string(i);
    for (std::size_t t = 0; t < topics; ++t) {
      data.subscriptions.push_back(
          *protocol::build_subscription("T" + std::to_string(t), "*", "TAG"));
    }
    heartbeat.consumers.push_back(std::move(data));
  }
  return heartbeat;
}

class BoundedRequests : public ::testing::Test {
 protected:
  BoundedRequests() { rig_.start(); }

  std::string refusal(RequestCode code, const Fields& fields, std::string body = {}) {
    const Command answer = rig_.call(code, fields, std::move(body));
    EXPECT_EQ(answer.code, protocol::to_int(protocol::ResponseCode::kSystemError));
    return answer.remark.value_or("");
  }
  Fields topic_fields(const std::string& queues, const std::string& attributes = {}) const {
    return {{"topic", "T"},
            {"defaultTopic", "TBW102"},
            {"readQueueNums", queues},
            {"writeQueueNums", queues},
            {"perm", "6"},
            {"topicFilterType", "SINGLE_TAG"},
            {"attributes", attributes}};
  }

  BrokerRig rig_;
};

TEST_F(BoundedRequests, AHeartbeatHoldsNoMoreThanAClientHas) {
  EXPECT_EQ(refusal(RequestCode::kHeartBeat, {}, heartbeat_of(2001).to_json()),
            "the heartbeat has 2001 groups, at most 2000 are allowed per client [GTY-103]");
  EXPECT_EQ(
      refusal(RequestCode::kHeartBeat, {}, heartbeat_of(11, 1000).to_json()),
      "the heartbeat has 11000 subscriptions, at most 10000 are allowed per client [GTY-103]");
  EXPECT_THAT(refusal(RequestCode::kHeartBeat, {}, std::string((2 << 20) + 1, ' ')),
              HasSubstr("at most 2097152 are allowed"));
  EXPECT_EQ(rig_.call(RequestCode::kGetConsumerListByGroup, {{"consumerGroup", "G0"}}).code, 1);
}

// Answers come in the order in which they are ready.
std::vector<std::int32_t> answered(int port, std::vector<Command> requests) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  std::string bytes;
  for (const Command& request : requests) {
    std::string frame;
    protocol::encode(request, frame);
    bytes += frame;
  }
  EXPECT_EQ(::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL),
            static_cast<ssize_t>(bytes.size()));
  std::vector<std::int32_t> opaques;
  std::string in;
  char buffer[65536];
  while (opaques.size() < requests.size()) {
    const ssize_t size = ::recv(socket, buffer, sizeof buffer, 0);
    if (size <= 0) break;
    in.append(buffer, static_cast<std::size_t>(size));
    while (in.size() >= 4 && in.size() >= 4 + load_be<std::uint32_t>(in.data())) {
      const std::size_t frame = load_be<std::uint32_t>(in.data());
      protocol::CommandView view;
      EXPECT_TRUE(protocol::decode(std::span<char>(in.data() + 4, frame), view));
      if (view.is_response()) opaques.push_back(view.opaque);  // else it is told of the change
      in.erase(0, 4 + frame);
    }
  }
  ::close(socket);
  return opaques;
}

TEST_F(BoundedRequests, OthersAreServedDuringALongHeartbeat) {
  Command heartbeat = Command::request(protocol::to_int(RequestCode::kHeartBeat));
  heartbeat.opaque = 1;
  heartbeat.body = heartbeat_of(2000).to_json();
  Command other = Command::request(protocol::to_int(RequestCode::kGetMaxOffset));
  other.opaque = 2;
  other.with("topic", "T").with("queueId", "0");
  EXPECT_THAT(answered(rig_.remoting_port(), {heartbeat, other}), ::testing::ElementsAre(2, 1));
}

TEST_F(BoundedRequests, QueueLocksAreTakenAFewThousandAtATime) {
  protocol::LockBatchRequest lock{"G", "c", false, {}};
  for (int i = 0; i < 5001; ++i) lock.mq_set.push_back({"T", "b", i});
  for (const auto code : {RequestCode::kLockBatchMq, RequestCode::kUnlockBatchMq}) {
    EXPECT_EQ(refusal(code, {}, lock.to_json()),
              "the request has 5001 queues, at most 5000 are allowed at a time [GTY-103]");
  }
}

TEST_F(BoundedRequests, ATopicHasQueuesThatCanBeListed) {
  EXPECT_THAT(refusal(RequestCode::kUpdateAndCreateTopic, topic_fields("2147483647")),
              HasSubstr("0 to 10000 queues"));
  EXPECT_THAT(refusal(RequestCode::kUpdateAndCreateTopicList, {},
                      R"({"topicConfigList":[{"topicName":"T","readQueueNums":2147483647,)"
                      R"("writeQueueNums":4,"perm":6}]})"),
              HasSubstr("0 to 10000 queues on a broker, not 2147483647 (topic T)"));
  const Command group = rig_.call(RequestCode::kUpdateAndCreateSubscriptionGroup, {},
                                  R"({"groupName":"G","retryQueueNums":2147483647})");
  EXPECT_THAT(group.remark.value_or(""), HasSubstr("retryQueueNums"));
}

TEST_F(BoundedRequests, AttributesThatWouldChangeNothingAreRefused) {
  EXPECT_EQ(
      refusal(RequestCode::kUpdateAndCreateTopic, topic_fields("4", "+cleanup.policy=COMPACTION")),
      "cleanup.policy=COMPACTION is not supported yet (topic T) [GTY-204]");
  const auto list = [](const std::string& type) {
    return R"({"topicConfigList":[{"topicName":"L","readQueueNums":4,"writeQueueNums":4,"perm":6,)"
           R"("attributes":{"+message.type":")" +
           type + R"("}}]})";
  };
  EXPECT_THAT(refusal(RequestCode::kUpdateAndCreateTopicList, {}, list("NONE")),
              ::testing::AllOf(HasSubstr("value is not in set"), HasSubstr("(topic L)")));
  ASSERT_EQ(rig_.call(RequestCode::kUpdateAndCreateTopicList, {}, list("FIFO")).code, 0);
  EXPECT_THAT(rig_.call(RequestCode::kGetTopicConfig, {{"topic", "L"}}).body,
              HasSubstr(R"("attributes":{"message.type":"FIFO"})"));
}

TEST_F(BoundedRequests, APullWithAWrongExpressionIsToldWhereItIsWrong) {
  rig_.create_topic("T");
  ASSERT_EQ(rig_.call(RequestCode::kUpdateBrokerConfig, {}, "enablePropertyFilter=true").code, 0);
  const auto answer = rig_.pull("T", {{"subscription", "n > 'a'"}, {"expressionType", "SQL92"}});
  EXPECT_EQ(answer.code, protocol::to_int(protocol::ResponseCode::kSubscriptionParseFailed));
  EXPECT_THAT(answer.remark.value_or(""), HasSubstr("at column 5"));
}

TEST_F(BoundedRequests, OffsetsBelongToQueuesAndAreNotNegative) {
  rig_.create_topic("T", 2);
  ASSERT_EQ(rig_.call(RequestCode::kHeartBeat, {}, heartbeat_of(1).to_json()).code, 0);
  const auto key = [](const std::string& queue) {
    return Fields{{"consumerGroup", "G0"}, {"topic", "T"}, {"queueId", queue}};
  };
  const auto commit = [&](const std::string& queue, const std::string& offset) {
    Fields fields = key(queue);
    fields["commitOffset"] = offset;
    return fields;
  };
  EXPECT_EQ(refusal(RequestCode::kUpdateConsumerOffset, commit("0", "-1")),
            "offset -1 of topic T, queue 0, is negative [GTY-306]");
  for (const std::string queue : {"2", "-1", "2147483647"}) {
    EXPECT_EQ(refusal(RequestCode::kUpdateConsumerOffset, commit(queue, "1")),
              "topic T has no queue " + queue + " [GTY-205]");
  }
  EXPECT_EQ(refusal(RequestCode::kInvokeBrokerToResetOffset,
                    {{"group", "G0"}, {"topic", "T"}, {"queueId", "2"}, {"timestamp", "-1"}}),
            "topic T has no queue 2 [GTY-205]");
  EXPECT_EQ(rig_.call(RequestCode::kQueryConsumerOffset, key("0")).code, 22);
  // What a consumer has read, also beyond what this broker has, is taken as it is.
  EXPECT_EQ(rig_.call(RequestCode::kUpdateConsumerOffset, commit("1", "7")).code, 0);
  EXPECT_EQ(rig_.call(RequestCode::kQueryConsumerOffset, key("1")).find("offset"), "7");
}

}  // namespace
}  // namespace gantry::broker::test
