// SPDX-License-Identifier: Apache-2.0
// Queries the cluster for one call of the Admin service, over remoting and with the broker's own
// credentials. Every function blocks, so this never runs on a shard.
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
  template <class T>
  using BySet = std::map<std::string, T>;
  using Leaders = BySet<std::string>;  // broker set name -> the address of its leader

  // `is_over` tells whether the admin request has timed out. From then on, every call() fails.
  Cluster(std::string name, std::vector<std::string> name_servers, net::ClientSecurity security,
          std::function<bool()> is_over);

  Outcome<protocol::TopicRouteData> route(const std::string& topic);
  // Returns the leaders of the broker sets that have `topic`, or of all sets if `topic` is empty.
  // Fails if one of these sets has no leader.
  Outcome<Leaders> leaders(const std::string& topic = {});

  // Sends `request` and returns the response's body. The response codes kQueryNotFound and
  // kConsumerNotOnline yield an empty string instead of an error.
  Outcome<std::string> call(const std::string& address, protocol::Command request);

  template <class Body>
  Outcome<Body> ask(const std::string& address, protocol::Command request) {
    const auto json = GANTRY_TRY(call(address, std::move(request)));
    auto body = json.empty() ? Body() : Body::from_json(json);
    if (!body) return std::unexpected(Problem{wire::INTERNAL_SERVER_ERROR, body.error().message});
    return *std::move(body);
  }

  // Sends `request` to the leader of every broker set that has `topic`. Fails unless all of them
  // respond, because a partial result would look complete.
  template <class Body>
  Outcome<BySet<Body>> ask_all(const std::string& topic, const protocol::Command& request) {
    const auto sets = GANTRY_TRY(leaders(topic));
    BySet<Body> bodies;
    for (const auto& [name, address] : sets) {
      auto body = GANTRY_TRY(ask<Body>(address, request));
      bodies.emplace(name, std::move(body));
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
