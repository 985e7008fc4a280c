// SPDX-License-Identifier: Apache-2.0
// The key, type, range and meaning of every sidecar option. The defaults are in SidecarConfig.
#include "config/sidecar_options.h"

#include <array>

#include "config/common_options.h"

namespace gantry::config {
namespace {

using S = SidecarConfig;

constexpr auto kRows = std::to_array<Binding<SidecarConfig>>({
    // Network.
    row<&S::broker_http_address>({.key = "brokerHttpAddress",
                                  .description = "HTTP address of the broker in the same pod.",
                                  .gantry_only = true}),
    row<&S::http_address>(kHttpAddressOption),
    row<&S::http_port>(kHttpPortOption),
    row<&S::tls_server_cert_path>(kHttpsCertificateOption),
    row<&S::tls_server_key_path>(kTlsKeyOption),
    // Process.
    row<&S::log_level>(log_level_option(Change::kRestart)),
    row<&S::log_format>(kLogFormatOption),
    row<&S::stop_timeout_ms>({.key = "stopTimeoutMillis",
                              .type = OptionType::kDuration,
                              .description = "How long the sidecar of a terminating pod waits "
                                             "after SIGTERM for its broker to give up leadership.",
                              .unit = TimeUnit::kMillis,
                              .min = 0,
                              .gantry_only = true}),
    // The broker set.
    row<&S::manage_members>({.key = "manageMembers",
                             .type = OptionType::kBool,
                             .description = "Reconcile the broker set with its StatefulSet: add, "
                                            "remove, replace and restart members.",
                             .gantry_only = true}),
    // The label of the pod.
    row<&S::leader_label>({.key = "leaderLabel",
                           .description = "Label that is set to `true` on the leader's pod.",
                           .gantry_only = true}),
    row<&S::poll_interval_ms>(
        {.key = "pollIntervalMillis",
         .type = OptionType::kDuration,
         .description = "Interval for polling the broker when long polling is not possible.",
         .unit = TimeUnit::kMillis,
         .min = 10,
         .max = 60'000,
         .gantry_only = true}),
    row<&S::broker_timeout_ms>(
        {.key = "brokerTimeoutMillis",
         .type = OptionType::kDuration,
         .description = "Time after which an unreachable broker no longer counts as the leader.",
         .unit = TimeUnit::kMillis,
         .min = 100,
         .max = 600'000,
         .gantry_only = true}),
    row<&S::pod_check_interval_ms>(
        {.key = "podCheckIntervalMillis",
         .type = OptionType::kDuration,
         .description = "Interval between checks of the pod's actual labels.",
         .unit = TimeUnit::kMillis,
         .min = 100,
         .gantry_only = true}),
    row<&S::service_account_path>(kServiceAccountOption),
    // Events about the pod.
    row<&S::event_delay_ms>(
        {.key = "eventDelayMillis",
         .type = OptionType::kDuration,
         .description =
             "How long a broker must be unready before a Kubernetes Event reports the reason.",
         .unit = TimeUnit::kMillis,
         .min = 0,
         .max = 86'400'000,
         .gantry_only = true}),
    row<&S::event_interval_ms>(
        {.key = "eventIntervalMillis",
         .type = OptionType::kDuration,
         .description = "Interval at which an Event is repeated while its cause persists. At an "
                        "hour or more, Kubernetes expires it in between.",
         .unit = TimeUnit::kMillis,
         .min = 100,
         .max = 86'400'000,
         .gantry_only = true}),
    // Clients outside of the cluster.
    row<&S::external_service>(
        {.key = "externalService",
         .description = "NodePort or LoadBalancer Service in front of the leader. The broker "
                        "advertises its address to external clients.",
         .default_note = "none",
         .gantry_only = true}),
    row<&S::external_address>(
        {.key = "externalAddress",
         .description = "Template of that address. `$HOST` and `$PORT` come from the Service.",
         .gantry_only = true}),
    row<&S::external_node_address>(
        {.key = "externalNodeAddress",
         .description = "Node address type to use as `$HOST` of a NodePort, such as `ExternalIP`. "
                        "Needs permission to `get` nodes.",
         .default_note = "the environment variable HOST_IP",
         .gantry_only = true}),
});

}  // namespace

std::span<const Binding<SidecarConfig>> sidecar_bindings() { return kRows; }

std::span<const OptionSpec> sidecar_options() {
  static const auto specs = specs_of(sidecar_bindings());
  return specs;
}

}  // namespace gantry::config
