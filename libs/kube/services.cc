// SPDX-License-Identifier: Apache-2.0
#include "kube/services.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "json/parse.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

constexpr int kPortMax = 65535;

std::string text_of(const Json& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::uint16_t port_of(const Json& json, const char* key) {
  const auto found = json.find(key);
  if (found == json.end() || !found->is_number_unsigned()) return 0;
  const auto port = found->get<std::uint64_t>();
  return port <= kPortMax ? static_cast<std::uint16_t>(port) : 0;
}

// Returns the objects in the array at `path`, and skips other entries. Empty if there is no array.
std::vector<Json> objects_at(const Json& json, const char* path) {
  std::vector<Json> out;
  const Json::json_pointer pointer(path);
  if (!json.contains(pointer) || !json.at(pointer).is_array()) return out;
  for (const Json& entry : json.at(pointer)) {
    if (entry.is_object()) out.push_back(entry);
  }
  return out;
}

template <class T>
ApiResult<T> get(ApiClient& client, std::string path, Result<T> (*parse)(std::string_view),
                 const std::stop_token& stop) {
  const auto body = GANTRY_TRY(client.call({.method = "GET", .path = path}, stop));
  auto parsed = parse(body);
  if (parsed) return *std::move(parsed);
  return std::unexpected(ApiError{.failure = Failure::kMalformed,
                                  .method = "GET",
                                  .path = std::move(path),
                                  .status = {.message = std::move(parsed).error().message}});
}

}  // namespace

Result<Service> parse_service(std::string_view text) {
  const Json json = parse_json(text);
  if (!json.is_object() || !json.contains("spec") || !json["spec"].is_object()) {
    return make_error(ErrorCode::kCorrupt, "the response is not a Service: spec is missing");
  }
  Service service{.type = text_of(json["spec"], "type")};
  for (const Json& port : objects_at(json, "/spec/ports")) {
    service.ports.emplace(
        text_of(port, "name"),
        ServicePort{.port = port_of(port, "port"), .node_port = port_of(port, "nodePort")});
  }
  for (const Json& ingress : objects_at(json, "/status/loadBalancer/ingress")) {
    service.load_balancer = text_of(ingress, "hostname");
    if (service.load_balancer.empty()) service.load_balancer = text_of(ingress, "ip");
    if (!service.load_balancer.empty()) break;
  }
  return service;
}

Result<NodeAddresses> parse_node_addresses(std::string_view text) {
  const Json json = parse_json(text);
  if (!json.is_object() || !json.contains("status") || !json["status"].is_object()) {
    return make_error(ErrorCode::kCorrupt, "the response is not a Node: status is missing");
  }
  NodeAddresses addresses;
  for (const Json& entry : objects_at(json, "/status/addresses")) {
    addresses.emplace(text_of(entry, "type"), text_of(entry, "address"));
  }
  return addresses;
}

ApiResult<Service> get_service(ApiClient& client, const std::string& name_space,
                               const std::string& name, const std::stop_token& stop) {
  return get(client, "/api/v1/namespaces/" + name_space + "/services/" + name, parse_service, stop);
}

ApiResult<NodeAddresses> get_node_addresses(ApiClient& client, const std::string& name,
                                            const std::stop_token& stop) {
  return get(client, "/api/v1/nodes/" + name, parse_node_addresses, stop);
}

}  // namespace gantry::kube
