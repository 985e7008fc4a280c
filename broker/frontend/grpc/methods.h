// SPDX-License-Identifier: Apache-2.0
// The handlers of the gRPC messaging service. A handler runs only after the request has been
// parsed, its topic and group names validated, and its user authorized. Log shard only.
#pragma once

#include <span>
#include <string_view>

#include "broker/frontend/grpc/call.h"

namespace gantry::broker::grpc {

class Service;

// Holds a parsed request or a response. A usual one needs no further memory.
class RequestArena {
 public:
  RequestArena() : arena_(block_.data(), block_.size()) {}
  google::protobuf::Arena& get() { return arena_; }
  std::size_t bytes() const { return arena_.SpaceAllocated(); }

 private:
  alignas(std::max_align_t) std::array<char, 2048> block_;
  google::protobuf::Arena arena_;
};

enum class ParseError : std::uint8_t { kTooLarge, kMalformed };
using Parsed = std::expected<google::protobuf::MessageLite*, ParseError>;

struct Method {
  enum class Kind : std::uint8_t {
    kOneRequest,
    kManyRequests,  // a client stream; each of its messages is handled as a separate request
    kInternal,      // only brokers call it
  };
  std::string_view name;
  struct Steps {
    Parsed (*parse)(std::string_view bytes, RequestArena&);  // any thread
    void (*serve)(Service&, const CallPtr&, const Parsed&);
  } steps;
  Kind kind = Kind::kOneRequest;
};

std::span<const Method> methods();
// Returns null for an unknown name.
const Method* find_method(std::string_view name);

// Defined in route_handlers.cc.
void on_route(Service& service, const CallPtr& call, wire::RouteRequest& request);
void on_assignment(Service& service, const CallPtr& call, wire::AssignmentRequest& request);

// Defined in send_handlers.cc.
void on_send(Service& service, const CallPtr& call, wire::SendRequest& request);
void on_end_transaction(Service& service, const CallPtr& call, wire::EndRequest& request);
void on_recall(Service& service, const CallPtr& call, wire::RecallRequest& request);

// Defined in receive_handlers.cc.
void on_receive(Service& service, const CallPtr& call, wire::ReceiveRequest& request);

// Defined in ack_handlers.cc.
void on_ack(Service& service, const CallPtr& call, wire::AckRequest& request);
void on_change_invisible_time(Service& service, const CallPtr& call,
                              wire::InvisibleTimeRequest& request);
void on_dead_letter(Service& service, const CallPtr& call, wire::DeadLetterRequest& request);
void on_keep(Service& service, const CallPtr& call, wire::KeepRequest& request);

// Defined in client_handlers.cc.
void on_telemetry(Service& service, const CallPtr& call, wire::Telemetry& request);
void on_configure(Service& service, const CallPtr& call, wire::Telemetry& request);
void on_heartbeat(Service& service, const CallPtr& call, wire::GroupRequest& request);
void on_farewell(Service& service, const CallPtr& call, wire::GroupRequest& request);
void on_announcement(Service& service, const CallPtr& call, wire::Announcement& request);
void on_lites(Service& service, const CallPtr& call, wire::LiteRequest& request);

}  // namespace gantry::broker::grpc
