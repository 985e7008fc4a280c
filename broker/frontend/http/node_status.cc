// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/node_status.h"

#include <chrono>
#include <nlohmann/json.hpp>

#include "broker/common/json_text.h"
#include "broker/control/registration/namesrv_registrar.h"

namespace gantry::broker {

std::shared_future<std::uint64_t> NodeStatus::state_digest(HandlerContext& context) {
  constexpr std::int64_t kTimeShare = 20;  // digests use at most 1/20 of the shard's time
  const state::StateMachine& state = context.storage.state();
  if (digest_.valid() && digest_position_ == state.applied()) return digest_;
  if ((hashing_ && hashing_->is_running()) || context.clock.steady_us() < next_digest_us_)
    return {};
  const auto hasher = std::make_shared<state::StateHasher>(state);
  std::promise<std::uint64_t> promise;
  digest_ = promise.get_future();
  digest_position_ = state.applied();
  next_digest_us_ = context.clock.steady_us();
  const auto hash = [this, hasher, &clock = context.clock](WorkBudget& budget) {
    const std::int64_t began_us = clock.steady_us();
    const bool is_complete = hasher->hash(budget);
    next_digest_us_ += kTimeShare * (clock.steady_us() - began_us);
    return is_complete;
  };
  hashing_.emplace(context.loop, context.clock)
      .start({hash}, [hasher, promise = std::move(promise)]() mutable {
        promise.set_value(hasher->digest());
      });
  return digest_;
}

NodeStatus::Json NodeStatus::describe(HandlerContext& context, std::string_view version) {
  const replog::Log& log = context.storage.log();
  nlohmann::json node;
  node["version"] = version;
  node["brokerName"] = context.config.broker_name;
  node["brokerClusterName"] = context.config.broker_cluster_name;
  const replog::RaftStatus status = context.storage.raft();
  const raft::Member* self = status.membership().find(log.member_uuid());
  node["role"] = raft::to_string(status.role());
  node["brokerId"] = context.storage.leading() ? 0 : self != nullptr ? self->number : -1;
  node["address"] = context.address;
  node["memberUuid"] = log.member_uuid();
  node["term"] = log.term().v;
  node["flushDiskType"] =
      log.flush_mode() == replog::FlushMode::kSync ? "SYNC_FLUSH" : "ASYNC_FLUSH";
  node["log"] = {{"begin", log.begin().v},         {"end", log.end().v},
                 {"written", log.written().v},     {"durable", log.durable().v},
                 {"committed", log.committed().v}, {"fileBytes", log.file_bytes()},
                 {"diskFull", log.disk_full()}};
  node["recovery"]["records"] = context.storage.recovery().records;
  node["recovery"]["damaged"] = nlohmann::json::array();
  for (const auto& d : context.storage.recovery().damaged) {
    node["recovery"]["damaged"].push_back(
        {{"from", d.from.v}, {"to", d.to.v}, {"reason", d.reason}});
  }
  node["topics"] = context.storage.state().topics().size();
  node["groups"] = context.storage.state().groups().size();
  node["stateDigest"] = nullptr;
  node["nameServers"] = nlohmann::json::array();
  for (const auto& s : context.registrar.status()) {
    node["nameServers"].push_back({{"address", s.address},
                                   {"registered", s.registered},
                                   {"lastSuccessMs", s.last_success_ms},
                                   {"lastError", s.last_error}});
  }
  return [node = std::move(node), digest = state_digest(context)]() mutable {
    constexpr std::chrono::seconds kWaitMax{1};
    try {
      if (digest.valid() && digest.wait_for(kWaitMax) == std::future_status::ready)
        node["stateDigest"] = digest.get();
    } catch (const std::future_error&) {
      node["stateDigest"] = nullptr;  // the broker has stopped
    }
    return json_text(node, 1);
  };
}

}  // namespace gantry::broker
