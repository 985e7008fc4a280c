// SPDX-License-Identifier: Apache-2.0
// Renews the invisible time of the messages that push consumers hold, because these consumers do
// not say how long they need. The broker that delivered a message renews it while the consumer is
// alive, whichever broker leads. Messages that never reached a consumer become visible at once.
//
// A client silently drops a response that it reads after its deadline. Renewal therefore stops
// soon, unless one of these shows that the client has the messages:
// - The client has acked or returned one of them.
// - The response arrived and the client made another call, both before the deadline. Arrival
//   alone is not enough, because the peer could be a proxy.
//
// Log shard only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "base/string_hash.h"
#include "broker/frontend/grpc/call.h"
#include "memory/memory_pressure.h"
#include "runtime/loop.h"

namespace gantry::broker::grpc {

class Service;

// Adds the message to a map from receipt handles to message ids. Any thread.
void note_receipt(StringMap<std::string>& messages, const wire::SystemProperties& message);

class Leases {
 public:
  explicit Leases(Service& service);

  // Tracks the messages that this ReceiveMessage call will return. Renews their invisible time if
  // the request sets auto_renew. Makes them visible again if the response cannot be sent.
  void watch(Call& call, const wire::ReceiveRequest& request);
  // Records that the client is running. Must be called for each gRPC call that the client makes.
  void note_heard(const Call& call);
  // Stops renewing a message's invisible time, for example because the consumer has acked it.
  void forget(const Call& call, const std::string& group, const std::string& receipt);
  // Returns an empty string if the consumer holds no such message.
  std::string receipt_of(const Call& call, const std::string& group,
                         std::string_view message_id) const;
  // Makes the messages of a stopping client visible again after a short delay.
  void release(const Call& call, const std::string& group);
  // Asks the current leader to make messages visible again that were popped but then left out of
  // the response to the consumer.
  void give_back(const Caller& caller, const std::string& group, const std::string& topic,
                 const std::vector<std::string>& receipts);

 private:
  struct Batch;
  // A client that has received messages and not yet acked them.
  struct Holder {
    std::int64_t heard_us = 0;
    std::vector<std::weak_ptr<Batch>> unconfirmed{};
  };
  // The messages of one ReceiveMessage response.
  struct Batch {
    Caller caller;
    std::string group, topic;
    std::string queue;  // the broker name and queue id from the request
    std::int64_t began_us = 0, renewed_us = 0;
    std::int64_t held_us = 0;      // when the messages' invisible time last restarted
    std::int64_t deadline_us = 0;  // the deadline of the ReceiveMessage call
    bool has_arrived = false;      // the response has reached the client or its proxy
    bool was_client_running = false;
    bool is_client_gone = false;  // the last renewal was skipped because the client seemed gone
    std::shared_ptr<Holder> holder{};
    StringMap<std::string> messages{};  // receipt -> message id

    bool is_confirmed() const { return has_arrived && was_client_running; }
  };
  using BatchPtr = std::shared_ptr<Batch>;
  using ByReceipt = StringMap<BatchPtr>;

  void add(const BatchPtr& batch, std::int64_t asked_us);
  void confirm_if(const Call& call, const std::function<bool(const Batch&)>& is_proof);
  void renew(const BatchPtr& batch, std::int64_t now_us);
  void forget(const std::string& consumer, const std::string& receipt);
  void forget_all(const Batch& batch);
  void renew_due();
  // Asks the leader to keep the batch's messages invisible for `invisible_ms` from now. 0 makes
  // them visible at once.
  void keep(const BatchPtr& batch, std::int64_t invisible_ms);

  Service& service_;
  const std::size_t count_max_;
  memory::PressureLimit pressure_limit_{memory::Holds::kOfConnections};
  std::size_t count_ = 0;
  // Consumer (group and client) -> receipt handle of an unacked message -> its Batch.
  StringMap<ByReceipt> consumers_;
  StringMap<std::weak_ptr<Holder>> holders_;  // keyed by Caller::key()
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker::grpc
