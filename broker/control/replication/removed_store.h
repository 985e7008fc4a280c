// SPDX-License-Identifier: Apache-2.0
// A broker that starts with the store of a member that was removed earlier keeps that store under
// another name, and starts again with an empty one (setRemovedStoreAside).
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
  // `removed` runs at most once, with the path that the store is to get. If it is empty, nothing is
  // watched.
  RemovalWatch(BrokerContext& context, RaftPeers& peers,
               std::function<void(std::string path)> removed);
  ~RemovalWatch();

 private:
  void look();
  Result<void> check_way_back(const raft::Membership& group) const;
  Result<void> check_capacity() const;

  BrokerContext& context_;
  RaftPeers& peers_;
  std::function<void(std::string path)> removed_;
};

// After the broker has stopped. One rename, so a crash leaves the store here or there. Logs what
// became of it.
void set_store_aside(io::FileSystem& files, const std::string& store, const std::string& path);

}  // namespace gantry::broker
