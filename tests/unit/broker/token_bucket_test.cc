// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/quota/token_bucket.h"

#include <gtest/gtest.h>

namespace gantry::broker {
namespace {

TEST(TokenBucket, AdmitsItsRateAndOneSecondOfBurst) {
  TokenBucket bucket;
  int admitted = 0;
  for (std::int64_t now_us = 0; now_us <= 10'000'000; now_us += 1000) {
    for (; bucket.balance(100, now_us) >= 1; ++admitted) bucket.take(1, 100, now_us);
  }
  EXPECT_NEAR(admitted, 1100, 1);
  EXPECT_EQ(bucket.balance(100, 3'600'000'000), 100);
}

TEST(TokenBucket, ARaisedRateRepaysADebtSooner) {
  TokenBucket bucket;
  bucket.take(1100, 100, 0);
  EXPECT_EQ(bucket.debt_us(100, 0), 10'000'000);
  EXPECT_EQ(bucket.debt_us(1000, 500'000), 500'000);
  EXPECT_EQ(bucket.debt_us(1000, 1'000'000), 0);
}

}  // namespace
}  // namespace gantry::broker
