// SPDX-License-Identifier: Apache-2.0
// The addresses of Services and nodes, at which clients outside the cluster can reach it.
#pragma once

#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/api_client.h"

namespace gantry::kube {

struct ServicePort {
  std::uint16_t port = 0;
  std::uint16_t node_port = 0;  // 0 if there is none
};

struct Service {
  std::string type{};                          // ClusterIP, NodePort, LoadBalancer
  std::map<std::string, ServicePort> ports{};  // by name
  std::string load_balancer{};                 // IP or host name; empty until assigned
};

// Reads only the fields above. Fails if `json` is not a Service.
Result<Service> parse_service(std::string_view json);

// The first address of each type: InternalIP, ExternalIP, Hostname, InternalDNS, ExternalDNS.
// Parsing fails if `json` is not a Node.
using NodeAddresses = std::map<std::string, std::string>;
Result<NodeAddresses> parse_node_addresses(std::string_view json);

// Names must be object names (pods.h).
ApiResult<Service> get_service(ApiClient& client, const std::string& name_space,
                               const std::string& name, const std::stop_token& stop = {});
ApiResult<NodeAddresses> get_node_addresses(ApiClient& client, const std::string& name,
                                            const std::stop_token& stop = {});

}  // namespace gantry::kube
