// SPDX-License-Identifier: Apache-2.0
// The entry point of gantry-cluster-operator, which also serves as a hook of its chart.
#include <cstdio>
#include <memory>
#include <utility>

#include "operator/clusters/app.h"
#include "operator/clusters/crds.h"
#include "process/server.h"

int main(int argc, char** argv) {
  using gantry::Cause;
  using gantry::config::ClusterOperatorConfig;
  using gantry::ops::ClusterOperatorApp;
  gantry::process::Server server("gantry-cluster-operator",
                                 "Gantry cluster operator: installs and upgrades GantryClusters",
                                 "operator.yaml");
  std::string directory = ClusterOperatorConfig().chart_path + "/crds";
  CLI::App* crds = server.command_line().add_subcommand(
      "apply-crds", "Create or upgrade the CustomResourceDefinitions");
  crds->add_option("directory", directory, "Directory with their files")->capture_default_str();
  if (const auto exit_code = server.parse(argc, argv)) return *exit_code;
  if (crds->parsed()) {
    const auto account = gantry::kube::find_service_account(gantry::kube::kServiceAccountPath,
                                                            gantry::kube::process_environment());
    if (!account) return server.fail(Cause::kBadConfiguration, account.error().message);
    const auto report = gantry::ops::apply_crds(*account, directory);
    if (!report) return server.fail(Cause::kKubernetesRefuses, report.error().message);
    std::puts(report->c_str());
    return 0;
  }
  return server.run([&] { return gantry::config::load_cluster_operator_config(server.inputs()); },
                    &ClusterOperatorConfig::http_address,
                    [](ClusterOperatorConfig config) {
                      return std::make_unique<ClusterOperatorApp>(std::move(config));
                    },
                    &ClusterOperatorApp::http_port);
}
