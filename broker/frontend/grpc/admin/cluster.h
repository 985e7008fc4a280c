// SPDX-License-Identifier: Apache-2.0
// The cluster, as one call of the Admin service sees it. It is asked over remoting, as tools ask
// it, with the broker's own credentials. Every function waits, so this never runs on a shard.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/frontend/grpc/values.h"
#include "client/connections.h"
#include "client/name_server.h"

namespace gantry::broker::grpc::admin {

template <class T>
using Outcome = std::expected<T, Problem>;

inline std::unexpected<Problem> bad_request(std::string why) {
  return std::unexpected(Problem{wire::BAD_REQUEST, std::move(why)});
}

class Cluster {
 public:
  // Something of each broker set, by its name.
  template <class T>
  using BySet = std::map<std::string, T>;
  using Leaders = BySet<std::string>;  // their addresses

  // Nothing more is asked once `is_over` says so.
  Cluster(std::string name, std::vector<std::string> name_servers, net::ClientSecurity security,
          std::function<bool()> is_over);

  Outcome<protocol::TopicRouteData> route(const std::string& topic);
  // Of the sets that have the topic; without one, of all sets. It fails if one has no leader.
  Outcome<Leaders> leaders(const std::string& topic = {});

  // The body of the answer. It is empty if the broker has found no message, or nobody online.
  Outcome<std::string> call(const std::string& address, protocol::Command request);

  template <class Body>
  Outcome<Body> ask(const std::string& address, protocol::Command request) {
    const auto json = call(address, std::move(request));
    if (!json) return std::unexpected(json.error());
    auto body = json->empty() ? Body() : Body::from_json(*json);
    if (!body) return std::unexpected(Problem{wire::INTERNAL_SERVER_ERROR, body.error().message});
    return *std::move(body);
  }

  // Asks leaders(topic). All of them must answer: a part would look like the whole.
  template <class Body>
  Outcome<BySet<Body>> ask_all(const std::string& topic, const protocol::Command& request) {
    const auto sets = leaders(topic);
    if (!sets) return std::unexpected(sets.error());
    BySet<Body> bodies;
    for (const auto& [name, address] : *sets) {
      auto body = ask<Body>(address, request);
      if (!body) return std::unexpected(body.error());
      bodies.emplace(name, *std::move(body));
    }
    return bodies;
  }

 private:
  Outcome<std::vector<protocol::BrokerData>> sets(const std::string& topic);

  const std::string name_;
  const std::function<bool()> is_over_;
  client::Connections connections_;
  client::NameServer names_;
};

}  // namespace gantry::broker::grpc::admin
