// SPDX-License-Identifier: Apache-2.0
// The entry point of gantry-operator.
#include <memory>
#include <utility>

#include "config/operator_config.h"
#include "operator/app.h"
#include "process/server.h"

int main(int argc, char** argv) {
  using gantry::config::OperatorConfig;
  using gantry::ops::OperatorApp;
  gantry::process::Server server(
      "gantry-operator",
      "Gantry operator: manages topics and consumer groups as Kubernetes resources",
      "operator.yaml");
  if (const auto exit_code = server.parse(argc, argv)) return *exit_code;
  return server.run(
      [&] { return gantry::config::load_operator_config(server.inputs()); },
      &OperatorConfig::http_address,
      [](OperatorConfig config) { return std::make_unique<OperatorApp>(std::move(config)); },
      &OperatorApp::http_port);
}
