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
  std::int64_t timestamp_ms = -1;  // what was asked for; -1: the end
  bool force = false;
  protocol::ResetOffsetBody offsets;
};

class ClientSession {
 public:
  virtual ~ClientSession() = default;

  virtual bool is_open() const = 0;
  virtual void close(std::string_view why) = 0;

  // Another client of the group has come or gone: their queues are to be divided anew.
  virtual void tell_members_changed(std::string_view group) = 0;
  virtual void tell_offsets_reset(const OffsetReset& reset) = 0;
  // Another client of the group consumes that lite topic from now on.
  virtual void tell_lite_taken(const std::string& group, const std::string& client_id,
                               const std::string& lite) = 0;
  // What becomes of its half message? Whoever answers does so with an EndRequest.
  virtual void ask_outcome(const protocol::RecordView& half, std::int32_t checks) = 0;
  // The reply to a request of its own, with what the broker adds to its properties. `done` when it
  // has taken it.
  virtual void hand_reply(const SendRequest& reply, std::string_view properties,
                          std::move_only_function<void(Result<void>)> done) = 0;
  // What it says of its own work in that group. kUnavailable: it cannot say.
  using WhenReported = std::move_only_function<void(Result<protocol::ConsumerRunningInfo>)>;
  virtual void ask_report(const std::string& group, const std::string& client_id,
                          WhenReported done) = 0;
  // A question of an administrator's tool (code 307 or 309), and the answer as the tool expects it.
  using WhenAnswered = std::move_only_function<void(Result<protocol::Command>)>;
  virtual void ask_for_tool(protocol::Command question, WhenAnswered done) = 0;
};

}  // namespace gantry::broker
