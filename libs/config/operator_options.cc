// SPDX-License-Identifier: Apache-2.0
// The key, type, range and meaning of every operator option. The defaults are in OperatorConfig.
#include "config/operator_options.h"

#include <array>

#include "config/common_options.h"

namespace gantry::config {
namespace {

using O = OperatorConfig;

constexpr auto kRows = std::to_array<Binding<OperatorConfig>>({
    // The managed cluster.
    row<&O::cluster_resource>(
        {.key = "clusterResource",
         .description = "Name of the GantryCluster that reports the cluster's status.",
         .default_note = "required",
         .gantry_only = true}),
    row<&O::owner_config_map>(
        {.key = "ownerConfigMap",
         .description = "ConfigMap that owns the GantryCluster, so that both are deleted together.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::namesrv_addr>({.key = "namesrvAddr",
                           .type = OptionType::kList,
                           .description = "NameServer addresses (`host:port`).",
                           .default_note = "required"}),
    row<&O::broker_cluster_name>({.key = "brokerClusterName",
                                  .description = "Cluster name registered with the NameServers."}),
    row<&O::broker_names>({.key = "brokerNames",
                           .type = OptionType::kList,
                           .description = "`brokerName` of each broker set.",
                           .default_note = "required",
                           .gantry_only = true}),
    row<&O::leaving_brokers>(
        {.key = "leavingBrokers",
         .type = OptionType::kList,
         .description = "Broker sets to delete once they are drained, as `brokerName=StatefulSet`.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::dropped_brokers>(
        {.key = "droppedBrokers",
         .type = OptionType::kList,
         .description = "Broker sets whose removal without draining is confirmed.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::managed>({.key = "managed",
                      .type = OptionType::kBool,
                      .description = "The GantryCluster declares this release, so the operator "
                                     "only writes its status.",
                      .gantry_only = true}),
    row<&O::release_name>(
        {.key = "releaseName",
         .description =
             "Label `app.kubernetes.io/instance` of the pods whose placement is checked.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::allowed_namespaces>(
        {.key = "allowedNamespaces",
         .type = OptionType::kList,
         .description = "Other namespaces whose topics, consumer groups and users are served.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::backup_cron_job>({.key = "backupCronJob",
                              .description = "CronJob whose Jobs make the backups.",
                              .default_note = "none: no backups",
                              .gantry_only = true}),
    row<&O::backups_kept>({.key = "backupsKept",
                           .type = OptionType::kInt,
                           .description = "Number of backups that those Jobs keep.",
                           .min = 1,
                           .max = 1000,
                           .gantry_only = true}),
    row<&O::inner_client_authentication_credentials>(
        {.key = "innerClientAuthenticationCredentials",
         .description = "Credentials for brokers and NameServers, as in their configuration.",
         .default_note = "none",
         .secret = true}),
    row<&O::site_name>(
        {.key = "siteName",
         .description =
             "The brokers' `siteName`. The operator then acts only while that site is the primary.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::tls_client_trust_cert_path>(
        {.key = "tlsClientTrustCertPath",
         .description = "PEM file with the CA certificates for brokers and NameServers.",
         .default_note = "none: no TLS",
         .gantry_only = true}),
    row<&O::tls_client_server_name>(
        {.key = "tlsClientServerName",
         .description = "DNS name that their certificates must contain.",
         .default_note = "none: any name",
         .gantry_only = true}),
    // Behaviour.
    row<&O::check_interval_ms>(
        {.key = "checkIntervalMillis",
         .type = OptionType::kDuration,
         .description =
             "Resync interval: all resources are reconciled this often, even without a change.",
         .unit = TimeUnit::kMillis,
         .min = 100,
         .max = 86'400'000,
         .gantry_only = true}),
    row<&O::dry_run>({.key = "dryRun",
                      .type = OptionType::kBool,
                      .description = "Only report planned changes in each resource's status.",
                      .gantry_only = true}),
    row<&O::spread_leaders>(
        {.key = "spreadLeaders",
         .type = OptionType::kBool,
         .description = "Transfer leaderships so that the leaders are spread over the nodes.",
         .gantry_only = true}),
    // Network.
    row<&O::http_address>(kHttpAddressOption),
    row<&O::http_port>(kHttpPortOption),
    row<&O::tls_server_cert_path>(kHttpsCertificateOption),
    row<&O::tls_server_key_path>(kTlsKeyOption),
    row<&O::scaler_port>({.key = "scalerPort",
                          .type = OptionType::kInt,
                          .description = "gRPC port of the KEDA external scaler, which reports "
                                         "consumer lag. 0 picks a free port.",
                          .min = 0,
                          .max = 65535,
                          .gantry_only = true}),
    row<&O::scaler_address>({.key = "scalerAddress",
                             .description = "`host:port` at which KEDA reaches the scaler.",
                             .gantry_only = true}),
    row<&O::scaler_tls_path>(
        {.key = "scalerTlsPath",
         .description = "Directory with the scaler's `tls.crt` and `tls.key`, reloaded when they "
                        "change. If unset, the scaler uses plaintext.",
         .default_note = "none",
         .gantry_only = true}),
    row<&O::scaler_tls_secret>(
        {.key = "scalerTlsSecret",
         .description = "Secret with the `ca.crt` that KEDA uses to verify the scaler. If unset, "
                        "KEDA uses the CAs in its image.",
         .default_note = "none",
         .gantry_only = true}),
    // Process.
    row<&O::log_level>(log_level_option(Change::kRestart)),
    row<&O::log_format>(kLogFormatOption),
    row<&O::service_account_path>(kServiceAccountOption),
});

}  // namespace

std::span<const Binding<OperatorConfig>> operator_bindings() { return kRows; }

std::span<const OptionSpec> operator_options() {
  static const auto specs = specs_of(operator_bindings());
  return specs;
}

}  // namespace gantry::config
