// SPDX-License-Identifier: Apache-2.0
// Keeps the LagCache up to date. One thread tracks the resources and the broker sets. Up to eight
// workers query the sets, so that an unreachable set delays no other. Idle groups are read twice a
// second, because their first message must start a consumer, and others every two seconds.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "client/connections.h"
#include "client/name_server.h"
#include "config/operator_config.h"
#include "kube/object_copy.h"
#include "operator/autoscaling/group_lag.h"
#include "operator/autoscaling/lag_cache.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

class LagWatch {
 public:
  // `groups` returns all GantryConsumerGroups and must be thread-safe. `cache` outlives the watch.
  LagWatch(const config::OperatorConfig& config, std::string name_space,
           const net::ClientSecurity& security, std::function<kube::CopyView()> groups,
           LagCache& cache);
  ~LagWatch() { stop(); }
  LagWatch(const LagWatch&) = delete;
  LagWatch& operator=(const LagWatch&) = delete;

  void start();
  void stop();  // idempotent

 private:
  struct Group {
    std::string key;
    GroupTopics names;
    ScalingSpec spec{};
    std::string version{};  // the resource's version
    GroupMeter meter{};
    bool is_active = false;
    bool is_gone = false;  // a worker may still hold it
  };
  struct Set {
    explicit Set(const client::Connections::Options& options) : connections(options) {}

    BrokerSet found;
    std::int64_t due_us = 0, all_due_us = 0;  // when to read the idle groups, and all groups
    bool is_taken = false;                    // by a worker, which then owns `connections`
    client::Connections connections;
  };
  using Lock = std::unique_lock<std::mutex>;

  void run(const std::stop_token& stop);
  void follow_groups();
  void find_brokers(Lock& lock);
  void work(const std::stop_token& stop);
  void read(Set& set, Lock& lock);
  void publish(Group& group, std::int64_t now_us);

  const ClusterReference cluster_;
  const config::OperatorConfig config_;
  const std::function<kube::CopyView()> resources_;
  LagCache& cache_;
  client::Connections connections_;  // used by the tracking thread
  client::NameServer names_;

  std::mutex mutex_;                   // guards the members below
  std::condition_variable_any timer_;  // only a stop request ends a wait early
  std::map<std::string, std::shared_ptr<Group>, std::less<>> groups_;
  std::map<std::string, std::shared_ptr<Set>> sets_;
  std::vector<std::string> set_names_;
  std::string problem_;  // why there are no sets
  std::int64_t find_again_us_ = 0;
  std::jthread thread_;
};

}  // namespace gantry::ops
