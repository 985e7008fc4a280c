// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/node_status.h"

#include <nlohmann/json.hpp>

#include "broker/common/json_text.h"
#include "broker/control/registration/namesrv_registrar.h"

namespace gantry::broker {

std::optional<std::uint64_t> NodeStatus::state_digest(HandlerContext& context) {
  constexpr std::int64_t kTimeShare = 20;  // digests use at most 1/20 of the shard's time
  const state::StateMachine& state = context.storage.state();
  if (digest_ && digest_->position == state.applied()) return digest_->digest;
  const std::int64_t began_us = context.clock.steady_us();
  if (began_us < next_digest_us_) return std::nullopt;
  digest_ = state::StateDigest{state.applied(), state.digest()};
  next_digest_us_ = began_us + kTimeShare * (context.clock.steady_us() - began_us);
  return digest_->digest;
}

std::string NodeStatus::json(HandlerContext& context, std::string_view version) {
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
  if (const auto digest = state_digest(context)) node["stateDigest"] = *digest;
  node["nameServers"] = nlohmann::json::array();
  for (const auto& s : context.registrar.status()) {
    node["nameServers"].push_back({{"address", s.address},
                                   {"registered", s.registered},
                                   {"lastSuccessMs", s.last_success_ms},
                                   {"lastError", s.last_error}});
  }
  return json_text(node, 1);
}

}  // namespace gantry::broker
