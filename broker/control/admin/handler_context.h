// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "broker/control/context.h"
#include "broker/messaging/messaging.h"

namespace gantry::broker {

class ConfigFile;
class NamesrvRegistrar;
class StoreHost;

// Holds the services that the request handlers of all protocols call. This struct is constructed
// after the services, so no service can depend on it. Log shard only.
struct HandlerContext : BrokerContext {
  Messaging& messaging;
  NamesrvRegistrar& registrar;
  StoreHost& store_host_source;
  ConfigFile& config_file;
  // Installs a new configuration and returns the previous one. Nothing else may change the
  // configuration.
  const std::function<config::BrokerConfig(config::BrokerConfig)> swap_config;
};

}  // namespace gantry::broker
