// SPDX-License-Identifier: Apache-2.0
// Every option of the operator, which manages one cluster in Kubernetes; the counterpart of
// sidecar_config.h, with the same rules. The option table is in operator_options.cc.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/load.h"
#include "config/option.h"

namespace gantry::config {

struct OperatorConfig {
  // The managed cluster.
  std::string cluster_resource;           // name of its GantryCluster
  std::string owner_config_map;           // empty: the GantryCluster has no owner
  std::vector<std::string> namesrv_addr;  // host:port
  std::string broker_cluster_name = "DefaultCluster";
  std::vector<std::string> broker_names;     // its broker sets
  std::vector<std::string> leaving_brokers;  // name=StatefulSet of the sets to remove
  std::vector<std::string> dropped_brokers;  // sets confirmed for removal without draining
  bool managed = false;                      // the operator only writes the GantryCluster's status
  std::string release_name;                  // empty: pods are not watched
  std::vector<std::string> allowed_namespaces;
  std::string backup_cron_job;  // empty: no backups
  int backups_kept = 7;
  std::string inner_client_authentication_credentials;
  std::string tls_client_trust_cert_path;  // empty: no TLS
  std::string site_name;
  std::string tls_client_server_name;

  // Behaviour.
  std::int64_t check_interval_ms = 30'000;
  bool dry_run = false;
  bool spread_leaders = true;

  // Network.
  std::string http_address = "0.0.0.0";
  int http_port = 5560;              // 0: any free port
  std::string tls_server_cert_path;  // empty: no HTTPS
  std::string tls_server_key_path;
  int scaler_port = 5561;  // 0: any free port
  std::string scaler_address = "127.0.0.1:5561";
  std::string scaler_tls_path;    // directory with tls.crt and tls.key; empty: not encrypted
  std::string scaler_tls_secret;  // holds the ca.crt for KEDA; empty: a CA that KEDA already trusts

  // Process.
  std::string log_level = "info";
  std::string log_format = "text";
  std::string service_account_path = "/var/run/secrets/kubernetes.io/serviceaccount";

  // As in BrokerConfig; stays empty, because no key of RocketMQ is accepted besides those above.
  std::map<std::string, std::string> kept;
};

Result<Loaded<OperatorConfig>> load_operator_config(const Inputs& inputs);

// Every effective key as `key=value` lines, sorted.
std::string to_properties_text(const OperatorConfig& config);

std::span<const OptionSpec> operator_options();

}  // namespace gantry::config
