// SPDX-License-Identifier: Apache-2.0
// The configuration, clock, storage and other basics that all messaging services share. A service
// that needs another service gets it as a constructor argument, not from here. Log shard only.
#pragma once

#include "base/clock.h"
#include "broker/common/lifecycle.h"
#include "config/broker_config.h"
#include "io/file_system.h"
#include "net/buffer_budget.h"
#include "protocol/record.h"
#include "runtime/loop.h"
#include "runtime/work_pool.h"
#include "storage/store_view.h"

namespace gantry::tier {
class OffloadedMessages;
}

namespace gantry::broker {

class BrokerStats;

struct MessagingContext {
  // Can change at run time, but only between event loop tasks.
  const config::BrokerConfig& config;
  Clock& clock;
  io::FileSystem& files;
  runtime::Loop& loop;
  storage::StoreView& storage;
  tier::OffloadedMessages& offloaded;  // reads offloaded messages
  Lifecycle& lifecycle;
  BrokerStats& stats;
  // The broker address that is written into records and message ids.
  const protocol::RecordHost& store_host;
  // Whether sends are rejected. True on a leader that is in maintenance mode but has no member to
  // transfer its leadership to.
  bool& refuses_messages;
  // Whether the NameServers give this broker's name to another store. No consumer would then find
  // what is sent here.
  bool& is_name_taken;
  // Limits the memory of the responses to all clients. May be null.
  net::BufferBudget* buffers = nullptr;
  runtime::WorkPool* pool = nullptr;  // null if the broker has no socket threads
};

// Grows whenever a name might resolve to something else. It is never 0.
inline std::uint64_t resolution_version(const MessagingContext& context) {
  return context.storage.tables_version() + context.lifecycle.config_version();
}

}  // namespace gantry::broker
