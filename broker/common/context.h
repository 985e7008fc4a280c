// SPDX-License-Identifier: Apache-2.0
// What request handlers work with. Owned by BrokerApp, which outlives them all; everything belongs
// to the log shard.
#pragma once

#include <functional>
#include <string>

#include "access/signature.h"
#include "base/clock.h"
#include "config/broker_config.h"
#include "io/file_system.h"
#include "net/buffer_budget.h"
#include "net/client_security.h"
#include "protocol/record.h"
#include "runtime/loop.h"
#include "storage/storage.h"

namespace gantry::broker {

namespace grpc {
class Service;
}
class AccessControl;
class BackupSource;
class BrokerStats;
class ClientManager;
class ConfigFile;
class ConnectionDirectory;
class DelayDelivery;
class LeaderGate;
struct Lites;
class MemberRelay;
class MessageAppender;
class MessageReturns;
class MessageSender;
class NamesrvRegistrar;
class PopService;
class PullService;
class QueueLocks;
class RecreatedTopics;
class Retention;
class SendHandlers;
class StoreHost;
class TagQueries;
class TimerDelivery;
class Transactions;

struct BrokerContext {
  const config::BrokerConfig& config;  // between two tasks, swap_config may replace it
  ConfigFile& config_file;
  Clock& clock;
  io::FileSystem& files;
  runtime::Loop& loop;
  storage::Storage& storage;
  ConnectionDirectory& connections;
  BrokerStats& stats;
  protocol::RecordHost store_host;   // goes into records and message ids: see StoreHost
  std::string address;               // brokerIP1:listenPort: what clients and tools know us by
  std::string http_address;          // brokerIP1:httpPort
  access::LiveCredentials member{};  // what we show to other members and to NameServers
  net::ClientSecurity member_security{};

  // The parts of Messaging, which sets them.
  MessageAppender* appender = nullptr;
  QueueLocks* locks = nullptr;
  ClientManager* clients = nullptr;
  MessageSender* sender = nullptr;
  MessageReturns* returns = nullptr;
  PullService* pulls = nullptr;
  PopService* pops = nullptr;
  Lites* lites = nullptr;
  DelayDelivery* delays = nullptr;
  TimerDelivery* timers = nullptr;
  Transactions* transactions = nullptr;
  RecreatedTopics* recreated_topics = nullptr;
  Retention* retention = nullptr;
  TagQueries* tags = nullptr;
  // Set by BrokerApp before any request comes.
  AccessControl* access = nullptr;
  BackupSource* backups = nullptr;
  LeaderGate* gate = nullptr;
  MemberRelay* member_relay = nullptr;
  SendHandlers* sends = nullptr;
  grpc::Service* grpc = nullptr;
  NamesrvRegistrar* registrar = nullptr;
  StoreHost* store_host_source = nullptr;
  // The only way to change the configuration. It returns the old one.
  std::function<config::BrokerConfig(config::BrokerConfig)> swap_config{};
  net::BufferBudget* buffers = nullptr;  // of all clients' connections; null: no bound
  std::int64_t started_ms = 0;           // when the broker began, wall clock
  bool refuses_messages = false;         // maintenance without a successor
};

}  // namespace gantry::broker
