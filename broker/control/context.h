// SPDX-License-Identifier: Apache-2.0
// The dependencies of the frontend and control layers. Owned by BrokerApp, which outlives them;
// everything belongs to the log shard.
#pragma once

#include <functional>
#include <string>

#include "access/signature.h"
#include "broker/messaging/context.h"
#include "net/client_security.h"

namespace gantry::broker {

namespace grpc {
class Service;
}
class AccessControl;
class BackupSource;
class ConfigFile;
class ConnectionDirectory;
class LeaderForwarder;
class MemberRelay;
class NamesrvRegistrar;
class SendHandlers;
class StoreHost;

struct BrokerContext : MessagingContext {
  ConfigFile& config_file;
  ConnectionDirectory& connections;
  std::string address;               // brokerIP1:listenPort: what clients and tools know us by
  std::string http_address;          // brokerIP1:httpPort
  access::LiveCredentials member{};  // what we show to other members and to NameServers
  net::ClientSecurity member_security{};

  // Set by BrokerApp before any request comes.
  AccessControl* access = nullptr;
  BackupSource* backups = nullptr;
  LeaderForwarder* forwarder = nullptr;
  MemberRelay* member_relay = nullptr;
  SendHandlers* sends = nullptr;
  grpc::Service* grpc = nullptr;
  NamesrvRegistrar* registrar = nullptr;
  StoreHost* store_host_source = nullptr;
  // The only way to change the configuration. It returns the old one.
  std::function<config::BrokerConfig(config::BrokerConfig)> swap_config{};
  std::int64_t started_ms = 0;  // when the broker began, wall clock
};

}  // namespace gantry::broker
