// SPDX-License-Identifier: Apache-2.0
// The key, type, range and meaning of every NameServer option, and when a change takes effect. The
// defaults are in NamesrvConfig.
#include "config/namesrv_options.h"

#include <array>

#include "config/common_options.h"

namespace gantry::config {
namespace {

using N = NamesrvConfig;

constexpr auto kRows = std::to_array<Binding<NamesrvConfig>>({
    // Network.
    row<&N::bind_address>(
        {.key = "bindAddress",
         .description = "Bind address of the remoting listener. Unless it is written, a NameServer "
                        "without access control [refuses public "
                        "addresses](ports.md#public-addresses)."}),
    row<&N::listen_port>(
        {.key = "listenPort",
         .type = OptionType::kInt,
         .description = "Port for brokers, clients and tools. 0 picks a free port.",
         .min = 0,
         .max = 65535}),
    row<&N::site_name>(
        {.key = "siteName",
         .description = "Set it at both sites of a standby. Without routes, the NameServer then "
                        "turns clients away even before a broker has reported its site.",
         .gantry_only = true}),
    row<&N::external_listen_port>(
        {.key = "externalListenPort",
         .type = OptionType::kInt,
         .description = "Port for external clients. Its routes contain each broker set's "
                        "`leaderExternalAddress`. 0 disables it.",
         .min = 0,
         .max = 65535,
         .gantry_only = true}),
    row<&N::server_channel_max_idle_time_seconds>({.key = "serverChannelMaxIdleTimeSeconds",
                                                   .type = OptionType::kDuration,
                                                   .description = "Idle timeout of a connection.",
                                                   .unit = TimeUnit::kSeconds,
                                                   .min = 1}),
    row<&N::server_socket_backlog>(
        {.key = "serverSocketBacklog",
         .type = OptionType::kInt,
         .description = "Listen backlog: the maximum number of connections waiting to be accepted.",
         .min = 1}),
    row<&N::http_address>(kHttpAddressOption),
    row<&N::http_port>(kHttpPortOption),
    // TLS.
    row<&N::tls_server_mode>(kTlsServerModeOption),
    row<&N::tls_server_cert_path>(kTlsCertificateOption),
    row<&N::tls_server_key_path>(kTlsKeyOption),
    // Access control.
    row<&N::authentication_enabled>(
        {.key = "authenticationEnabled",
         .type = OptionType::kBool,
         .description = "Allow only the two users below to change state (broker registrations, "
                        "configuration). Route queries stay open.",
         .gantry_only = true}),
    row<&N::init_authentication_user>(
        {.key = "initAuthenticationUser",
         .description = "Administrator credentials: `{\"username\":\"…\",\"password\":\"…\"}`, or "
                        "a directory with the files `username` and `password`.",
         .gantry_only = true,
         .secret = true}),
    row<&N::inner_client_authentication_credentials>(
        {.key = "innerClientAuthenticationCredentials",
         .description = "The brokers' credentials, as in their configuration: "
                        "`{\"accessKey\":\"…\",\"secretKey\":\"…\"}`, or a directory as above.",
         .gantry_only = true,
         .secret = true}),
    row<&N::unsigned_broker_hosts>(
        {.key = "unsignedBrokerHosts",
         .type = OptionType::kList,
         .description = "Host names whose addresses may register without credentials while "
                        "access control is rolled out. The exception ends once it has been unused "
                        "for two minutes.",
         .default_note = "none",
         .gantry_only = true}),
    // Process.
    row<&N::log_level>(log_level_option(Change::kLive)),
    row<&N::log_format>(kLogFormatOption),
    // Routes.
    row<&N::scan_not_active_broker_interval_ms>(
        {.key = "scanNotActiveBrokerInterval",
         .type = OptionType::kDuration,
         .description = "Interval between checks for expired broker registrations.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&N::order_message_enable>(
        {.key = "orderMessageEnable",
         .type = OptionType::kBool,
         .description = "Include a topic's order configuration in its route.",
         .change = Change::kLive}),
    row<&N::return_order_topic_config_to_broker>(
        {.key = "returnOrderTopicConfigToBroker",
         .type = OptionType::kBool,
         .description = "Include the order configuration in registration responses.",
         .change = Change::kLive}),
    row<&N::support_acting_master>(
        {.key = "supportActingMaster",
         .type = OptionType::kBool,
         .description =
             "Treat the follower with the lowest id as master while a broker set has none.",
         .change = Change::kLive}),
    row<&N::notify_min_broker_id_changed>(
        {.key = "notifyMinBrokerIdChanged",
         .type = OptionType::kBool,
         .description = "Notify brokers when the lowest id in their set changes.",
         .change = Change::kLive}),
    row<&N::enable_all_topic_list>({.key = "enableAllTopicList",
                                    .type = OptionType::kBool,
                                    .description = "Serve the list of all topics.",
                                    .change = Change::kLive}),
    row<&N::enable_topic_list>({.key = "enableTopicList",
                                .type = OptionType::kBool,
                                .description = "Serve the other topic lists.",
                                .change = Change::kLive}),
    row<&N::delete_topic_with_broker_registration>(
        {.key = "deleteTopicWithBrokerRegistration",
         .type = OptionType::kBool,
         .description = "Remove a broker's topics that are missing from its latest registration.",
         .change = Change::kLive}),
    row<&N::need_wait_for_service>(
        {.key = "needWaitForService",
         .type = OptionType::kBool,
         .description = "Reject route requests for `waitSecondsForService` after start-up."}),
    row<&N::wait_seconds_for_service>({.key = "waitSecondsForService",
                                       .type = OptionType::kDuration,
                                       .description = "Start-up delay with `needWaitForService`.",
                                       .unit = TimeUnit::kSeconds,
                                       .min = 0}),
    row<&N::wait_for_first_broker_ms>(
        {.key = "waitForFirstBrokerMillis",
         .type = OptionType::kDuration,
         .description = "After start-up, `/readyz` fails until a leader has registered, but at "
                        "most this long.",
         .unit = TimeUnit::kMillis,
         .min = 0,
         .gantry_only = true}),
    row<&N::cluster_test>({.key = "clusterTest",
                           .type = OptionType::kBool,
                           .description = "Ignored, with a warning if set: Gantry does not look up "
                                          "routes in another environment."}),
    row<&N::product_env_name>(
        {.key = "productEnvName", .description = "Ignored, like `clusterTest`."}),
    // Files.
    row<&N::kv_config_path>({.key = "kvConfigPath",
                             .description = "File that stores the key-value table.",
                             .default_note = "`${user.home}/namesrv/kvConfig.json`"}),
    row<&N::config_store_path>({.key = "configStorePath",
                                .description = "File that stores run-time configuration changes.",
                                .default_note = "`${user.home}/namesrv/namesrv.properties`"}),
    // Changes at run time.
    row<&N::config_black_list>({.key = "configBlackList",
                                .type = OptionType::kList,
                                .description = "Keys that cannot be changed at run time."}),
});

constexpr auto kFixedNamesrvKeys = std::to_array<FixedKey>({
    {"bindAddress", kOfTheMachine},
    {"httpAddress", kOfTheMachine},
    {"tlsServerCertPath", kOfTheMachine},
    {"tlsServerKeyPath", kOfTheMachine},
});

}  // namespace

std::span<const Binding<NamesrvConfig>> namesrv_bindings() { return kRows; }

std::span<const FixedKey> namesrv_fixed_keys() { return kFixedNamesrvKeys; }

std::span<const OptionSpec> namesrv_options() {
  static const auto specs = specs_of(namesrv_bindings());
  return specs;
}

}  // namespace gantry::config
