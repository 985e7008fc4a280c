// SPDX-License-Identifier: Apache-2.0
// Requests to the NameServers. Reads go to one of them, and fail over to the next if it is
// unreachable; writes go to all. Borrows its connections; owned by one thread.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/cluster_info.h"
#include "protocol/route_data.h"

namespace gantry::protocol {
struct Command;
}

namespace gantry::client {

class Connections;

// Splits "host:9876;host:9876", and validates each address.
Result<std::vector<std::string>> parse_addresses(std::string_view text);

class NameServer {
 public:
  // `connections` must outlive this. `addresses` must not be empty.
  NameServer(Connections& connections, std::vector<std::string> addresses);

  // Fails with kNotFound if no broker has the topic.
  Result<protocol::TopicRouteData> route(std::string_view topic);
  Result<protocol::ClusterInfo> cluster_info();
  // The broker sets whose members have all left this NameServer. Empty if no NameServer responds.
  std::set<std::string> absent_sets();
  Result<std::vector<std::string>> topics();
  Result<std::vector<std::string>> topics_of_cluster(std::string_view cluster);
  // Deletes at every NameServer. An empty `cluster` means all. Succeeds if the topic is absent.
  Result<void> delete_topic(std::string_view topic, std::string_view cluster);

  const std::vector<std::string>& addresses() const { return addresses_; }
  // The NameServer that responded last.
  const std::string& current() const { return addresses_[current_]; }

 private:
  struct Answered;
  Result<Answered> ask(const protocol::Command& request);
  Result<std::vector<std::string>> topic_list(const protocol::Command& request);

  Connections& connections_;
  const std::vector<std::string> addresses_;
  std::size_t current_ = 0;  // the one that responded last
};

}  // namespace gantry::client
