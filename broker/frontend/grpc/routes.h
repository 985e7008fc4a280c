// SPDX-License-Identifier: Apache-2.0
// Caches the route of each topic. A route is fetched from a NameServer when it is first needed, and
// refreshed in the background while it is in use. Log shard only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "base/string_hash.h"
#include "broker/control/context.h"
#include "broker/control/registration/namesrv_registrar.h"
#include "protocol/route_data.h"

namespace gantry::broker::grpc {

struct Route {
  struct Set {
    std::string name;
    // The remoting address of the set's leader, or of another member if there is no leader.
    std::string address{};
    std::int32_t readable = 0, writable = 0;  // the numbers of readable and writable queues
    bool is_closed = false;                   // the NameServer lists the set as not writable
    bool deduplicates = false;
    // When the NameServer stopped listing this set, or 0 if it still lists it. An unlisted set
    // stays in the route for a while, in case the NameServer has merely restarted.
    std::int64_t missing_since_us = 0;
  };
  std::vector<Set> sets;  // sorted by name; empty if the topic does not exist
  // The lookup's error text if no NameServer has answered yet. `sets` may then be incomplete.
  std::string trouble;

  const Set* find(std::string_view name) const;
};

class Routes {
 public:
  Routes(BrokerContext& context, NamesrvRegistrar& registrar);

  // Returns null if the route is not known yet. The next call of any method invalidates the result.
  const Route* find(const std::string& topic);
  // Runs `then` at once if the topic's route is cached, and otherwise after asking a NameServer.
  // Inside `then`, find(topic) does not return null.
  void when_known(const std::string& topic, std::move_only_function<void()> then);
  // Refreshes the route soon. Call it when a broker set is unreachable, because the set's address
  // may have changed.
  void doubt(const std::string& topic);

 private:
  struct Entry {
    std::optional<Route> route;
    std::int64_t good_until_us = 0;
    bool is_asking = false;
    std::vector<std::move_only_function<void()>> waiting;
  };
  void ask(const std::string& topic, Entry& entry);
  void take(const std::string& topic, const Result<protocol::Command>& answer);
  void put_own_set(const std::string& topic, Route& route) const;

  BrokerContext& context_;
  NamesrvRegistrar& registrar_;
  StringMap<Entry> topics_;
  std::unique_ptr<runtime::Timer> sweep_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker::grpc
