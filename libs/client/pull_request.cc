// SPDX-License-Identifier: Apache-2.0
#include "client/pull_request.h"

#include "client/answer.h"
#include "protocol/request_headers.h"

namespace gantry::client {
namespace {

constexpr std::int32_t kSuspend = 2;
constexpr std::int32_t kSubscription = 4;

}  // namespace

protocol::Command pull_request(const PullOptions& options, const protocol::MessageQueue& queue,
                               std::int64_t offset) {
  const std::int32_t sys_flag = kSubscription | (options.suspend.count() > 0 ? kSuspend : 0);
  const protocol::PullHeader header{
      .of = {.group = options.group, .queue = {.topic = queue.topic, .queue_id = queue.queue_id}},
      .offset = offset,
      .messages_max = options.messages_max,
      .sys_flag = sys_flag,
      .commit_offset = 0,
      .suspend_timeout_ms = options.suspend.count(),
      .subscription = options.expression,
      .sub_version = 0,
      .expression_type = options.expression_type,
      .bytes_max = 0,
      .broker_name = queue.broker_name};
  // In a static topic, the queue id is not a logical one.
  return protocol::make_request(protocol::RequestCode::kPullMessage, header).with("lo", "false");
}

Result<PullResponse> parse_pull_answer(const protocol::Command& answer, std::string_view who) {
  PullResponse parsed;
  switch (static_cast<protocol::ResponseCode>(answer.code)) {
    case protocol::ResponseCode::kSuccess:
      parsed.kind = PullResponse::Kind::kFound;
      break;
    case protocol::ResponseCode::kPullNotFound:
      parsed.kind = PullResponse::Kind::kNothingNew;
      break;
    case protocol::ResponseCode::kPullRetryImmediately:
      parsed.kind = PullResponse::Kind::kNoneMatched;
      break;
    case protocol::ResponseCode::kPullOffsetMoved:
      parsed.kind = PullResponse::Kind::kOffsetMoved;
      break;
    default:
      return std::unexpected(error_of(answer, who));
  }
  const auto next = GANTRY_TRY(int_field(answer, "nextBeginOffset", who));
  const auto min = GANTRY_TRY(int_field(answer, "minOffset", who));
  const auto max = GANTRY_TRY(int_field(answer, "maxOffset", who));
  parsed.next_offset = next;
  parsed.min_offset = min;
  parsed.max_offset = max;
  return parsed;
}

}  // namespace gantry::client
