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
  const config::BrokerConfig& config;  // may change between event loop tasks
  Clock& clock;
  io::FileSystem& files;
  runtime::Loop& loop;
  storage::StoreView& storage;
  tier::History& history;  // reads offloaded messages
  Lifecycle& lifecycle;
  BrokerStats& stats;
  // The broker address that is written into records and message ids.
  const protocol::RecordHost& store_host;
  // Whether sends are rejected. Maintenance mode sets this while no other member can become leader.
  bool& refuses_messages;
  // Limits the memory of the responses to all clients. May be null.
  net::BufferBudget* buffers = nullptr;
};

}  // namespace gantry::broker
