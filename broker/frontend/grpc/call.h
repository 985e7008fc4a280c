// SPDX-License-Identifier: Apache-2.0
// One gRPC request in flight, from a client, a forwarding broker or this broker itself. If a call
// has to wait, for example for a leader, its handler later runs again from the start. A handler
// must therefore have no effect until it knows that it will respond. Log shard only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/control/admin/handler_context.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/grpc/values.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "grpc_server/grpc_stream.h"

namespace gantry::broker::grpc {

struct Method;

// The client, as the headers of its call describe it.
struct Caller {
  std::string client_id;
  std::string authorization;
  std::string date;
  net::HostPort address;
  std::uint64_t proof = 0;  // from KnownPasswords::prove(), for `authorization` and `date`

  // Identifies the client by user and client id, so that no user can pose as another user's client.
  std::string key() const;
};

Caller caller_of(const grpc_server::GrpcStream& stream);
bool has_headers_of(const grpc_server::GrpcStream& stream, const Caller& caller);
// Succeeds if the caller is authenticated and has the permissions in `needs`.
std::expected<void, AccessControl::Denial> authorize_call(AccessControl& control,
                                                          std::string_view method,
                                                          const Caller& caller, const Needs& needs);

// The only message of a SendMessage request. It has passed check(), except for its size.
struct PreparedMessage {
  std::string_view send;  // the bytes of a PreparedSend
  protocol::RecordHost born_host;
  // The socket's thread allocates this, and frees it after encoding the response from it.
  struct Result : Recycled {
    RecycledString message_id;
    QueueOffset offset;
  };
  std::unique_ptr<Result> result = std::make_unique<Result>();
};

// The total memory of all calls, in bytes. A shared_ptr, because a call can outlive the service.
using CallBytes = std::shared_ptr<std::size_t>;

class Call {
 public:
  Call(const Method& called, std::shared_ptr<const Caller> who, RecycledString bytes,
       CallBytes all);
  ~Call() { *all_ -= memory_; }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const Method& method;
  const Caller& caller;
  RecycledString request;
  // Numbers the calls by arrival, so that waiting calls are retried in order. 0 until assigned.
  std::uint64_t number = 0;
  std::int64_t began_us = 0, deadline_us = 0;  // by the monotonic clock
  bool has_own_deadline = false;               // the client has sent grpc-timeout
  std::shared_ptr<bool> counted;  // Service counts the calls that hold a copy of this pointer
  // Set while the handler runs for the first time, if the socket's thread could prepare the send.
  PreparedMessage* prepared = nullptr;

  std::shared_ptr<grpc_server::CallStream> stream;  // set if the client is connected to this broker
  // The connection over which another broker has forwarded the call; 0 if it was not forwarded.
  net::ConnectionId via = 0;
  const ConnectionDirectory* connections = nullptr;  // used to look up `via`
  std::int32_t hops = 0;
  // The fencing token of a forwarded call. It lets the leader reject a call that the forwarding
  // broker has given up on.
  std::string token;
  // Rejects a forwarded call. The broker that first forwarded it decides whether to retry.
  std::function<void(protocol::Command)> reject;
  // The destination broker set and queue. The broker that receives the call from the client chooses
  // them, and forwarding does not change them.
  std::string chosen_set;
  std::int32_t chosen_queue = -1;

  // Sends with the same key are served in order of arrival. The key is the topic plus the message
  // group or lite topic. Empty if order does not matter.
  std::string order;
  // A handler can run several times. This flag keeps it from registering the call in Leases twice.
  bool is_watched = false;
  // The response's receipt handles and message ids, if this broker has encoded it.
  std::optional<StringMap<std::string>> received;
  bool is_abandoned = false;  // the forwarding broker has cancelled the call
  // The `text` field of an error response. For ChangeInvisibleDuration, it must be the current
  // receipt handle: clients take this field as their new handle, even on an error.
  std::string text_of_refusals;
  // Receives the response: its status, and its length-prefixed messages.
  std::function<void(Call&, wire::Code, std::string frames)> on_answer;

  bool is_cancelled() const {
    if (stream != nullptr) return !stream->is_open();
    return is_abandoned || (via != 0 && connections->find(via) == nullptr);
  }

  // Only the first response to a call is sent.
  void answer(wire::Code code, std::string frames);
  void answer(const auto& response) { answer(response.status().code(), frame_of(response)); }
  void succeed(std::string_view text = {});
  void refuse(const Problem& problem);

 private:
  const std::shared_ptr<const Caller> owned_caller_;
  const CallBytes all_;
  const std::size_t memory_;
};

using CallPtr = std::shared_ptr<Call>;

}  // namespace gantry::broker::grpc
