// SPDX-License-Identifier: Apache-2.0
#include "config/replica_settings.h"

#include <optional>
#include <string>
#include <vector>

#include "config/option.h"

namespace gantry::config {
namespace {

// Returns the RocketMQ replication setting, if any, that implies other replicas.
std::optional<std::string> replica_setting(const BrokerConfig& config) {
  const auto count_addresses = [&](const char* key) {
    std::size_t count = 0;
    if (const auto found = config.kept.find(key); found != config.kept.end()) {
      for (const std::string& item : split_list(found->second))
        count += split_list(item, ',').size();
    }
    return count;
  };
  if (count_addresses("dLegerPeers") > 1) return "dLegerPeers";
  if (count_addresses("controllerAddr") > 0) return "controllerAddr";
  if (config.broker_role == BrokerRole::kSlave) return "brokerRole=SLAVE";
  if (config.broker_id > 0 && count_addresses("haMasterAddress") > 0) return "haMasterAddress";
  return std::nullopt;
}

}  // namespace

Result<void> check_replica_settings(const BrokerConfig& config, StoreOrigin store) {
  const auto setting = replica_setting(config);
  const std::vector<std::string>& members = config.raft_initial_members;
  const std::string& own = config.raft_advertised_address;
  const auto refuse = [&](const std::string& remedy) {
    return make_error(ErrorCode::kInvalidArgument,
                      setting.value_or("raftInitialMembers") +
                          " shows that this broker has replicas, but it would start as an "
                          "independent master of " +
                          config.broker_name + ". " + remedy);
  };
  if (store == StoreOrigin::kEmpty && setting && (members.empty() || members == std::vector{own})) {
    return refuse(
        "On every replica, set raftInitialMembers to the Raft addresses of all, separated by ';'. "
        "This one's is " +
        own +
        ". To join a running broker set, list its members instead. Remove the setting only if no "
        "other broker has this brokerName");
  }
  if (store != StoreOrigin::kRocketmq || (!setting && members.empty())) return {};
  // Replicas that share one list must not all take their stores over.
  if (!members.empty() && members.front() == own && (!setting || members.size() == 1)) return {};
  return refuse(
      "Only the store of the last master can be taken over. If this is that broker, set "
      "raftInitialMembers=" +
      own +
      ". Otherwise set raftInitialMembers to that broker's Raft address and storePathRootDir to an "
      "empty directory, and run `gantry cluster join`");
}

}  // namespace gantry::config
