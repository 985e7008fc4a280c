// SPDX-License-Identifier: Apache-2.0
#include "client/pop_request.h"

#include <gtest/gtest.h>

#include "protocol/pop_receipt.h"
#include "tests/unit/client/scripted_server.h"

namespace gantry::client {
namespace {

using protocol::Command;
using protocol::ResponseCode;

PopOptions options() {
  PopOptions wanted;
  wanted.group = "workers";
  return wanted;
}

Command popped(std::string starts, std::string offsets) {
  return test::success()
      .with("popTime", 1700)
      .with("invisibleTime", 60'000)
      .with("reviveQid", 3)
      .with("startOffsetInfo", std::move(starts))
      .with("msgOffsetInfo", std::move(offsets));
}

Result<std::vector<PoppedMessage>> parse(const Command& answer) {
  return parse_pop_answer(answer, options(), "orders", "broker-a", "broker b:1");
}

TEST(PopRequest, AsksAnyQueue) {
  const Command request = pop_request(options(), "orders", 1234);
  EXPECT_EQ(request.find("consumerGroup"), "workers");
  EXPECT_EQ(request.find("topic"), "orders");
  EXPECT_EQ(request.find("queueId"), "-1");
  EXPECT_EQ(request.find("maxMsgNums"), "32");
  EXPECT_EQ(request.find("invisibleTime"), "60000");
  EXPECT_EQ(request.find("pollTime"), "15000");
  EXPECT_EQ(request.find("bornTime"), "1234");
}

TEST(PopResponse, EachMessageHasTheReceiptThatClientsPutTogether) {
  const auto messages = parse(popped("0 2 10;1 0 4", "0 2 10,12;1 0 4"));
  ASSERT_TRUE(messages) << messages.error().message;
  ASSERT_EQ(messages->size(), 3U);
  const PoppedMessage& second = (*messages)[1];
  EXPECT_EQ(second.topic, "orders");
  EXPECT_EQ(second.queue_id, 2);
  EXPECT_EQ(second.offset, 12);
  EXPECT_EQ(second.receipt, "10 1700 60000 3 0 broker-a 2 12");
  EXPECT_TRUE(protocol::PopReceipt::parse(second.receipt));
  EXPECT_EQ((*messages)[2].topic, "%RETRY%workers_orders");
  EXPECT_EQ((*messages)[2].receipt, "4 1700 60000 3 1 broker-a 0 4");

  const Command ack = ack_request("workers", second);
  EXPECT_EQ(ack.find("consumerGroup"), "workers");
  EXPECT_EQ(ack.find("topic"), "orders");
  EXPECT_EQ(ack.find("queueId"), "2");
  EXPECT_EQ(ack.find("offset"), "12");
  EXPECT_EQ(ack.find("extraInfo"), second.receipt);
}

TEST(PopResponse, NothingToTakeIsNoError) {
  const auto nothing = parse(test::refuse(ResponseCode::kPollingTimeout));
  ASSERT_TRUE(nothing);
  EXPECT_TRUE(nothing->empty());
  EXPECT_FALSE(parse(test::refuse(ResponseCode::kPollingFull)));
}

TEST(PopResponse, SaysWhichFieldMakesNoSense) {
  EXPECT_NE(parse(test::success()).error().message.find("popTime"), std::string::npos);
  for (const char* offsets : {"0 2 x", "0 3 10", "0 x 10", "1 2 10", "0 2 10,,"}) {
    const auto messages = parse(popped("0 2 10", offsets));
    ASSERT_FALSE(messages) << offsets;
    EXPECT_EQ(messages.error().code, ErrorCode::kCorrupt);
    EXPECT_NE(messages.error().message.find("msgOffsetInfo"), std::string::npos);
  }
}

}  // namespace
}  // namespace gantry::client
