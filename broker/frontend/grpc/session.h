// SPDX-License-Identifier: Apache-2.0
// A gRPC client that is online. Commands reach it through its Telemetry stream. If that stream is
// connected to another broker, that broker relays the commands. Log shard only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/control/context.h"
#include "broker/frontend/grpc/call.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "broker/messaging/client/client_session.h"

namespace gantry::broker::grpc {

class Session final : public ClientSession {
 public:
  Session(BrokerContext& context, const ConnectionDirectory& connections, SessionId number,
          Caller who)
      : id(number),
        caller(std::move(who)),
        context_(context),
        connections_(connections),
        since_ms_(context.clock.wall_ms()) {}

  // The class Clients maintains these fields.
  const SessionId id;
  const Caller caller;
  wire::Settings settings;
  // By topic, the hash of a filter that the settings have replaced but that requests still have.
  std::map<std::string, std::uint64_t, std::less<>> replaced_filters;
  // A push consumer that was once told that its group is concurrent processes every batch so.
  bool is_concurrent = false;
  std::shared_ptr<grpc_server::CallStream> stream;
  // If another broker has the client's stream, this connection leads to that broker.
  net::ConnectionId via = 0;
  std::int64_t changed_ms = 0;  // when the settings last changed
  std::int64_t heard_us = 0, next_heartbeat_us = 0;
  std::size_t memory = 0;

  void tell(const wire::Telemetry& command, std::int32_t hops = 0) const;
  using WhenReplied = std::move_only_function<void(const Result<wire::Telemetry>&)>;
  void ask(wire::Telemetry question, WhenReplied done, std::int32_t hops = 0);
  void take_reply(const wire::Telemetry& reply);
  void fail_questions();

  bool is_open() const override { return has_stream() || relay() != nullptr; }
  // Leaves the Telemetry stream open, because some clients would take minutes to reopen it.
  void close(std::string_view /*why*/) override {}
  // gRPC clients own no queues and keep no offsets, so they need neither notification.
  void tell_members_changed(std::string_view /*group*/) override {}
  void tell_offsets_reset(const OffsetReset& /*reset*/) override {}
  void tell_lite_taken(const std::string& group, const std::string& client_id,
                       const std::string& lite) override;
  void ask_outcome(const protocol::RecordView& half, std::int32_t checks) override;
  void hand_reply(const SendRequest& reply, std::string_view properties,
                  std::move_only_function<void(Result<void>)> done) override;
  void ask_report(const std::string& group, const std::string& client_id,
                  WhenReported done) override;
  void ask_for_tool(protocol::Command question, WhenAnswered done) override;

 private:
  struct Asked {
    WhenReplied done;
    std::unique_ptr<runtime::Timer> timeout;
  };
  bool has_stream() const { return stream != nullptr && stream->is_open(); }
  net::Connection* relay() const { return via == 0 ? nullptr : connections_.find(via); }
  protocol::Command relayed(const wire::Telemetry& command, std::int32_t hops) const;
  void settle(const std::string& nonce, const Result<wire::Telemetry>& reply);
  void ask_to_consume(std::string_view record, WhenAnswered done);

  BrokerContext& context_;
  const ConnectionDirectory& connections_;
  const std::int64_t since_ms_;
  std::uint64_t nonces_ = 0;
  // The commands that await the client's reply, keyed by nonce.
  std::map<std::string, Asked> asked_;
};

}  // namespace gantry::broker::grpc
