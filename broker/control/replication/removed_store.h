// SPDX-License-Identifier: Apache-2.0
// Implements setRemovedStoreAside: a broker that learns at startup that it has been removed from
// its broker set renames its store directory and restarts with an empty store.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "broker/control/context.h"

namespace gantry::broker {

class RaftPeers;

// Log shard only.
class RemovalWatch {
 public:
  // `removed` runs at most once, when this broker turns out to have been removed from its set. It
  // gets the path to which the store should be renamed. An empty function disables the watch.
  RemovalWatch(BrokerContext& context, RaftPeers& peers,
               std::function<void(std::string path)> removed);
  ~RemovalWatch();

 private:
  void look();
  Result<void> check_way_back(const raft::Membership& membership) const;
  Result<void> check_capacity() const;

  BrokerContext& context_;
  RaftPeers& peers_;
  std::function<void(std::string path)> removed_;
};

// Atomically renames the directory `store` to `path`, and logs the outcome. The broker must have
// stopped.
void set_store_aside(io::FileSystem& files, const std::string& store, const std::string& path);

}  // namespace gantry::broker
