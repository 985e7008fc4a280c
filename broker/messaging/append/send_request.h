// SPDX-License-Identifier: Apache-2.0
// A send request, independent of the protocol. The views point into the client's request.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/common/topic_check.h"
#include "protocol/record.h"
#include "replog/log.h"

namespace gantry::broker {

struct SendRequest {
  std::string_view producer_group;
  std::string_view topic;
  std::string_view default_topic;  // a new topic is made like this one
  std::int32_t default_topic_queue_nums = 0;
  std::int32_t queue_id = 0;  // negative: any
  std::int32_t sys_flag = 0;
  std::int64_t born_timestamp_ms = 0;
  std::int32_t flag = 0;
  std::string_view properties;
  std::int32_t reconsume_times = 0;
  bool unit_mode = false;
  std::optional<std::int32_t> max_reconsume_times;  // absent: the group's
  bool batch = false;                               // the body is several messages

  // An earlier message of the same request was stored, so no quota refuses this one.
  bool continues_request = false;

  std::string_view body;
  protocol::RecordHost born_host;
  TopicCheck check{};       // for the light message queues that it names; empty: all are allowed
  std::string_view user{};  // whose quotas apply; empty if none do
};

struct SendRefusal : Refusal {
  SendRefusal(Refusal refusal) : Refusal(std::move(refusal)) {}  // NOLINT: converts

  // Instead of refusing, a caller that can keep the request fetches this and sends again.
  std::optional<replog::Log::Missing> missing;
};

}  // namespace gantry::broker
