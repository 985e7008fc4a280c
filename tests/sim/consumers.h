// SPDX-License-Identifier: Apache-2.0
// The simulated clients of one consumer group. They come and go, share the queues among those that
// the broker knows, go on where the group was, and give back a message now and then.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/messaging/client/client_session.h"
#include "tests/sim/cluster.h"
#include "tests/sim/ledger.h"
#include "tests/sim/producers.h"

namespace gantry::simtest {

class Consumers {
 public:
  Consumers(Cluster& cluster, Ledger& ledger, Producers& producers)
      : cluster_(cluster), ledger_(ledger), producers_(producers) {}

  // They come and go until `steady_from_us`, then all of them stay.
  void begin(std::int64_t steady_from_us);
  // The group has read and committed its queues to their ends. Throws Violation.
  void check_done();

 private:
  // What a client knows of a queue that it works on. A new number for every request: answers to
  // earlier ones come too late.
  struct Claim {
    std::uint64_t request = 0;
    QueueOffset next;
    bool known = false;  // where it goes on
  };
  struct Client {
    bool online = false;
    std::map<Queue, Claim> claims;
  };
  struct Ticket {
    int client = 0;
    Queue queue;
    std::uint64_t request = 0;
  };
  // Found messages, of which some are processed.
  struct Batch {
    std::string records;
    std::size_t at = 0;
    QueueOffset min, next;
  };
  class Session;

  static std::string name(int client) { return "consumer-" + std::to_string(client); }
  Claim* find(const Ticket& ticket);
  // For the next request about that queue; after a while without an answer, `again` asks anew.
  Ticket ticket(int client, const Queue& queue, void (Consumers::*again)(int, const Queue&));

  bool steady() const;
  void come_and_go();
  void go(int client);
  void heartbeat(int client, SimulatedBroker& broker);
  void tick(int client);
  void divide(int client);
  void take_share(int client, const std::vector<std::string>& online);
  void commit(int client);
  void find_offset(int client, const Queue& queue);
  void pull(int client, const Queue& queue);
  bool is_empty(const Queue& queue, QueueOffset at);
  void process(const Ticket& ticket, const std::shared_ptr<Batch>& batch);
  void give_back(const Ticket& ticket, const std::shared_ptr<Batch>& batch,
                 const protocol::RecordView& record);

  Cluster& cluster_;
  Ledger& ledger_;
  Producers& producers_;
  std::vector<Client> clients_;
  std::int64_t steady_from_us_ = 0;
  std::uint64_t requests_ = 0;
  broker::SessionId sessions_ = 0;
};

}  // namespace gantry::simtest
