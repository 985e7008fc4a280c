// SPDX-License-Identifier: Apache-2.0
#include "protocol/pop_receipt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/base64.h"

namespace gantry::protocol {
namespace {

using ::testing::ElementsAre;

TEST(PopReceipt, SaysWhichDeliveryItWas) {
  const auto receipt = PopReceipt::parse("12 1700000000123 60000 999 1 broker-a 3 15");
  ASSERT_TRUE(receipt) << receipt.error().message;
  EXPECT_EQ(receipt->start_offset, 12);
  EXPECT_EQ(receipt->popped_ms, 1700000000123);
  EXPECT_EQ(receipt->invisible_ms, 60000);
  EXPECT_EQ(receipt->revive_queue_id, 999);
  EXPECT_TRUE(PopReceipt::parse("0 1 2 3 0 b 0")) << "without the message's own offset";
}

TEST(PopReceipt, AnythingElseIsRefused) {
  for (const char* text : {"", " ", "1 2 3 4", "1 2 3 4 5 6", "a 2 3 4 0 b 0",
                           "1 2 3 99999999999999999999 0 b 0", "1  2 3 4 0 b 0", "1 2 3 4"}) {
    const auto receipt = PopReceipt::parse(text);
    ASSERT_FALSE(receipt) << text;
    EXPECT_THAT(receipt.error().message, ::testing::HasSubstr("expected 'startOffset"));
  }
}

TEST(BatchAck, BitsAreOffsets) {
  BatchAck ack;
  ack.start_offset = 100;
  ack.bits = to_base64_url(std::string("\x05\x80", 2));
  EXPECT_THAT(*ack.offsets(), ElementsAre(100, 102, 115));
  ack.bits = "BYA=";  // the same, as Java writes it
  EXPECT_THAT(*ack.offsets(), ElementsAre(100, 102, 115));
  ack.bits = "no base64";
  EXPECT_FALSE(ack.offsets());
  ack.bits = to_base64_url(std::string(BatchAck::kMessagesMax / 8, '\xff'));
  EXPECT_EQ(ack.offsets()->size(), BatchAck::kMessagesMax);
  ack.bits = to_base64_url(std::string(BatchAck::kMessagesMax / 8 + 1, '\xff'));
  EXPECT_FALSE(ack.offsets());
}

TEST(Base64, ReadsBothAlphabets) {
  std::string bytes;
  for (int i = 0; i < 256; ++i) bytes += static_cast<char>(i);
  for (std::size_t size = 0; size < 6; ++size) {
    EXPECT_EQ(from_base64(to_base64_url(bytes.substr(250 - size, size))),
              bytes.substr(250 - size, size));
  }
  EXPECT_EQ(from_base64("+/+/"), from_base64("-_-_"));
  EXPECT_EQ(from_base64("a b"), std::nullopt);
}

TEST(Base64, HasNoPadding) {
  EXPECT_EQ(to_base64_url(""), "");
  EXPECT_EQ(to_base64_url("f"), "Zg");
  EXPECT_EQ(to_base64_url("fo"), "Zm8");
  EXPECT_EQ(to_base64_url("foo"), "Zm9v");
  EXPECT_EQ(to_base64_url("\xfb\xff\xbe\xff"), "-_--_w");
}

}  // namespace
}  // namespace gantry::protocol
