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
  std::string_view default_topic;  // the template if `topic` has to be created
  std::int32_t default_topic_queue_nums = 0;
  std::int32_t queue_id = 0;  // if negative, the broker chooses a queue
  std::int32_t sys_flag = 0;
  std::int64_t born_timestamp_ms = 0;
  std::int32_t flag = 0;
  std::string_view properties;
  std::int32_t reconsume_times = 0;
  bool unit_mode = false;
  std::optional<std::int32_t> max_reconsume_times;  // defaults to the group's retryMaxTimes
  bool batch = false;                               // the body is several messages

  // Set if an earlier message of the same request was stored. This message is then accepted even if
  // it exceeds a quota, so that a quota never fails a request halfway.
  bool continues_request = false;

  std::string_view body;
  protocol::RecordHost born_host;
  // Checks the sender's permission for each light message queue that the message names. If this
  // callback is unset, all queues are allowed.
  TopicCheck check{};
  std::string_view user{};  // the user whose quotas apply, or empty
};

struct SendRefusal : Refusal {
  SendRefusal(Refusal refusal) : Refusal(std::move(refusal)) {}  // NOLINT: implicit by design

  // Set if the duplicate check needs log bytes that are not in memory. The caller can fetch them
  // and retry instead of refusing the send.
  std::optional<replog::Log::Missing> missing;
};

}  // namespace gantry::broker
