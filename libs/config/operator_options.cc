// SPDX-License-Identifier: Apache-2.0
// Key, type, range and meaning for every option of the operator. Defaults stand in OperatorConfig.
#include "config/operator_options.h"

#include <array>

#include "config/log_choices.h"

namespace gantry::config {
namespace {

using O = OperatorConfig;

constexpr auto kRows = std::to_array<Binding<OperatorConfig>>({
    // The cluster that it looks after.
    row<&O::cluster_resource>({.key = "clusterResource",
                               .type = OptionType::kString,
                               .description = "Name of the GantryCluster that shows its state.",
                               .default_note = "none; must be given",
                               .gantry_only = true}),
    row<&O::owner_config_map>({.key = "ownerConfigMap",
                               .type = OptionType::kString,
                               .description = "ConfigMap that the GantryCluster is deleted with.",
                               .default_note = "none",
                               .gantry_only = true}),
    row<&O::namesrv_addr>({.key = "namesrvAddr",
                           .type = OptionType::kList,
                           .description = "NameServers as `host:port`.",
                           .default_note = "none; must be given"}),
    row<&O::broker_cluster_name>({.key = "brokerClusterName",
                                  .type = OptionType::kString,
                                  .description = "The cluster's name at the NameServers."}),
    row<&O::broker_names>({.key = "brokerNames",
                           .type = OptionType::kList,
                           .description = "`brokerName` of each of its broker sets.",
                           .default_note = "none; must be given",
                           .gantry_only = true}),
    row<&O::leaving_brokers>({.key = "leavingBrokers",
                              .type = OptionType::kList,
                              .description =
                                  "`brokerName=StatefulSet` of broker sets that are deleted when "
                                  "everything in them is consumed.",
                              .default_note = "none",
                              .gantry_only = true}),
    row<&O::inner_client_authentication_credentials>(
        {.key = "innerClientAuthenticationCredentials",
         .type = OptionType::kString,
         .description = "What it shows to brokers and NameServers, as in their configuration.",
         .default_note = "none",
         .secret = true}),
    row<&O::tls_client_trust_cert_path>(
        {.key = "tlsClientTrustCertPath",
         .type = OptionType::kString,
         .description =
             "PEM file with the authorities that sign the certificates of brokers and NameServers.",
         .default_note = "none: no TLS",
         .gantry_only = true}),
    row<&O::tls_client_server_name>({.key = "tlsClientServerName",
                                     .type = OptionType::kString,
                                     .description = "DNS name that those certificates must have.",
                                     .default_note = "none: any name",
                                     .gantry_only = true}),
    // What it does.
    row<&O::check_interval_ms>(
        {.key = "checkIntervalMillis",
         .type = OptionType::kDuration,
         .description = "Time after which everything is compared again although nothing seems to "
                        "have changed.",
         .unit = TimeUnit::kMillis,
         .min = 100,
         .max = 86'400'000,
         .gantry_only = true}),
    row<&O::dry_run>({.key = "dryRun",
                      .type = OptionType::kBool,
                      .description = "Only say in the status of each resource what would be done.",
                      .gantry_only = true}),
    // Network.
    row<&O::http_address>({.key = "httpAddress",
                           .type = OptionType::kString,
                           .description = "Local address of the HTTP listener (metrics, health).",
                           .gantry_only = true}),
    row<&O::http_port>({.key = "httpPort",
                        .type = OptionType::kInt,
                        .description = "Its port. 0 takes any free port.",
                        .min = 0,
                        .max = 65535,
                        .gantry_only = true}),
    row<&O::tls_server_cert_path>(
        {.key = "tlsServerCertPath",
         .type = OptionType::kString,
         .description = "PEM file with a certificate, with which that port serves HTTPS as well. "
                        "It is read again when it changes.",
         .default_note = "none: no HTTPS",
         .gantry_only = true}),
    row<&O::tls_server_key_path>({.key = "tlsServerKeyPath",
                                  .type = OptionType::kString,
                                  .description = "PEM file with its key.",
                                  .default_note = "none",
                                  .gantry_only = true}),
    row<&O::scaler_port>({.key = "scalerPort",
                          .type = OptionType::kInt,
                          .description = "Port at which KEDA asks for the lag of consumer groups "
                                         "(gRPC). 0 takes any free port.",
                          .min = 0,
                          .max = 65535,
                          .gantry_only = true}),
    row<&O::scaler_address>({.key = "scalerAddress",
                             .type = OptionType::kString,
                             .description = "`host:port` at which KEDA reaches that port.",
                             .gantry_only = true}),
    row<&O::scaler_tls_path>(
        {.key = "scalerTlsPath",
         .type = OptionType::kString,
         .description = "Directory with `tls.crt` and `tls.key` of that port, which are read again "
                        "when they change. Without it, the port is not encrypted.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::scaler_tls_secret>(
        {.key = "scalerTlsSecret",
         .type = OptionType::kString,
         .description = "Secret with the `ca.crt` that KEDA checks the port's certificate with. "
                        "Without it, KEDA takes the authorities that its image knows.",
         .default_note = "none",
         .gantry_only = true}),
    // Process.
    row<&O::log_level>({.key = "logLevel",
                        .type = OptionType::kEnum,
                        .description = "Least severe level that is logged.",
                        .enum_values = kLogLevels,
                        .gantry_only = true}),
    row<&O::log_format>({.key = "logFormat",
                         .type = OptionType::kEnum,
                         .description = "Log lines as text or as one JSON object each.",
                         .enum_values = kLogFormats,
                         .gantry_only = true}),
    row<&O::service_account_path>(
        {.key = "serviceAccountPath",
         .type = OptionType::kString,
         .description =
             "Directory with `token`, `ca.crt` and `namespace` of the pod's service account.",
         .gantry_only = true}),
});

}  // namespace

std::span<const Binding<OperatorConfig>> operator_bindings() { return kRows; }

std::span<const OptionSpec> operator_options() {
  static const auto specs = specs_of(operator_bindings());
  return specs;
}

}  // namespace gantry::config
