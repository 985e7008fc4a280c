// SPDX-License-Identifier: Apache-2.0
#include "config/broker_config.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstddef>

#include "base/unix_time.h"
#include "config/broker_options.h"
#include "config/checks.h"
#include "config/durability_keys.h"

namespace gantry::config {
namespace {

void check_site(const BrokerConfig& config, std::vector<std::string>& errors) {
  const std::string& name = config.site_name;
  const bool is_standby = config.site_role == SiteRole::kStandby;
  if (name.empty()) {
    if (is_standby || config.site_members > 0 || !config.site_peer.empty() ||
        !config.site_credentials.empty() || !config.site_trust_cert_path.empty() ||
        !config.site_server_name.empty()) {
      errors.emplace_back("siteName is missing, and the other keys that begin with `site` need it");
    }
    return;
  }
  if (name.size() > 32 ||
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
    errors.emplace_back("siteName must have at most 32 lowercase letters, digits and hyphens");
  }
  if (config.site_credentials.empty())
    errors.emplace_back("siteName needs siteCredentials, because the log contains passwords");
  if (config.namesrv_addr.empty() && !config.fetch_namesrv_addr_by_address_server)
    errors.emplace_back(
        "siteName needs namesrvAddr, where the members of both sites find each other");
}

constexpr std::string_view kOldAccessControl =
    "ACL 1.0 is not supported; take plain_acl.yml over with `gantry acl import`, and set "
    "authenticationEnabled and authorizationEnabled";
constexpr std::string_view kOwnReplication =
    "Gantry replicates with Raft; replace the key by raftInitialMembers, which lists the Raft "
    "addresses (brokerIP1:listenPort+1) of all replicas, separated by ';'. To keep the messages of "
    "an existing store, see docs/start/take-over-a-store.md";

constexpr auto kRefused = std::to_array<RefusedSwitch>({
    {"aclEnable", kOldAccessControl},
    {"enableDLegerCommitLog", kOwnReplication},
    {"enableControllerMode", kOwnReplication},
});

const Program<BrokerConfig>& broker_program() {
  using enum KeyOwner;
  static const Program<BrokerConfig> instance{
      .options = broker_bindings(),
      .accepted = owners_of({kBroker, kStore, kServer, kClient, kAuth, kTiered, kOtherRelease}),
      .shown = owners_of({kBroker, kStore, kServer, kClient, kAuth}),
      .refused = kRefused,
      .fixed = broker_fixed_keys(),
      .stores_messages = true,
  };
  return instance;
}

// RocketMQ silently clamps these values. Gantry clamps them too, but warns.
template <class T>
void limit(std::string_view key, T& value, T low, T high, std::vector<std::string>& warnings) {
  const T limited = std::clamp(value, low, high);
  if (limited == value) return;
  warnings.push_back(std::string(key) + "=" + std::to_string(value) + " is limited to " +
                     std::to_string(limited));
  value = limited;
}

void limit_values(BrokerConfig& config, std::vector<std::string>& warnings) {
  limit("diskMaxUsedSpaceRatio", config.disk_max_used_space_ratio, 10, 95, warnings);
  limit("diskSpaceCleanForciblyRatio", config.disk_space_clean_forcibly_ratio, 30, 85, warnings);
  limit("diskSpaceWarningLevelRatio", config.disk_space_warning_level_ratio, 35, 90, warnings);
  limit<std::int64_t>("registerNameServerPeriod", config.register_name_server_period_ms, 10'000,
                      60'000, warnings);
  for (std::string& hour : config.delete_when) {
    if (hour.size() == 1) hour.insert(0, 1, '0');
  }
  constexpr std::int64_t kQueueUnit = 20;
  std::int64_t& size = config.mapped_file_size_consume_queue;
  size = (size + kQueueUnit - 1) / kQueueUnit * kQueueUnit;
}

void check_names(const BrokerConfig& config, std::vector<std::string>& errors) {
  const auto check = [&](std::string_view key, const std::string& value, bool good,
                         std::string_view expected) {
    if (good) return;
    errors.push_back("key \"" + std::string(key) + "\" has the value \"" + value + "\": expected " +
                     std::string(expected));
  };
  check("bindAddress", config.bind_address, is_ip_address(config.bind_address), "an IP address");
  constexpr std::string_view kName = "a name without blanks, '/', '@' or non-ASCII characters";
  check("brokerName", config.broker_name, is_plain_name(config.broker_name), kName);
  check("brokerClusterName", config.broker_cluster_name, is_plain_name(config.broker_cluster_name),
        kName);
  check("brokerIP1", config.broker_ip1, is_plain_name(config.broker_ip1), "a host or an address");
  check("brokerIP2", config.broker_ip2, is_plain_name(config.broker_ip2), "a host or an address");
  for (const std::string& address : config.namesrv_addr) {
    check("namesrvAddr", address, is_host_port(address), "host:port items separated by ';'");
  }
  const std::string& leader = config.leader_advertised_address;
  check("leaderAdvertisedAddress", leader, leader.empty() || is_host_port(leader), "host:port");
  const std::string& external = config.leader_external_address;
  check("leaderExternalAddress", external, external.empty() || is_host_port(external), "host:port");
  for (const std::string& address : config.raft_initial_members) {
    check("raftInitialMembers", address, is_host_port(address), "host:port items separated by ';'");
  }
  const std::string& raft = config.raft_advertised_address;
  check("raftAdvertisedAddress", raft, raft.empty() || is_host_port(raft), "host:port");
  for (const std::string& hour : config.delete_when) {
    const bool good =
        hour.size() == 2 && hour >= "00" && hour <= "23" && hour[1] >= '0' && hour[1] <= '9';
    check("deleteWhen", hour, good, "hours from 00 to 23 separated by ';'");
  }
  check("storePathCommitLog", config.store_path_commit_log,
        config.store_path_commit_log.find(',') == std::string::npos,
        "one directory; a CommitLog over several is not supported");
  check("storePathCommitLog", config.store_path_commit_log,
        !config.set_removed_store_aside ||
            config.store_path_commit_log.starts_with(config.store_path_root_dir + '/'),
        "a directory inside storePathRootDir, because setRemovedStoreAside renames only that one");
  const std::string& place = config.tier_place;
  check("tierPlace", place,
        place.empty() || place.starts_with('/') ||
            (place.starts_with("s3://") && place.find_first_not_of('/', 3) == 5),
        "s3://BUCKET/PREFIX or the absolute path of a directory");
  const std::int64_t opens_ms = config.start_accept_send_request_time_stamp;
  check("startAcceptSendRequestTimeStamp", std::to_string(opens_ms), !is_in_other_unit(opens_ms),
        "Unix milliseconds, with 13 digits");
  const auto delays = parse_delay_levels(config.message_delay_level);
  if (!delays) {
    check("messageDelayLevel", config.message_delay_level, false, delays.error().message);
  }
}

constexpr int kFastPortBelow = 2;

void check_ports(const BrokerConfig& config, std::vector<std::string>& errors) {
  if (config.listen_port != 0 && config.listen_port <= kFastPortBelow) {
    errors.push_back("listenPort must be 0 or at least 3: the fast port is two below it");
    return;
  }
  check_ports_differ(ports_of(config), errors);
}

// brokerRole has no effect, because members elect their leader. Explains this to the user.
void check_role(const BrokerConfig& config, std::vector<std::string>& errors,
                std::vector<std::string>& warnings) {
  const bool alone = config.raft_initial_members.empty();
  switch (config.broker_role) {
    case BrokerRole::kAsyncMaster:
      if (alone && config.broker_id > 0) {
        warnings.push_back(
            "brokerId=" + std::to_string(config.broker_id) +
            " is ignored: this broker starts as the master; if it is meant to be a replica, name "
            "the members in raftInitialMembers");
      }
      return;
    case BrokerRole::kSyncMaster:
      warnings.emplace_back(
          alone
              ? "brokerRole=SYNC_MASTER is ignored: nothing is replicated while the broker set has "
                "one member; name the members in raftInitialMembers, or let others join"
              : "brokerRole=SYNC_MASTER is ignored: the members elect who leads, and a message is "
                "acknowledged when a majority has it");
      return;
    case BrokerRole::kSlave:
      if (alone) {
        errors.emplace_back(
            "key \"brokerRole\" has the value \"SLAVE\": alone, this broker would be a second "
            "master "
            "of its broker set; name the members in raftInitialMembers, they elect who leads");
      } else {
        warnings.emplace_back("brokerRole=SLAVE is ignored: the members elect who leads");
      }
  }
}

void check_access(const BrokerConfig& config, std::vector<std::string>& errors) {
  check_tls(config.tls_server_mode, config.tls_server_cert_path, config.tls_server_key_path,
            errors);
  check_site(config, errors);
  if (config.raft_tls_mode != TlsServerMode::kDisabled &&
      (config.tls_server_cert_path.empty() || config.tls_client_trust_cert_path.empty())) {
    errors.emplace_back(
        "raftTlsMode needs tlsServerCertPath, tlsServerKeyPath and tlsClientTrustCertPath: members "
        "show each other their certificates");
  }
  if (config.authorization_enabled && !config.authentication_enabled) {
    errors.emplace_back(
        "authorizationEnabled=true needs authenticationEnabled=true: without it anybody can say "
        "that he is somebody");
  }
  if (config.authentication_enabled && !config.raft_initial_members.empty() &&
      config.inner_client_authentication_credentials.empty()) {
    errors.emplace_back(
        "authenticationEnabled=true needs innerClientAuthenticationCredentials in a broker set of "
        "several members: they pass requests on to each other");
  }
  const auto check = [&](std::string_view key, const std::string& codes) {
    for (const std::string& code : split_list(codes, ',')) {
      if (std::ranges::all_of(code, [](char c) { return c >= '0' && c <= '9'; })) continue;
      errors.push_back("key \"" + std::string(key) + "\" has the value \"" + codes +
                       "\": expected request codes with commas between them");
      return;
    }
  };
  check("authenticationWhitelist", config.authentication_whitelist);
  check("authorizationWhitelist", config.authorization_whitelist);
}

void check_features(const BrokerConfig& config, std::vector<std::string>& warnings) {
  if (config.enable_multi_dispatch && !config.enable_lmq) {
    warnings.emplace_back("enableMultiDispatch has no effect without enableLmq");
  }
  if (config.metrics_exporter == MetricsExporter::kGrpcOtlp && config.metrics_otlp_target.empty()) {
    warnings.emplace_back("no metrics are pushed, because metricsGrpcExporterTarget is empty");
  }
  const auto check_pairs = [&](std::string_view key, const std::string& text) {
    if (split_pairs(text).size() == split_list(text, ',').size()) return;
    warnings.push_back(std::string(key) + " has items that are ignored: expected name:value");
  };
  check_pairs("metricsLabel", config.metrics_label);
  check_pairs("metricsGrpcExporterHeader", config.metrics_otlp_header);
}

void check_broker(BrokerConfig& config, std::vector<std::string>& errors,
                  std::vector<std::string>& warnings) {
  limit_values(config, warnings);
  check_names(config, errors);
  check_ports(config, errors);
  check_role(config, errors, warnings);
  check_durability(config, errors);
  check_access(config, errors);
  check_features(config, warnings);
  constexpr int kLevelMin = 19;  // state::kServingLevel
  if (config.max_feature_level > 0 && config.max_feature_level < kLevelMin) {
    errors.push_back(fmt::format(
        "maxFeatureLevel is {}, but this release raises every broker set to {}: write that level",
        config.max_feature_level, kLevelMin));
  }
}

void fill_defaults(BrokerConfig& config, const HostFacts& host) {
  if (config.broker_name.empty()) config.broker_name = host.host_name;
  if (config.broker_ip1.empty()) config.broker_ip1 = host.ipv4;
  if (config.broker_ip2.empty()) config.broker_ip2 = config.broker_ip1;
  for (std::string* ip : {&config.broker_ip1, &config.broker_ip2}) {
    if (ip->starts_with('[') && ip->ends_with(']')) *ip = ip->substr(1, ip->size() - 2);
  }
  if (config.namesrv_addr.empty()) config.namesrv_addr = split_list(host.namesrv_addr);
  config.max_feature_level_file = host.max_feature_level_file;
  // A non-default listenPort suggests several brokers on one host, which cannot all use 8081.
  if (config.grpc_server_port == BrokerConfig::kUsualPort) {
    const bool is_usual = config.listen_port == BrokerConfig().listen_port;
    config.grpc_server_port = is_usual ? 8081 : BrokerConfig::kNoPort;
  }
  constexpr int kLastPort = 65535;
  if (config.raft_listen_port == 0 && config.listen_port != 0 && config.listen_port < kLastPort) {
    config.raft_listen_port = config.listen_port + 1;
  }
  if (config.raft_advertised_address.empty() && config.raft_listen_port != 0) {
    const std::string& ip = config.broker_ip1;
    config.raft_advertised_address =
        (ip.contains(':') ? "[" + ip + "]" : ip) + ":" + std::to_string(config.raft_listen_port);
  }
  fill_path(config.store_path_root_dir, "${user.home}/store", host.home);
  fill_path(config.store_path_commit_log, config.store_path_root_dir + "/commitlog", host.home);
}

Result<Loaded<BrokerConfig>> load_checked(const Inputs& inputs,
                                          const Result<std::vector<Entry>>& entries,
                                          const HostFacts& host) {
  const auto check = [&](BrokerConfig& config, std::vector<std::string>& errors,
                         std::vector<std::string>& warnings) {
    fill_defaults(config, host);
    check_broker(config, errors, warnings);
    for (const auto* const settings : {&inputs.unread, &host.variables}) {
      for (const UnreadSetting& setting : *settings) check_unread_setting(config, setting, errors);
    }
    for (const ReplacedLine& line : replaced_lines(inputs, *entries)) {
      if (asks_for_more(config, line.earlier)) errors.push_back(conflict_of(inputs, line));
    }
  };
  return load_with<BrokerConfig>(broker_program(), inputs, entries, check);
}

// Files for RocketMQ 5.5 may still have aclEnable beside the keys that replaced it.
Result<Loaded<BrokerConfig>> load(const Inputs& inputs, Result<std::vector<Entry>> entries,
                                  const HostFacts& host) {
  auto loaded = load_checked(inputs, entries, host);
  const auto is_old_switch = [](const Entry& entry) { return entry.key == "aclEnable"; };
  if (loaded || !entries || std::erase_if(*entries, is_old_switch) == 0) return loaded;
  auto without = load_checked(inputs, entries, host);
  if (!without || !without->config.authorization_enabled || without->config.anonymous_allowed) {
    return loaded;
  }
  without->warnings.push_back(
      inputs.file +
      ": aclEnable is ignored, because authenticationEnabled and "
      "authorizationEnabled replace it; `gantry acl import` reads plain_acl.yml");
  return without;
}

}  // namespace

Result<Loaded<BrokerConfig>> load_broker_config(const Inputs& inputs, const HostFacts& host) {
  return load(inputs, entries_of(inputs), host);
}

Result<std::vector<NamedPort>> check_broker_file(const Inputs& inputs, std::string_view text) {
  const auto loaded = GANTRY_TRY(load(inputs, parse_entries(inputs.file, text), detect_host()));
  return ports_of(loaded.config);
}

std::vector<NamedPort> ports_of(const BrokerConfig& config) {
  const std::string& address = config.bind_address;
  return {
      {"listenPort", address, config.listen_port},
      {"the fast port (listenPort - 2)", address, std::max(config.listen_port - kFastPortBelow, 0)},
      {"raftListenPort", address, config.raft_listen_port},
      {"grpcServerPort", address, std::max(config.grpc_server_port, 0)},
      {"grpcAdminServerPort", address,
       config.grpc_admin_server_enable ? config.grpc_admin_server_port : 0},
      {"httpPort", config.http_address, config.http_port},
      {"metricsPromExporterPort",
       config.metrics_prom_host.empty() ? config.http_address : config.metrics_prom_host,
       has_separate_metrics_port(config) ? config.metrics_prom_port : 0}};
}

bool has_separate_metrics_port(const BrokerConfig& config) {
  return config.metrics_exporter == MetricsExporter::kProm &&
         config.metrics_prom_port != config.http_port;
}

std::vector<std::pair<std::string, std::string>> split_pairs(std::string_view text) {
  std::vector<std::pair<std::string, std::string>> pairs;
  for (const std::string& item : split_list(text, ',')) {
    std::vector<std::string> parts = split_list(item, ':');
    if (parts.size() == 2) pairs.emplace_back(std::move(parts[0]), std::move(parts[1]));
  }
  return pairs;
}

std::string to_properties_text(const BrokerConfig& config) {
  return properties_text_of(broker_program(), config);
}

Result<std::vector<Updated>> update(BrokerConfig& config, std::span<const Entry> changes) {
  return update_with<BrokerConfig>(broker_program(), config, changes, check_broker);
}

Result<Updated> update(BrokerConfig& config, std::string_view key, std::string_view value) {
  const Entry entry{std::string(key), std::string(value)};
  const auto updated = GANTRY_TRY(update(config, std::span(&entry, 1)));
  return updated.front();
}

Reread take_over(BrokerConfig& running, const BrokerConfig& read) {
  return take_over_with(broker_program(), running, read);
}

}  // namespace gantry::config
