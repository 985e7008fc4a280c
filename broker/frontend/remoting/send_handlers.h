// SPDX-License-Identifier: Apache-2.0
// Sends (codes 10, 310, 320), replies (324, 325) and what consumers send back (36): from requests
// to the broker's messages and back. Log shard only.
#pragma once

#include <string_view>

#include "base/lifetime.h"
#include "broker/common/refusal.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/frontend/remoting/send_answers.h"
#include "memory/pool.h"

namespace gantry::broker {

class SendHandlers {
 public:
  explicit SendHandlers(BrokerContext& context);
  ~SendHandlers() { lifetime_.end(); }

  void on_send(Exchange& exchange);
  void on_reply(Exchange& exchange);
  void on_send_back(Exchange& exchange);
  void refuse_waiting(std::string_view why) { answers_.refuse_waiting(why); }

 private:
  void refuse(Exchange& exchange, Refusal refusal) const;
  // False: too many sends wait for the disk.
  bool send_again_after(const replog::Log::Missing& missing, const Exchange& exchange);
  const protocol::RecordHost& born_host(const Exchange& exchange);

  BrokerContext& context_;
  SendAnswers answers_;
  net::ConnectionId born_host_of_ = 0;
  protocol::RecordHost born_host_;
  memory::Pool stalled_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
