// SPDX-License-Identifier: Apache-2.0
// The messaging core of one simulated process, over its storage: what clients of the simulation
// reach, as sockets are what real ones reach.
#pragma once

#include <map>
#include <memory>

#include "broker/common/stats.h"
#include "broker/messaging/messaging.h"
#include "storage/storage.h"

namespace gantry::simtest {

class SimulatedBroker {
 public:
  // Between open() and start() of the storage; all arguments outlive this object.
  SimulatedBroker(runtime::Loop& loop, io::FileSystem& files, config::BrokerConfig& config,
                  Clock& clock, storage::Storage& storage,
                  broker::SharedSettings::AskVoter ask_voter)
      : buckets_(config, clock, files, loop, storage),
        lifecycle(storage),
        context{config,        clock,
                files,         loop,
                storage,       buckets_.offloaded,
                lifecycle,     stats_,
                host_,         refuses_messages_,
                is_name_taken_},
        messaging(context, storage, replog::LogAppender(storage.log()), storage.queues(), buckets_,
                  std::move(ask_voter)) {}

 private:
  broker::BrokerStats stats_;
  const protocol::RecordHost host_ = *protocol::RecordHost::parse("127.0.0.1", 10911);
  bool refuses_messages_ = false, is_name_taken_ = false;
  broker::Buckets buckets_;

 public:
  broker::Lifecycle lifecycle;
  broker::MessagingContext context;
  broker::Messaging messaging;
  struct Session {
    std::shared_ptr<broker::ClientSession> session;
    broker::SessionId id = 0;
  };
  std::map<int, Session> sessions;  // by the number of the client; they end with the process
};

}  // namespace gantry::simtest
