// SPDX-License-Identifier: Apache-2.0
// The dependencies of the messaging layer. It knows no connection, protocol or registration, so the
// simulator can run it without sockets. Everything belongs to the log shard.
#pragma once

#include "base/clock.h"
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
class ClientManager;
class DelayDelivery;
class LagService;
struct Lites;
class MessageAppender;
class RetryService;
class MessageSender;
class PopService;
class PullService;
class QueueLocks;
class Quotas;
class Retention;
class StaleOffsets;
class TagQueries;
class Tiering;
class TimerDelivery;
class TopicExpiry;
class Transactions;

struct MessagingContext {
  const config::BrokerConfig& config;  // its values may change between two tasks
  Clock& clock;
  io::FileSystem& files;
  runtime::Loop& loop;
  storage::StoreView& storage;
  BrokerStats& stats;
  protocol::RecordHost store_host;       // goes into records and message ids: see StoreHost
  net::BufferBudget* buffers = nullptr;  // for responses to all clients; null: unlimited
  bool refuses_messages = false;         // maintenance without a successor

  // The services of Messaging, which sets them.
  MessageAppender* appender = nullptr;
  Quotas* quotas = nullptr;
  QueueLocks* locks = nullptr;
  ClientManager* clients = nullptr;
  MessageSender* sender = nullptr;
  RetryService* returns = nullptr;
  PullService* pulls = nullptr;
  PopService* pops = nullptr;
  LagService* lag = nullptr;
  Lites* lites = nullptr;
  DelayDelivery* delays = nullptr;
  TimerDelivery* timers = nullptr;
  Transactions* transactions = nullptr;
  StaleOffsets* stale_offsets = nullptr;
  Retention* retention = nullptr;
  TagQueries* tags = nullptr;
  tier::History* history = nullptr;
  Tiering* tiering = nullptr;
  TopicExpiry* expiry = nullptr;
};

}  // namespace gantry::broker
