// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "broker/control/context.h"
#include "broker/messaging/messaging.h"

namespace gantry::broker {

class ConfigFile;
class NamesrvRegistrar;
class StoreHost;

// The services that request handlers call, in any protocol. It is constructed after them, so none
// of them can depend on it. Log shard only.
struct HandlerContext : BrokerContext {
  Messaging& messaging;
  NamesrvRegistrar& registrar;
  StoreHost& store_host_source;
  ConfigFile& config_file;
  // The only way to change the configuration. It returns the old one.
  const std::function<config::BrokerConfig(config::BrokerConfig)> swap_config;
};

}  // namespace gantry::broker
