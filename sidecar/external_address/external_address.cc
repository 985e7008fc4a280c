// SPDX-License-Identifier: Apache-2.0
#include "sidecar/external_address/external_address.h"

#include <utility>

namespace gantry::sidecar {
namespace {

constexpr const char* kRemoting = "remoting";
constexpr std::string_view kHost = "$HOST";
constexpr std::string_view kPort = "$PORT";

void replace_all(std::string& text, std::string_view what, std::string_view with) {
  for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += with.size()) {
    text.replace(at, what.size(), with);
  }
}

Error explained(const kube::ApiError& error, std::string_view right) {
  std::string text = error.describe();
  if (error.is_status(403))
    text += "; this pod's service account needs permission to " + std::string(right);
  return {ErrorCode::kUnavailable, std::move(text)};
}

Result<std::string> find_node_host(kube::ApiClient& client, const ExternalAddressSource& source,
                                   const std::stop_token& stop) {
  if (source.node_address_type.empty()) return source.host_ip;
  const auto addresses = kube::get_node_addresses(client, source.node_name, stop);
  if (!addresses) return std::unexpected(explained(addresses.error(), "get nodes (ClusterRole)"));
  const auto found = addresses->find(source.node_address_type);
  if (found != addresses->end()) return found->second;
  return make_error(ErrorCode::kNotFound, "node " + source.node_name + " has no address of type " +
                                              source.node_address_type);
}

}  // namespace

Result<OuterPlace> place_of(const kube::Service& service, const std::string& node) {
  const auto port = service.ports.find(kRemoting);
  if (port == service.ports.end()) {
    return make_error(ErrorCode::kInvalidArgument, "it has no port named remoting");
  }
  if (service.type == "LoadBalancer") {
    if (service.load_balancer.empty()) {
      return make_error(ErrorCode::kNotFound,
                        "it has no address yet: does the cluster provide load balancers?");
    }
    return OuterPlace{service.load_balancer, port->second.port};
  }
  if (port->second.node_port == 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "it is of type " + service.type + ": expected NodePort or LoadBalancer");
  }
  return OuterPlace{node, port->second.node_port};
}

std::string fill_in(std::string_view address, const OuterPlace& place) {
  const bool v6 = place.host.find(':') != std::string::npos;
  std::string text(address);
  replace_all(text, kHost, v6 ? "[" + place.host + "]" : place.host);
  replace_all(text, kPort, std::to_string(place.port));
  return text;
}

Result<std::string> find_external_address(kube::ApiClient& client,
                                          const ExternalAddressSource& source,
                                          const std::stop_token& stop) {
  const auto service = kube::get_service(client, source.name_space, source.service, stop);
  if (!service) return std::unexpected(explained(service.error(), "get this Service"));
  std::string node;
  if (service->type == "NodePort" && source.address.contains(kHost)) {
    node = GANTRY_TRY(find_node_host(client, source, stop));
    if (node.empty()) {
      return make_error(ErrorCode::kInvalidArgument,
                        "the environment variable HOST_IP is not set (downward API status.hostIP)");
    }
  }
  auto place = place_of(*service, node);
  if (place) return fill_in(source.address, *place);
  return make_error(place.error().code, "Service " + source.service + ": " + place.error().message);
}

}  // namespace gantry::sidecar
