// SPDX-License-Identifier: Apache-2.0
// The messaging core of one simulated process, over its storage: what clients of the simulation
// reach, as sockets are what real ones reach.
#pragma once

#include <map>
#include <memory>

#include "broker/common/stats.h"
#include "broker/control/admin/config_file.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "broker/messaging/messaging.h"

namespace gantry::simtest {

class SimulatedBroker {
 public:
  // Between open() and start() of the storage; all arguments outlive this object.
  SimulatedBroker(runtime::Loop& loop, io::FileSystem& files, config::BrokerConfig& config,
                  Clock& clock, storage::Storage& storage)
      : config_file_(files, loop, {}),
        context{config,
                config_file_,
                clock,
                files,
                loop,
                storage,
                none_,
                stats_,
                *protocol::RecordHost::parse("127.0.0.1", 10911),
                "127.0.0.1:10911",
                "127.0.0.1:5557"} {}

 private:
  broker::ConfigFile config_file_;
  broker::ConnectionDirectory none_;
  broker::BrokerStats stats_;

 public:
  broker::BrokerContext context;
  broker::Messaging messaging{context};
  struct Session {
    std::shared_ptr<broker::ClientSession> session;
    broker::SessionId id = 0;
  };
  std::map<int, Session> sessions;  // by the number of the client; they end with the process
};

}  // namespace gantry::simtest
