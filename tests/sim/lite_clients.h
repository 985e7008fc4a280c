// SPDX-License-Identifier: Apache-2.0
// Simulated producers and consumers of lite topics. What they are promised: a consumer subscribes
// once, whoever leads later; the messages of a lite topic come in their order, until each of them
// is acknowledged and not after that.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/messaging/pop/pop_request.h"
#include "tests/sim/cluster.h"

namespace gantry::simtest {

class LiteClients {
 public:
  LiteClients(Cluster& cluster, std::map<std::string, int>& counts)
      : cluster_(cluster), counts_(counts) {}

  // Until then they send, and forget some acknowledgements.
  void begin(std::int64_t until_us);
  // The log is needed from here on, or messages would be lost lawfully.
  LogPosition needed_from() const;
  // They have got everything. Throws Violation.
  void check_done();

 private:
  static constexpr std::size_t kLites = 6;
  static constexpr std::size_t kClients = 2;  // each has every second lite topic

  struct Message {
    LogPosition position{-1};  // where it was stored first
    bool acknowledged = false;
    bool got = false;
    std::int64_t finished_ms = -1;  // by the brokers' clock that nobody sets
  };
  struct Taken {
    state::QueueKey of;
    state::PopFinish::Delivery delivery;
    std::size_t number = 0;
  };

  void make_topic();
  void send();
  void turn(std::size_t client);
  void subscribe(SimulatedBroker& broker, std::size_t client);
  void take(SimulatedBroker& broker, std::size_t client);
  void note(const state::QueueKey& of, const protocol::RecordView& record, std::int64_t now_ms);
  void acknowledge(const std::vector<Taken>& taken);
  void finish(SimulatedBroker& broker, const Taken& taken);

  Cluster& cluster_;
  std::map<std::string, int>& counts_;
  std::int64_t until_us_ = 0;
  std::uint64_t sessions_ = 0;
  bool made_ = false;  // the topic and the group
  std::array<bool, kClients> subscribed_{};
  std::vector<Message> messages_;
  std::map<std::string, LogPosition, std::less<>> newest_;  // that came, by queue
  std::string wrong_;  // found while a broker's code was running
};

}  // namespace gantry::simtest
