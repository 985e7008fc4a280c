// SPDX-License-Identifier: Apache-2.0
// The clients' subscriptions to lite topics, as committed, so that the next leader can serve them
// at once. A subscription belongs to a client, not to its group. Changed only by StateMachine;
// readers use it on the log shard.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/string_hash.h"

namespace gantry::state {

// A client subscribes to some lite topics of a topic, and unsubscribes from others.
struct LiteSubscriptionChange {
  std::string group, client, topic;
  std::vector<std::string> add, remove;
  bool leaves = false;  // the client unsubscribes from everything
  bool operator==(const LiteSubscriptionChange&) const = default;
};

class LiteSubscriptions {
 public:
  using Lites = std::set<std::string, std::less<>>;
  struct Client {
    std::string topic;
    Lites lites;  // empty if the client has only announced itself
  };
  using Clients = std::map<std::string, Client, std::less<>>;
  struct Subscriber {
    std::string_view group, client;
  };

  const Client* find(std::string_view group, std::string_view client) const;
  const Clients* of(std::string_view group) const;
  const std::map<std::string, Clients, std::less<>>& all() const { return groups_; }
  // Returns the subscribers of the lite topic with this queue name. Valid until the next change.
  std::span<const Subscriber> of_queue(std::string_view queue) const;
  std::size_t size() const { return size_; }  // pairs of client and lite topic

 private:
  friend class StateMachine;
  void change(const LiteSubscriptionChange& change);
  void erase_group(std::string_view group);
  void add(std::string_view group, std::string_view name, Client& client, const std::string& lite);
  void remove(std::string_view name, Client& client, std::string_view lite);
  void leave(Clients& clients, Clients::iterator client);

  std::map<std::string, Clients, std::less<>> groups_;
  StringMap<std::vector<Subscriber>> by_queue_;  // views of the keys above
  std::size_t size_ = 0;
};

}  // namespace gantry::state
