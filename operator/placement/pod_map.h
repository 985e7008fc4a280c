// SPDX-License-Identifier: Apache-2.0
// Where the pods of the release run, and which nodes and zones the cluster has.
#pragma once

#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "kube/api_client.h"
#include "kube/nodes.h"

namespace gantry::ops {

struct BrokerPod {
  std::string node{};
  bool serving = true;   // ready, and not being deleted
  bool secured = false;  // it has the credentials of a release with access control
};

struct PodMap {
  std::map<std::string, BrokerPod, std::less<>> brokers{};  // by pod name
  std::vector<kube::Node> nodes{};                          // empty if nodes may not be listed
  // The number of nodes that brokers may use. If nodes may not be listed, the most nodes that the
  // namespace's pods have used at once.
  std::size_t node_count = 0;

  // Finds a pod by a member's address, which begins with the pod's name. Null if there is none.
  const BrokerPod* pod_at(const std::string& address) const;
  std::string zone_of(const std::string& node) const;
};

std::string pod_name_at(const std::string& address);

// Use only on the thread of the client, which must outlive this.
class PodMapReader {
 public:
  PodMapReader(kube::ApiClient& client, std::string name_space, std::string release);

  // The result has no pods if they cannot be listed.
  PodMap read(std::size_t earlier_node_count, const std::stop_token& stop);

 private:
  kube::ApiClient& client_;
  const std::string name_space_, release_;
  std::vector<kube::Node> nodes_;
  std::size_t nodes_in_use_ = 0;
  std::int64_t listed_us_ = 0;  // 0 if never listed
};

}  // namespace gantry::ops
