// SPDX-License-Identifier: Apache-2.0
#include "config/operator_config.h"

#include <set>

#include "config/checks.h"
#include "config/operator_options.h"
#include "config/tls_server_mode.h"

namespace gantry::config {
namespace {

const Program<OperatorConfig>& operator_program() {
  static const Program<OperatorConfig> instance{.options = operator_bindings(),
                                                .accepted = owners_of({}),
                                                .shown = owners_of({}),
                                                .refused = {}};
  return instance;
}

void check_operator(OperatorConfig& config, std::vector<std::string>& errors,
                    std::vector<std::string>& /*warnings*/) {
  if (config.cluster_resource.empty()) {
    errors.emplace_back("key \"clusterResource\" is missing: expected the name of a GantryCluster");
  }
  if (config.namesrv_addr.empty()) {
    errors.emplace_back("key \"namesrvAddr\" is missing: expected host:port of the NameServers");
  }
  for (const std::string& address : config.namesrv_addr) {
    if (is_host_port(address)) continue;
    errors.push_back("key \"namesrvAddr\" has the value \"" + address + "\": expected host:port");
  }
  if (!is_host_port(config.scaler_address)) {
    errors.push_back("key \"scalerAddress\" has the value \"" + config.scaler_address +
                     "\": expected host:port");
  }
  if (!config.scaler_tls_secret.empty() && config.scaler_tls_path.empty()) {
    errors.emplace_back(
        "key \"scalerTlsPath\" is missing: expected the directory with the certificate that "
        "KEDA is to check by \"scalerTlsSecret\"");
  }
  check_tls(TlsServerMode::kPermissive, config.tls_server_cert_path, config.tls_server_key_path,
            errors);
  if (config.broker_names.empty()) {
    errors.emplace_back("key \"brokerNames\" is missing: expected the names of the broker sets");
  }
  std::set<std::string_view> names;
  for (const std::string& name : config.broker_names) {
    if (is_plain_name(name) && names.insert(name).second) continue;
    errors.push_back(
        "key \"brokerNames\" has the value \"" + name +
        "\": expected names without blanks, '/', '@' or non-ASCII characters, each once");
  }
  for (const std::string& leaving : config.leaving_brokers) {
    const std::size_t middle = leaving.find('=');
    const bool whole = middle != 0 && middle < leaving.size() - 1;  // also false for npos
    if (whole && !names.contains(std::string_view(leaving).substr(0, middle))) continue;
    errors.push_back("key \"leavingBrokers\" has the value \"" + leaving +
                     "\": expected brokerName=StatefulSet, the name not one of brokerNames");
  }
}

}  // namespace

Result<Loaded<OperatorConfig>> load_operator_config(const Inputs& inputs) {
  return load_with<OperatorConfig>(operator_program(), inputs, entries_of(inputs), check_operator);
}

std::string to_properties_text(const OperatorConfig& config) {
  return properties_text_of(operator_program(), config);
}

}  // namespace gantry::config
