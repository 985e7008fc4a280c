// SPDX-License-Identifier: Apache-2.0
// The key, type, range and meaning of every broker option, and when a change takes effect. The
// defaults are in BrokerConfig.
#include "config/broker_options.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <vector>

#include "config/broker_metrics_options.h"
#include "config/broker_store_options.h"
#include "config/broker_tier_options.h"
#include "config/common_options.h"

namespace gantry::config {
namespace {

constexpr std::array<std::string_view, 3> kSiteRoles{"primary", "standby", "drill"};

// In the order of MessageRequestMode.
constexpr std::array<std::string_view, 2> kRequestModes{"PULL", "POP"};

using B = BrokerConfig;

constexpr auto kRows = std::to_array<Binding<BrokerConfig>>({
    // Identity and network.
    row<&B::broker_name>(
        {.key = "brokerName",
         .description = "Name of the broker set. Brokers with the same name are replicas. A single "
                        "broker can be renamed [at run time](#changes-at-run-time).",
         .default_note = "the host name"}),
    row<&B::broker_cluster_name>({.key = "brokerClusterName", .description = "Cluster name."}),
    row<&B::broker_id>(
        {.key = "brokerId",
         .type = OptionType::kLong,
         .description = "Ignored. The broker set assigns the ids, and its leader registers as 0.",
         .min = 0}),
    row<&B::broker_ip1>({.key = "brokerIP1",
                         .description = "Address advertised to clients through the NameServers. A "
                                        "change by `updateBrokerConfig` is advertised at once.",
                         .default_note = "the first IPv4 address of the host"}),
    row<&B::broker_ip2>({.key = "brokerIP2",
                         .description = "RocketMQ's replication address. Only shown to tools.",
                         .default_note = "as brokerIP1"}),
    row<&B::bind_address>(
        {.key = "bindAddress",
         .description =
             "Bind address of the remoting listeners. Unless it is written, a broker that requires "
             "no users [refuses public addresses](ports.md#public-addresses)."}),
    row<&B::listen_port>(
        {.key = "listenPort",
         .type = OptionType::kInt,
         .description = "Remoting port. The VIP channel uses this port minus 2. 0 picks a free "
                        "port. A change by `updateBrokerConfig` is advertised at once.",
         .min = 0,
         .max = 65535}),
    row<&B::grpc_server_port>(
        {.key = "grpcServerPort",
         .type = OptionType::kInt,
         .description = "Port for RocketMQ 5 gRPC clients. 0 picks a free port; -1 disables it.",
         .min = -1,
         .max = 65535,
         .default_note = "8081 if listenPort is 10911, else -1",
         .gantry_only = true}),
    row<&B::grpc_admin_server_enable>(
        {.key = "grpcAdminServerEnable",
         .type = OptionType::kBool,
         .description = "Enable the [gRPC Admin service](protocol/grpc-admin.md).",
         .gantry_only = true}),
    row<&B::grpc_admin_server_auth_enable>(
        {.key = "grpcAdminServerAuthEnable",
         .type = OptionType::kBool,
         .description =
             "Reject all Admin calls while access control is off or allows anonymous clients.",
         .gantry_only = true}),
    row<&B::grpc_admin_server_port>({.key = "grpcAdminServerPort",
                                     .type = OptionType::kInt,
                                     .description = "Port of the Admin service.",
                                     .min = 1,
                                     .max = 65535,
                                     .gantry_only = true}),
    row<&B::enable_topic_message_type_check>(
        {.key = "enableTopicMessageTypeCheck",
         .type = OptionType::kBool,
         .description = "Reject gRPC messages that do not match their topic's `message.type`.",
         .change = Change::kLive,
         .gantry_only = true}),
    row<&B::default_invisible_time_ms>(
        {.key = "defaultInvisibleTimeMills",
         .type = OptionType::kInt,
         .description = "Invisible time for gRPC push consumers, in ms, renewed by the broker. If "
                        "a consumer dies, its messages are redelivered within this time.",
         .change = Change::kLive,
         .min = 1000,
         .max = 43'200'000,
         .gantry_only = true}),
    row<&B::renew_max_time_ms>(
        {.key = "renewMaxTimeMillis",
         .type = OptionType::kInt,
         .description =
             "Maximum total time, in ms, for which the broker renews that invisible time.",
         .change = Change::kLive,
         .min = 0,
         .max = 604'800'000,
         .gantry_only = true}),
    row<&B::raft_listen_port>({.key = "raftListenPort",
                               .type = OptionType::kInt,
                               .description = "Port for Raft traffic between members.",
                               .min = 0,
                               .max = 65535,
                               .default_note = "listenPort + 1",
                               .gantry_only = true}),
    row<&B::raft_initial_members>(
        {.key = "raftInitialMembers",
         .type = OptionType::kList,
         .description = "Raft addresses (`host:port`) of all members of a new broker set, "
                        "including this one. Used only while every store is empty.",
         .default_note = "none: a single member",
         .gantry_only = true}),
    row<&B::raft_advertised_address>(
        {.key = "raftAdvertisedAddress",
         .description = "Raft address (`host:port`) advertised to the other members.",
         .default_note = "brokerIP1 and raftListenPort",
         .gantry_only = true}),
    row<&B::raft_secret_file>(
        {.key = "raftSecretFile",
         .description = "File with the shared secret that authenticates members: one line of at "
                        "least 16 characters.",
         .default_note =
             "derived from innerClientAuthenticationCredentials with access control, else none",
         .gantry_only = true}),
    row<&B::set_removed_store_aside>(
        {.key = "setRemovedStoreAside",
         .type = OptionType::kBool,
         .description = "At start-up, [rename the store of a removed "
                        "member](../operations/members.md#removing-a-member) and start empty.",
         .gantry_only = true}),
    row<&B::max_feature_level>(
        {.key = "maxFeatureLevel",
         .type = OptionType::kInt,
         .description = "Highest feature level that the broker set reaches by itself, so that an "
                        "[upgrade can be undone](../operations/upgrade.md#keep-the-way-back). At "
                        "least 19; 0 means no limit.",
         .min = 0,
         .max = 1000,
         .gantry_only = true}),
    row<&B::leader_advertised_address>(
        {.key = "leaderAdvertisedAddress",
         .description = "`host:port` that the leader registers instead of its own address, such as "
                        "a Kubernetes Service.",
         .gantry_only = true}),
    row<&B::forward_after_stop_ms>(
        {.key = "forwardAfterStopMillis",
         .type = OptionType::kDuration,
         .description = "Maximum time for which a stopping leader forwards requests to its "
                        "successor while clients refresh their routes. 0 exits at once. Ignored "
                        "with `leaderAdvertisedAddress`.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 0,
         .max = 80'000,
         .gantry_only = true}),
    row<&B::leader_external_address>(
        {.key = "leaderExternalAddress",
         .description = "The leader's `host:port` for external clients (NAT, Docker, Kubernetes). "
                        "NameServers return it on `externalListenPort`.",
         .change = Change::kLive,
         .gantry_only = true}),
    row<&B::store_host_external>(
        {.key = "storeHostExternal",
         .type = OptionType::kBool,
         .description = "Put `leaderExternalAddress` into new messages and their ids, so that "
                        "[external tools](../operations/outside.md#message-ids) can look them up.",
         .change = Change::kLive,
         .gantry_only = true}),
    row<&B::namesrv_addr>({.key = "namesrvAddr",
                           .type = OptionType::kList,
                           .description = "NameServer addresses (`host:port`).",
                           .change = Change::kLive,
                           .default_note = "the environment variable NAMESRV_ADDR"}),
    row<&B::fetch_namesrv_addr_by_address_server>(
        {.key = "fetchNamesrvAddrByAddressServer",
         .type = OptionType::kBool,
         .description = "Without namesrvAddr, fetch it from `http://DOMAIN/rocketmq/SUBGROUP`."}),
    row<&B::address_server_domain>(
        {.key = "rmqAddressServerDomain",
         .description = "Host of the address server, with `:port` unless that is 8080.",
         .gantry_only = true}),
    row<&B::address_server_sub_group>({.key = "rmqAddressServerSubGroup",
                                       .description = "Last part of the address server's path.",
                                       .gantry_only = true}),
    row<&B::fetch_namesrv_addr_interval_ms>(
        {.key = "fetchNamesrvAddrInterval",
         .type = OptionType::kDuration,
         .description = "Interval between requests to the address server.",
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::server_channel_max_idle_time_seconds>({.key = "serverChannelMaxIdleTimeSeconds",
                                                   .type = OptionType::kDuration,
                                                   .description = "Idle timeout of a connection.",
                                                   .unit = TimeUnit::kSeconds,
                                                   .min = 1}),
    row<&B::server_socket_backlog>(
        {.key = "serverSocketBacklog",
         .type = OptionType::kInt,
         .description = "Listen backlog: the maximum number of connections waiting to be accepted.",
         .min = 1}),
    // TLS.
    row<&B::tls_server_mode>(kTlsServerModeOption),
    row<&B::tls_server_cert_path>(kTlsCertificateOption),
    row<&B::tls_server_key_path>(kTlsKeyOption),
    row<&B::tls_enable>(
        {.key = "tlsEnable",
         .type = OptionType::kBool,
         .description =
             "Use TLS for connections to NameServers and for forwarding requests to other members.",
         .gantry_only = true}),
    row<&B::tls_client_trust_cert_path>(
        {.key = "tlsClientTrustCertPath",
         .description = "PEM file with the CA certificates for those connections.",
         .default_note = "the system's CAs",
         .gantry_only = true}),
    row<&B::tls_client_server_name>({.key = "tlsClientServerName",
                                     .description = "DNS name that those servers' certificates "
                                                    "must contain. Required with the system's CAs.",
                                     .default_note = "none: any name",
                                     .gantry_only = true}),
    row<&B::raft_tls_mode>(
        {.key = "raftTlsMode",
         .type = OptionType::kEnum,
         .description =
             "[Mutual TLS between members](../operations/access.md#between-members). `permissive` "
             "connects with TLS but also accepts plaintext.",
         .enum_values = kTlsServerModes,
         .gantry_only = true}),
    row<&B::raft_tls_name>({.key = "raftTlsName",
                            .description = "DNS name that identifies the certificates of this "
                                           "broker set. No other certificate should contain it.",
                            .default_note = "brokerName",
                            .gantry_only = true}),
    // A standby site.
    row<&B::site_name>(
        {.key = "siteName",
         .description =
             "Name of this site, if the cluster has a [standby](../operations/standby.md).",
         .gantry_only = true}),
    row<&B::site_role>(
        {.key = "siteRole",
         .type = OptionType::kEnum,
         .description =
             "Role of this site while neither site has data. From then on, the stored role counts. "
             "`drill` is a standby that can never become the primary.",
         .enum_values = kSiteRoles,
         .gantry_only = true}),
    row<&B::site_peer>({.key = "sitePeer",
                        .type = OptionType::kList,
                        .description = "NameServer addresses (`host:port`) of the other site.",
                        .gantry_only = true}),
    row<&B::site_members>({.key = "siteMembers",
                           .type = OptionType::kInt,
                           .description = "How many members of this site a switch or promotion "
                                          "expects; 0 means as many as raftInitialMembers lists.",
                           .min = 0,
                           .max = 7,
                           .gantry_only = true}),
    row<&B::site_credentials>({.key = "siteCredentials",
                               .description = "Credentials of the link, the same at both sites, in "
                                              "the format of initAuthenticationUser.",
                               .gantry_only = true,
                               .secret = true}),
    row<&B::site_trust_cert_path>(
        {.key = "siteTrustCertPath",
         .description = "PEM file with the authority of the other site's certificates.",
         .default_note = "tlsClientTrustCertPath",
         .gantry_only = true}),
    row<&B::site_server_name>(
        {.key = "siteServerName",
         .description = "DNS name that the other site's certificates must contain. Set it if the "
                        "authority also signs other certificates.",
         .gantry_only = true}),
    // Access control.
    row<&B::authentication_enabled>(
        {.key = "authenticationEnabled",
         .type = OptionType::kBool,
         .description = "Require clients to [authenticate](../operations/access.md).",
         .change = Change::kLive}),
    row<&B::authorization_enabled>({.key = "authorizationEnabled",
                                    .type = OptionType::kBool,
                                    .description = "Check requests against the user's ACL rules.",
                                    .change = Change::kLive}),
    row<&B::anonymous_allowed>(
        {.key = "anonymousAllowed",
         .type = OptionType::kBool,
         .description =
             "Let clients without credentials send, consume, and manage topics and groups, and "
             "count their requests. Use it while you roll out credentials to clients.",
         .change = Change::kLive,
         .gantry_only = true}),
    row<&B::init_authentication_user>(
        {.key = "initAuthenticationUser",
         .description =
             "Initial super user, created if missing: `{\"username\":\"…\",\"password\":\"…\"}`, "
             "or a directory with the files `username` and `password`.",
         .secret = true}),
    row<&B::inner_client_authentication_credentials>(
        {.key = "innerClientAuthenticationCredentials",
         .description =
             "Credentials that members present to each other and to NameServers, the same on all: "
             "`{\"accessKey\":\"…\",\"secretKey\":\"…\"}`, or a directory as above.",
         .secret = true}),
    row<&B::authentication_whitelist>(
        {.key = "authenticationWhitelist",
         .description = "Comma-separated request codes that skip authentication.",
         .change = Change::kLive}),
    row<&B::authorization_whitelist>(
        {.key = "authorizationWhitelist",
         .description = "Comma-separated request codes that skip authorization.",
         .change = Change::kLive}),
    row<&B::stateful_authentication_cache_expired_second>(
        {.key = "statefulAuthenticationCacheExpiredSecond",
         .type = OptionType::kDuration,
         .description = "How long a connection's authentication is cached for sending and "
                        "consuming. 0 verifies every request.",
         .change = Change::kLive,
         .unit = TimeUnit::kSeconds,
         .min = 0}),
    // HTTP.
    row<&B::http_address>(kHttpAddressOption),
    row<&B::http_port>(kHttpPortOption),
    row<&B::http_token_file>(
        {.key = "httpTokenFile",
         .description = "File with a token of at least 16 characters. HTTP requests that change "
                        "state must [present this token](../operations/access.md#the-http-port).",
         .default_note = "none: a super user's token with access control, else no token",
         .gantry_only = true}),
    // Process.
    row<&B::shards>(
        {.key = "shards",
         .type = OptionType::kInt,
         .description = "Number of event loops: one for the log, the rest for client sockets. 0: "
                        "one on up to two CPUs, otherwise the available CPUs minus one, at most 8.",
         .min = 0,
         .max = 256,
         .gantry_only = true}),
    row<&B::tail_cache_bytes>({.key = "tailCacheBytes",
                               .type = OptionType::kSize,
                               .description = "Size of the cache for the tail of the CommitLog. 0: "
                                              "128 MiB, at most a quarter of the memory limit.",
                               .min = 0,
                               .gantry_only = true}),
    row<&B::log_level>(log_level_option(Change::kLive)),
    row<&B::log_format>(kLogFormatOption),
    // Messages and topics.
    row<&B::max_message_size>({.key = "maxMessageSize",
                               .type = OptionType::kSize,
                               .description = "Maximum size of a message body.",
                               .change = Change::kLive,
                               .min = 1,
                               .max = 1073741824}),
    row<&B::auto_create_topic_enable>({.key = "autoCreateTopicEnable",
                                       .type = OptionType::kBool,
                                       .description = "Create an unknown topic on the first send.",
                                       .change = Change::kLive}),
    row<&B::auto_create_subscription_group>(
        {.key = "autoCreateSubscriptionGroup",
         .type = OptionType::kBool,
         .description = "Create an unknown consumer group when its first consumer connects.",
         .change = Change::kLive}),
    row<&B::cluster_topic_enable>({.key = "clusterTopicEnable",
                                   .type = OptionType::kBool,
                                   .description = "Create a topic named after the cluster."}),
    row<&B::broker_topic_enable>({.key = "brokerTopicEnable",
                                  .type = OptionType::kBool,
                                  .description = "Create a topic named after the broker."}),
    row<&B::default_topic_queue_nums>(
        {.key = "defaultTopicQueueNums",
         .type = OptionType::kInt,
         .description = "Maximum number of queues of an auto-created topic.",
         .change = Change::kLive,
         .min = 1,
         .max = 65536}),
    row<&B::broker_permission>({.key = "brokerPermission",
                                .type = OptionType::kInt,
                                .description = "Broker permission: 2 write, 4 read, 6 both.",
                                .change = Change::kLive,
                                .min = 0,
                                .max = 6}),
    row<&B::message_delay_level>(
        {.key = "messageDelayLevel",
         .description = "Delay of each delay level, starting with level 1."}),
    row<&B::timer_wheel_enable>(
        {.key = "timerWheelEnable",
         .type = OptionType::kBool,
         .description = "Accept timer messages (messages with a delivery time)."}),
    row<&B::timer_max_delay_sec>({.key = "timerMaxDelaySec",
                                  .type = OptionType::kDuration,
                                  .description = "Maximum delay of a timer message.",
                                  .change = Change::kLive,
                                  .unit = TimeUnit::kSeconds,
                                  .min = 1}),
    row<&B::timer_precision_ms>(
        {.key = "timerPrecisionMs",
         .type = OptionType::kDuration,
         .description = "Delivery times are rounded up to a multiple of this value.",
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::reject_transaction_message>({.key = "rejectTransactionMessage",
                                         .type = OptionType::kBool,
                                         .description = "Reject transactional messages.",
                                         .change = Change::kLive}),
    row<&B::transaction_time_out_ms>(
        {.key = "transactionTimeOut",
         .type = OptionType::kDuration,
         .description =
             "Age at which the broker starts checking an open transaction with its producer.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 0}),
    row<&B::transaction_check_max>({.key = "transactionCheckMax",
                                    .type = OptionType::kInt,
                                    .description = "Number of checks to which producers respond "
                                                   "`UNKNOWN` before a transaction is moved to "
                                                   "`TRANS_CHECK_MAX_TIME_TOPIC`.",
                                    .change = Change::kLive,
                                    .min = 1}),
    row<&B::transaction_check_interval_ms>({.key = "transactionCheckInterval",
                                            .type = OptionType::kDuration,
                                            .description = "Interval between transaction checks.",
                                            .change = Change::kLive,
                                            .unit = TimeUnit::kMillis,
                                            .min = 1}),
    row<&B::start_accept_send_request_time_stamp>(
        {.key = "startAcceptSendRequestTimeStamp",
         .type = OptionType::kLong,
         .description = "Reject sends before this time (Unix milliseconds).",
         .change = Change::kLive,
         .min = 0}),
    row<&B::recall_message_enable>(
        {.key = "recallMessageEnable",
         .type = OptionType::kBool,
         .description = "Allow a timer message to be recalled before its delivery time.",
         .change = Change::kLive}),
    row<&B::enable_lmq>({.key = "enableLmq",
                         .type = OptionType::kBool,
                         .description = "Serve [light message queues](../guide/light-queues.md)."}),
    row<&B::enable_multi_dispatch>(
        {.key = "enableMultiDispatch",
         .type = OptionType::kBool,
         .description =
             "With enableLmq, add messages to the light message queues that they name."}),
    row<&B::store_reply_message_enable>(
        {.key = "storeReplyMessageEnable",
         .type = OptionType::kBool,
         .description = "Also store the replies of request-reply messaging.",
         .change = Change::kLive}),
    // Pull and query.
    row<&B::max_transfer_bytes_on_message_in_memory>(
        {.key = "maxTransferBytesOnMessageInMemory",
         .type = OptionType::kSize,
         .description = "Maximum bytes per pull from memory.",
         .change = Change::kLive,
         .min = 1}),
    row<&B::max_transfer_count_on_message_in_memory>(
        {.key = "maxTransferCountOnMessageInMemory",
         .type = OptionType::kInt,
         .description = "Maximum messages per pull from memory.",
         .change = Change::kLive,
         .min = 1}),
    row<&B::max_transfer_bytes_on_message_in_disk>(
        {.key = "maxTransferBytesOnMessageInDisk",
         .type = OptionType::kSize,
         .description = "Maximum bytes per pull from disk.",
         .change = Change::kLive,
         .min = 1}),
    row<&B::max_transfer_count_on_message_in_disk>(
        {.key = "maxTransferCountOnMessageInDisk",
         .type = OptionType::kInt,
         .description = "Maximum messages per pull from disk.",
         .change = Change::kLive,
         .min = 1}),
    row<&B::max_filter_message_size>(
        {.key = "maxFilterMessageSize",
         .type = OptionType::kSize,
         .description = "Maximum bytes of the consume queue that a filtered pull scans.",
         .change = Change::kLive,
         .min = 20}),
    row<&B::access_message_in_memory_max_ratio>(
        {.key = "accessMessageInMemoryMaxRatio",
         .type = OptionType::kInt,
         .description = "A message counts as in memory if its distance from the end of the log is "
                        "within this percentage of the memory.",
         .change = Change::kLive,
         .min = 0,
         .max = 100}),
    row<&B::max_msgs_num_batch>({.key = "maxMsgsNumBatch",
                                 .type = OptionType::kInt,
                                 .description = "Maximum number of results of a query by key.",
                                 .change = Change::kLive,
                                 .min = 1}),
    row<&B::default_query_max_num>({.key = "defaultQueryMaxNum",
                                    .type = OptionType::kInt,
                                    .description = "Default number of results of a query by key.",
                                    .change = Change::kLive,
                                    .min = 1}),
    row<&B::message_index_enable>(
        {.key = "messageIndexEnable",
         .type = OptionType::kBool,
         .description = "Maintain the key index. Without it, queries by key find nothing."}),
    row<&B::max_hash_slot_num>({.key = "maxHashSlotNum",
                                .type = OptionType::kInt,
                                .description = "Hash slots per index file in a store migrated from "
                                               "RocketMQ. Must match its setting there.",
                                .min = 1}),
    row<&B::max_index_num>({.key = "maxIndexNum",
                            .type = OptionType::kInt,
                            .description = "Entries per index file in a store migrated from "
                                           "RocketMQ. Must match its setting there.",
                            .min = 1}),
    row<&B::long_polling_enable>(
        {.key = "longPollingEnable",
         .type = OptionType::kBool,
         .description = "Enable long polling: hold an empty pull for as long as the client allows.",
         .change = Change::kLive}),
    row<&B::short_polling_time_mills>(
        {.key = "shortPollingTimeMills",
         .type = OptionType::kDuration,
         .description = "How long an empty pull is held without long polling.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::slave_read_enable>({.key = "slaveReadEnable",
                                .type = OptionType::kBool,
                                .description = "Redirect lagging consumers to a follower.",
                                .change = Change::kLive}),
    row<&B::lite_pull_message_enable>({.key = "litePullMessageEnable",
                                       .type = OptionType::kBool,
                                       .description = "Serve `LITE_PULL_MESSAGE`.",
                                       .change = Change::kLive}),
    row<&B::enable_property_filter>({.key = "enablePropertyFilter",
                                     .type = OptionType::kBool,
                                     .description = "Allow SQL92 filters.",
                                     .change = Change::kLive}),
    row<&B::use_server_side_reset_offset>(
        {.key = "useServerSideResetOffset",
         .type = OptionType::kBool,
         .description = "Reset offsets on the broker instead of through the consumers.",
         .change = Change::kLive}),
    // POP and assignment of queues by the broker.
    row<&B::server_load_balancer_enable>(
        {.key = "serverLoadBalancerEnable",
         .type = OptionType::kBool,
         .description = "With broker-side assignment, divide a topic's queues among the consumers. "
                        "Otherwise each gets all queues.",
         .change = Change::kLive}),
    row<&B::default_message_request_mode>(
        {.key = "defaultMessageRequestMode",
         .type = OptionType::kEnum,
         .description = "Request mode under broker-side assignment, unless one is set for the "
                        "group and topic.",
         .change = Change::kLive,
         .enum_values = kRequestModes}),
    row<&B::default_pop_share_queue_num>(
        {.key = "defaultPopShareQueueNum",
         .type = OptionType::kInt,
         .description = "With `POP`, the number of other consumers whose queues each consumer "
                        "shares. Below 1: all queues.",
         .change = Change::kLive}),
    row<&B::init_pop_offset_by_check_msg_in_mem>(
        {.key = "initPopOffsetByCheckMsgInMem",
         .type = OptionType::kBool,
         .description = "Start a new POP group at a queue's first message instead of its last, if "
                        "the first is still in memory.",
         .change = Change::kLive}),
    row<&B::priority_order_asc>(
        {.key = "priorityOrderAsc",
         .type = OptionType::kBool,
         .description =
             "A higher priority is more urgent. With `false`, priority 0 is the most urgent.",
         .change = Change::kLive}),
    row<&B::pop_inflight_message_threshold>(
        {.key = "popInflightMessageThreshold",
         .type = OptionType::kInt,
         .description = "Maximum unacknowledged POP messages per group and queue. At the limit, "
                        "the queue delivers no new messages.",
         .change = Change::kLive,
         .min = 1}),
    row<&B::max_lite_subscription_count>(
        {.key = "maxLiteSubscriptionCount",
         .type = OptionType::kInt,
         .description = "Maximum number of lite topic subscriptions, summed over all clients.",
         .change = Change::kLive,
         .min = 1}),
    row<&B::lite_subscription_check_timeout_ms>(
        {.key = "liteSubscriptionCheckTimeoutMills",
         .type = OptionType::kDuration,
         .description = "Time after which a client's lite topic subscriptions expire unless it "
                        "refreshes them.",
         .change = Change::kLive,
         .min = 1000}),
    row<&B::min_lite_ttl_ms>(
        {.key = "minLiteTTl",
         .type = OptionType::kDuration,
         .description = "Minimum lifetime of a lite topic after its last message. Overrides a "
                        "shorter `lite.topic.expiration`.",
         .change = Change::kLive,
         .min = 0}),
    // Clients and groups.
    row<&B::channel_expired_timeout_ms>(
        {.key = "channelExpiredTimeout",
         .type = OptionType::kDuration,
         .description = "Time without a heartbeat after which a client expires.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::subscription_expired_timeout_ms>(
        {.key = "subscriptionExpiredTimeout",
         .type = OptionType::kDuration,
         .description = "Time without a heartbeat after which a subscription expires.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::notify_consumer_ids_changed_enable>(
        {.key = "notifyConsumerIdsChangedEnable",
         .type = OptionType::kBool,
         .description = "Notify consumers when their group changes.",
         .change = Change::kLive}),
    row<&B::real_time_notify_consumer_change>(
        {.key = "realTimeNotifyConsumerChange",
         .type = OptionType::kBool,
         .description = "Send those notifications immediately instead of periodically.",
         .change = Change::kLive}),
    row<&B::flush_consumer_offset_interval_ms>(
        {.key = "flushConsumerOffsetInterval",
         .type = OptionType::kDuration,
         .description = "Maximum interval between writes of consumer offsets, capped at 200 ms. A "
                        "failover can rewind offsets by this much.",
         .change = Change::kLive,
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::compare_state_interval_ms>(
        {.key = "compareStateInterval",
         .type = OptionType::kDuration,
         .description = "Interval between comparisons of the members' replicated state.",
         .unit = TimeUnit::kMillis,
         .min = 1,
         .gantry_only = true}),
    row<&B::lock_max_live_time_ms>(
        {.key = "lockMaxLiveTime",
         .type = OptionType::kDuration,
         .description =
             "Time after which an orderly consumer's queue lock expires unless it is renewed.",
         .unit = TimeUnit::kMillis,
         .min = 1,
         .gantry_only = true}),
    // NameServer.
    row<&B::register_name_server_period_ms>(
        {.key = "registerNameServerPeriod",
         .type = OptionType::kDuration,
         .description = "Interval between NameServer registrations. Clamped to 10..60 seconds, as "
                        "in RocketMQ.",
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::broker_heartbeat_interval_ms>(
        {.key = "brokerHeartbeatInterval",
         .type = OptionType::kDuration,
         .description = "Ignored: the registration is the heartbeat.",
         .unit = TimeUnit::kMillis,
         .min = 1}),
    row<&B::enable_single_topic_register>(
        {.key = "enableSingleTopicRegister",
         .type = OptionType::kBool,
         .description = "Register only the changed topic (request code 217) instead of all topics. "
                        "Useful with many thousands of topics.",
         .change = Change::kLive}),
    row<&B::register_broker_timeout_ms>({.key = "registerBrokerTimeoutMills",
                                         .type = OptionType::kDuration,
                                         .description = "Timeout of a NameServer registration.",
                                         .change = Change::kLive,
                                         .unit = TimeUnit::kMillis,
                                         .min = 1}),
    // Trace.
    row<&B::trace_on>({.key = "traceOn",
                       .type = OptionType::kBool,
                       .description = "Tell clients in send responses that tracing is on.",
                       .change = Change::kLive}),
    row<&B::message_history>(
        {.key = "messageHistory",
         .type = OptionType::kBool,
         .description = "Record deliveries and their outcomes, for `gantry message trace`. The "
                        "topic attribute `message.history` overrides it.",
         .change = Change::kLive,
         .gantry_only = true}),
    row<&B::trace_topic_enable>({.key = "traceTopicEnable",
                                 .type = OptionType::kBool,
                                 .description = "Create the trace topic."}),
    row<&B::msg_trace_topic_name>(
        {.key = "msgTraceTopicName", .description = "Name of the trace topic."}),
    row<&B::region_id>({.key = "regionId",
                        .description = "Region reported in send responses, for tracing.",
                        .change = Change::kLive}),
    // Changes at run time.
    row<&B::config_black_list>({.key = "configBlackList",
                                .type = OptionType::kList,
                                .description = "Keys that cannot be changed at run time."}),
});

constexpr std::string_view kOtherStore =
    "a running broker cannot move to another store, and would start again without its data; stop "
    "it, move the directory, and change the key in the configuration file";
constexpr std::string_view kSizeOfStore = "the size is fixed with the store, which exists already";

constexpr auto kFixedKeys = std::to_array<FixedKey>({
    {"storePathRootDir", kOtherStore},
    {"storePathCommitLog", kOtherStore},
    {"mappedFileSizeCommitLog", kSizeOfStore},
    {"mappedFileSizeConsumeQueue", kSizeOfStore},
    {"bindAddress", kOfTheMachine},
    {"httpAddress", kOfTheMachine},
    {"raftSecretFile", kOfTheMachine},
    {"httpTokenFile", kOfTheMachine},
    {"tierPlace", kOfTheMachine},
    {"tierTakeOver", kOfTheMachine},
    {"tierAcceptLossBefore", kOfTheMachine},
    {"tlsServerCertPath", kOfTheMachine},
    {"tlsServerKeyPath", kOfTheMachine},
    {"tlsClientTrustCertPath", kOfTheMachine},
    {"siteName", kOfTheMachine},
    {"siteRole", kOfTheMachine},
    {"sitePeer", kOfTheMachine},
    {"siteTrustCertPath", kOfTheMachine},
    {"siteServerName", kOfTheMachine},
});

}  // namespace

std::span<const Binding<BrokerConfig>> broker_bindings() {
  static const auto all = [] {
    std::vector<Binding<BrokerConfig>> rows(kRows.begin(), kRows.end());
    std::ranges::copy(broker_store_bindings(), std::back_inserter(rows));
    std::ranges::copy(broker_tier_bindings(), std::back_inserter(rows));
    std::ranges::copy(broker_metrics_bindings(), std::back_inserter(rows));
    return rows;
  }();
  return all;
}

std::span<const FixedKey> broker_fixed_keys() { return kFixedKeys; }

std::span<const OptionSpec> broker_options() {
  static const auto specs = specs_of(broker_bindings());
  return specs;
}

}  // namespace gantry::config
