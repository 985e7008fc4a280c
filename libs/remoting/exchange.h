// SPDX-License-Identifier: Apache-2.0
// One request while it is being answered. Lives on the stack of the dispatcher, on the connection's
// shard; use late() for an answer that comes after the handler has returned.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "errors/cause.h"
#include "net/connection.h"
#include "protocol/codes.h"
#include "protocol/command.h"

namespace gantry::remoting {

// The outcome of a request. A one-way request has a response code too, but it is not sent.
struct Answered {
  std::int32_t request_code = 0;
  std::int32_t response_code = 0;
  bool oneway = false;
  std::int64_t us = 0;  // since its handler began
};

// What all exchanges of a server share.
struct ExchangeHooks {
  // An open connection; null when it has closed.
  std::function<net::Connection*(net::ConnectionId)> find;
  std::function<void(const Answered&)> answered;
  const Clock& clock;
};

// The right to answer one request after its handler has returned. Small, and copied freely, but
// used once. An answer to a connection that has closed is dropped.
class LateReply {
 public:
  void reply(protocol::Command response) const;
  void reply(Result<protocol::Command> response) const;
  void reply(protocol::ResponseCode code) const;
  void reply(protocol::ResponseCode code, Cause cause, std::string remark) const;

  net::ConnectionId connection_id() const { return connection_; }
  net::Connection* connection() const { return hooks_->find(connection_); }
  std::int32_t opaque() const { return opaque_; }
  bool oneway() const { return oneway_; }

 private:
  friend class Exchange;
  LateReply(const ExchangeHooks& hooks, net::ConnectionId connection,
            const protocol::CommandView& request, std::int64_t began_us)
      : hooks_(&hooks),
        began_us_(began_us),
        connection_(connection),
        request_code_(request.code),
        opaque_(request.opaque),
        oneway_(request.is_oneway()) {}

  const ExchangeHooks* hooks_;
  std::int64_t began_us_;
  net::ConnectionId connection_;
  std::int32_t request_code_;
  std::int32_t opaque_;
  bool oneway_;
};

class Exchange {
 public:
  // `side_port`: it came to the server's second port.
  Exchange(const ExchangeHooks& hooks, net::Connection& connection,
           const protocol::CommandView& request, bool side_port = false)
      : hooks_(hooks), connection_(connection), request_(request), side_port_(side_port) {}

  const protocol::CommandView& request() const { return request_; }
  net::Connection& connection() const { return connection_; }
  bool side_port() const { return side_port_; }

  // Exactly one of these. A one-way request gets no bytes, whatever is called.
  void reply(protocol::Command response);
  void reply(Result<protocol::Command> response);
  void reply(protocol::ResponseCode code);
  void reply(protocol::ResponseCode code, Cause cause, std::string remark);
  void reply_body(std::string_view body);  // success, no fields
  LateReply late() const { return {hooks_, connection_.id(), request_, began_us_}; }

  // The time of its handler begins. Without this call nobody is told of the answer: the handlers of
  // sends and pulls measure themselves.
  void measure() { began_us_ = hooks_.clock.steady_us(); }

 private:
  const ExchangeHooks& hooks_;
  net::Connection& connection_;
  const protocol::CommandView& request_;
  const bool side_port_;
  std::int64_t began_us_ = kNotMeasured;

  friend class LateReply;
  static constexpr std::int64_t kNotMeasured = -1;
  static void tell(const ExchangeHooks& hooks, std::int64_t began_us, Answered answered);
};

// SYSTEM_BUSY for kBusy, SYSTEM_ERROR for everything else; the message is the remark.
protocol::Command error_response(const Error& error);

protocol::Command response(protocol::ResponseCode code);
// A refusal. Its remark gets the number of the cause.
protocol::Command response(protocol::ResponseCode code, Cause cause, std::string remark);
protocol::Command success_with_remark(std::string remark);
protocol::Command body_response(std::string body);

}  // namespace gantry::remoting
