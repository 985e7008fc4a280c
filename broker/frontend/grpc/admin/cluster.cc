// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/admin/cluster.h"

#include <fmt/core.h>

#include "client/topic_queues.h"

namespace gantry::broker::grpc::admin {
namespace {

std::unexpected<Problem> failed(std::string why) {
  return std::unexpected(Problem{wire::INTERNAL_SERVER_ERROR, std::move(why)});
}

}  // namespace

Cluster::Cluster(std::string name, std::vector<std::string> name_servers,
                 net::ClientSecurity security, std::function<bool()> is_over)
    : name_(std::move(name)),
      is_over_(std::move(is_over)),
      connections_({.call_timeout = std::chrono::seconds(3), .security = std::move(security)}),
      names_(connections_, std::move(name_servers)) {}

Outcome<protocol::TopicRouteData> Cluster::route(const std::string& topic) {
  auto found = names_.route(topic);
  if (found) return *std::move(found);
  if (found.error().code == ErrorCode::kNotFound) return std::unexpected(no_topic(topic));
  return failed(found.error().message);
}

Outcome<std::vector<protocol::BrokerData>> Cluster::sets(const std::string& topic) {
  if (!topic.empty()) {
    const auto found = GANTRY_TRY(route(topic));
    return found.broker_datas;
  }
  const auto all = names_.cluster_info();
  if (!all) return failed(all.error().message);
  std::vector<protocol::BrokerData> ours;
  for (const auto& [name, set] : all->broker_addr_table) {
    if (set.cluster == name_) ours.push_back(set);
  }
  return ours;
}

Outcome<Cluster::Leaders> Cluster::leaders(const std::string& topic) {
  const auto found = GANTRY_TRY(sets(topic));
  if (found.empty()) return failed("the NameServer knows no broker of the cluster " + name_);
  Leaders addresses;
  for (const protocol::BrokerData& set : found) {
    const auto address = client::master_address(set);
    if (!address)
      return failed(fmt::format("the broker set {} has no leader at the moment", set.broker_name));
    addresses.emplace(set.broker_name, *address);
  }
  return addresses;
}

Outcome<std::string> Cluster::call(const std::string& address, protocol::Command request) {
  using enum protocol::ResponseCode;
  if (is_over_()) return failed("the call timed out");
  auto answer = connections_.call(address, std::move(request));
  if (!answer) return failed("broker " + answer.error().message);
  const auto code = static_cast<protocol::ResponseCode>(answer->code);
  if (code == kSuccess) return std::move(answer->body);
  if (code == kQueryNotFound || code == kConsumerNotOnline) return std::string();
  return std::unexpected(
      problem_of({code, Cause::kBadValue,
                  fmt::format("broker {}: {}", address, answer->remark.value_or(""))}));
}

}  // namespace gantry::broker::grpc::admin
