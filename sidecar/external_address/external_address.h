// SPDX-License-Identifier: Apache-2.0
// Where clients outside of the cluster reach the leader of the broker set: what Kubernetes says of
// a Service that selects the leader, filled into a template.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/api_client.h"
#include "kube/services.h"

namespace gantry::sidecar {

struct ExternalAddressSource {
  std::string name_space;
  std::string service;
  std::string address;            // "$HOST:$PORT", or with more of it given
  std::string host_ip;            // of this pod's node, for a NodePort; empty: not known
  std::string node_name;          // this pod's node
  std::string node_address_type;  // e.g. ExternalIP: asked of the node instead of `host_ip`
};

// Host and port of the Service as clients outside see it. `node` is the host of a NodePort. Errors
// say what is missing, and who has to provide it.
struct OuterPlace {
  std::string host;
  std::uint16_t port = 0;
};
Result<OuterPlace> place_of(const kube::Service& service, const std::string& node);

// Puts both into the template; an IPv6 address gets its brackets.
std::string fill_in(std::string_view address, const OuterPlace& place);

// Asks the API. Same thread as `client`.
Result<std::string> find_external_address(kube::ApiClient& client,
                                          const ExternalAddressSource& source,
                                          const std::stop_token& stop);

}  // namespace gantry::sidecar
