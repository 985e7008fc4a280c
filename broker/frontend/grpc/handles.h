// SPDX-License-Identifier: Apache-2.0
// Opaque handles that clients receive and send back. They are self-contained, so any broker can act
// on them, also after a failover. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/messaging/pop/pop_request.h"

namespace gantry::broker::grpc {

// One delivery of a message. The group and the topic come with the request.
struct Receipt {
  std::string set;  // the name of the broker set
  PopTopic topic = PopTopic::kItself;
  std::string lite;  // empty: it is not from a lite topic
  std::int32_t queue_id = 0;
  state::PopFinish::Delivery delivery;
  LogPosition position;
  std::int64_t expires_ms = 0;  // by StoreTime::passed_ms(); 0: the broker renews it

  state::QueueKey queue(const std::string& group, const std::string& asked_topic) const;
  std::string text() const;
  static std::optional<Receipt> parse(std::string_view text);
};

// Where a half message is.
struct TransactionId {
  std::string set;
  LogPosition position;
  QueueOffset offset;

  std::string text() const;
  static std::optional<TransactionId> parse(std::string_view text);
};

}  // namespace gantry::broker::grpc
