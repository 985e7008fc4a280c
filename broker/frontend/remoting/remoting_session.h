// SPDX-License-Identifier: Apache-2.0
// The session through which the broker sends requests to a remoting client.
#pragma once

#include "broker/control/context.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "broker/messaging/client/client_session.h"
#include "protocol/client_connection.h"

namespace gantry::broker {

class RemotingSession final : public ClientSession {
 public:
  RemotingSession(const BrokerContext& context, const ConnectionDirectory& connections,
                  SessionId id, protocol::Language language)
      : context_(context), connections_(connections), id_(id), language_(language) {}

  bool is_open() const override { return connection() != nullptr; }
  void close(std::string_view why) override;
  void tell_members_changed(std::string_view group) override;
  void tell_offsets_reset(const OffsetReset& reset) override;
  void tell_lite_taken(const std::string& group, const std::string& client_id,
                       const std::string& lite) override;
  void ask_outcome(const protocol::RecordView& half, std::int32_t checks) override;
  void hand_reply(const SendRequest& reply, std::string_view properties,
                  std::move_only_function<void(Result<void>)> done) override;
  void ask_report(const std::string& group, const std::string& client_id,
                  WhenReported done) override;
  void ask_for_tool(protocol::Command question, WhenAnswered done) override;

 private:
  net::Connection* connection() const { return connections_.find(id_); }
  void tell(protocol::Command command) const;

  const BrokerContext& context_;
  const ConnectionDirectory& connections_;
  const SessionId id_;
  const protocol::Language language_;
};

}  // namespace gantry::broker
