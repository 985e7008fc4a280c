// SPDX-License-Identifier: Apache-2.0
// A connected client, whatever protocol it speaks: through it the broker notifies and queries the
// client. After the client has disconnected, calls have no effect. Log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "broker/common/session_id.h"
#include "broker/messaging/append/send_request.h"
#include "protocol/command.h"
#include "protocol/consumer_running_info.h"
#include "protocol/record.h"
#include "protocol/reset_offset.h"

namespace gantry::broker {

struct OffsetReset {
  std::string topic;
  std::string group;
  std::int64_t timestamp_ms = -1;  // the requested time; -1 means the end of the queue
  bool force = false;
  protocol::ResetOffsetBody offsets;
};

class ClientSession {
 public:
  virtual ~ClientSession() = default;

  virtual bool is_open() const = 0;
  virtual void close(std::string_view why) = 0;

  // Tells the client to rebalance, because a member has joined or left the group.
  virtual void tell_members_changed(std::string_view group) = 0;
  virtual void tell_offsets_reset(const OffsetReset& reset) = 0;
  // Tells the client that another client of the group has taken over the lite topic `lite`.
  virtual void tell_lite_taken(const std::string& group, const std::string& client_id,
                               const std::string& lite) = 0;
  // Asks the producer for the outcome of a transaction. It responds with an EndRequest.
  virtual void ask_outcome(const protocol::RecordView& half, std::int32_t checks) = 0;
  // Request-reply messaging: delivers a consumer's reply to this client, which sent the request.
  // `properties` are the reply's own plus those that the broker added. `done` runs when the client
  // has accepted the reply, or on failure.
  virtual void hand_reply(const SendRequest& reply, std::string_view properties,
                          std::move_only_function<void(Result<void>)> done) = 0;
  // Requests the consumer's running info. Fails with kUnavailable if the client cannot report.
  using WhenReported = std::move_only_function<void(Result<protocol::ConsumerRunningInfo>)>;
  virtual void ask_report(const std::string& group, const std::string& client_id,
                          WhenReported done) = 0;
  // Forwards an admin tool's GET_CONSUMER_RUNNING_INFO or CONSUME_MESSAGE_DIRECTLY request to the
  // client. `done` gets the response for the tool.
  using WhenAnswered = std::move_only_function<void(Result<protocol::Command>)>;
  virtual void ask_for_tool(protocol::Command question, WhenAnswered done) = 0;
};

}  // namespace gantry::broker
