// SPDX-License-Identifier: Apache-2.0
#include "client/broker.h"
#include "client/broker_calls.h"
#include "protocol/lite.h"

namespace gantry::client {

using protocol::RequestCode;

Result<protocol::LiteTopicInfo> Broker::lite_topic(std::string_view topic, std::string_view lite) {
  const protocol::LiteTopicHeader header{.topic = topic, .lite = lite};
  return ask_body<protocol::LiteTopicInfo>(make_request(RequestCode::kGetLiteTopicInfo, header));
}

Result<protocol::LiteGroupInfo> Broker::lite_group(std::string_view group, std::int32_t most) {
  const protocol::LiteGroupHeader header{.group = group, .lite = {}, .count_max = most};
  return ask_body<protocol::LiteGroupInfo>(make_request(RequestCode::kGetLiteGroupInfo, header));
}

// The response for any single lite topic names the topic, and the broker need not count them all.
Result<std::string> Broker::bound_topic(std::string_view group) {
  const protocol::LiteGroupHeader header{.group = group, .lite = "any", .count_max = 0};
  const auto info = GANTRY_TRY(
      ask_body<protocol::LiteGroupInfo>(make_request(RequestCode::kGetLiteGroupInfo, header)));
  return info.topic;
}

}  // namespace gantry::client
