// SPDX-License-Identifier: Apache-2.0
// The environment that all services of the messaging layer share. It holds no service: each gets
// its collaborators in its constructor. Log shard only.
#pragma once

#include "base/clock.h"
#include "broker/common/lifecycle.h"
#include "config/broker_config.h"
#include "io/file_system.h"
#include "net/buffer_budget.h"
#include "protocol/record.h"
#include "runtime/loop.h"
#include "storage/store_view.h"

namespace gantry::tier {
class History;
}

namespace gantry::broker {

class BrokerStats;

struct MessagingContext {
  const config::BrokerConfig& config;  // its values may change between two tasks
  Clock& clock;
  io::FileSystem& files;
  runtime::Loop& loop;
  storage::StoreView& storage;
  tier::History& history;  // reads offloaded messages
  Lifecycle& lifecycle;
  BrokerStats& stats;
  const protocol::RecordHost& store_host;  // goes into records and message ids: see StoreHost
  bool& refuses_messages;                  // set by Maintenance while no other member can lead
  net::BufferBudget* buffers = nullptr;    // limits the responses to all clients; may be null
};

}  // namespace gantry::broker
