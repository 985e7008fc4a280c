// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/ha_status.h"

#include <algorithm>

#include "broker/control/replication/membership_manager.h"

namespace gantry::broker {
namespace {

protocol::HAConnectionRuntimeInfo follower(const raft::Core& core, const raft::Member& member,
                                           const raft::Progress& progress) {
  protocol::HAConnectionRuntimeInfo info;
  info.addr = member.address;
  info.slave_ack_offset = progress.written().v;
  info.diff = core.end() - progress.written();
  info.in_sync = progress.state() == raft::Progress::State::kReplicate && core.answers(progress) &&
                 !progress.recovering && info.diff <= kKeepsUpLagMax;
  info.transfer_from_where = progress.next().v;
  return info;
}

}  // namespace

protocol::HARuntimeInfo ha_status(const BrokerContext& context) {
  const raft::Core& core = context.storage.replica().core();
  protocol::HARuntimeInfo status;
  status.master = core.leading();
  if (!status.master) {
    if (const raft::Member* leader = core.membership().find(core.leader()); leader != nullptr) {
      status.client.master_addr = leader->address;
    }
    status.client.max_offset = core.end().v;
    status.client.master_flush_offset = core.leader_end().v;
    return status;
  }
  status.master_commit_log_max_offset = core.end().v;
  for (const raft::Member& member : core.membership().members) {
    const auto progress = core.progress().find(member.id);
    if (member.id == core.self() || progress == core.progress().end()) continue;
    status.connections.push_back(follower(core, member, progress->second));
  }
  status.in_sync_slave_nums = static_cast<std::int32_t>(
      std::ranges::count_if(status.connections, &protocol::HAConnectionRuntimeInfo::in_sync));
  return status;
}

}  // namespace gantry::broker
