// SPDX-License-Identifier: Apache-2.0
// gantry-broker: the process around the broker.
#include <memory>
#include <utility>

#include "broker/app.h"
#include "config/broker_config.h"
#include "process/open_files.h"
#include "process/server.h"

int main(int argc, char** argv) {
  using gantry::broker::BrokerApp;
  using gantry::config::BrokerConfig;
  gantry::process::Server server(
      "gantry-broker", "Gantry broker: RocketMQ-compatible messages, queues and consumers",
      "broker.conf");
  bool enables_proxy = false;
  server.command_line().add_flag("--enable-proxy", enables_proxy,
                                 "As for mqbroker: serve gRPC on port 8081 whatever listenPort is");
  if (const auto exit_code = server.parse(argc, argv, gantry::process::RocketmqScript::kBroker)) {
    return *exit_code;
  }
  if (enables_proxy && !gantry::config::is_given(server.inputs(), "grpcServerPort")) {
    server.inputs().overrides.emplace_back("grpcServerPort=8081");
  }
  // Only once: a store that cannot be renamed would make it start again and again.
  std::function<void()> start_again = gantry::process::ask_to_start_again;
  return server.run(
      [&] { return gantry::config::load_broker_config(server.inputs()); },
      &BrokerConfig::bind_address,
      [&](BrokerConfig config) {
        gantry::process::raise_open_files_limit();
        return std::make_unique<BrokerApp>(
            std::move(config),
            gantry::broker::BrokerSurroundings{.inputs = server.inputs(),
                                               .start_again = std::exchange(start_again, nullptr)});
      },
      &BrokerApp::remoting_port);
}
