// SPDX-License-Identifier: Apache-2.0
// HTTP administration of a broker set; docs/operations/members.md describes it for its users.
//
//   GET    /v1/members                 who belongs to the set, and who would like to; with ?leader:
//                                      as the leader knows it
//   PUT    /v1/members                 {"uuid": …, "address": …}: joins as a learner
//   POST   /v1/members/{uuid}/promote  learner to voter
//   POST   /v1/members/{uuid}/demote   voter to learner
//   POST   /v1/members/{uuid}/stop     may it be away for a while?
//   POST   /v1/members/{uuid}/wait     it has drained, but does not stop yet
//   DELETE /v1/members/{uuid}
//   PUT    /v1/members/waiting         {"text": …}: what whoever looks after the set waits for
//   GET    /v1/raft                    the consensus state of this member
//   POST   /v1/raft/transfer?target=   hands over leadership and waits until it is done
//   POST   /v1/raft/recover            {"acceptLoss": true, "survivors": […], "givenUp": […]}: this
//                                      member begins again as the only voter
//   GET, PUT, DELETE /v1/maintenance   see Maintenance
//   GET    /v1/probes/pre_restart, /v1/probes/post_restart
//
// Changes are made by the leader; other members answer 307 with its address. Handlers run on HTTP
// threads and reach the broker through its shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/control/context.h"
#include "broker/control/replication/maintenance.h"
#include "broker/control/replication/membership_manager.h"
#include "broker/control/replication/raft_peers.h"
#include "http/http_server.h"
#include "runtime/shard.h"

namespace gantry::broker {

struct ReplicationSources {
  BrokerContext& context;
  RaftPeers& peers;
  MembershipManager& members;
  Maintenance& maintenance;
};

class MembershipHttp {
 public:
  MembershipHttp(runtime::Shard& shard, http::HttpServer& server);

  // Shard only: from here on requests see the broker / no longer do.
  void attach(const ReplicationSources& sources) { sources_.emplace(sources); }
  void detach() { sources_.reset(); }
  const std::optional<ReplicationSources>& sources() const { return sources_; }

 private:
  using Change = std::function<void(MembershipManager& members, MembershipManager::Done done)>;

  void mount_members(http::HttpServer& server);
  std::string members(ReplicationSources& sources) const;
  void mount_raft(http::HttpServer& server);
  void mount_maintenance(http::HttpServer& server);
  // Runs on the shard and answers with what it returns.
  http::Response ask(std::function<std::string(ReplicationSources&)> question);
  // Runs on the leader's shard and waits until the change is committed, or says why not.
  http::Response change(const http::Request& request, Change change);
  // As ask(), on the leader's shard.
  http::Response ask_leader(const http::Request& request,
                            std::function<std::string(ReplicationSources&)> question);
  http::Response transfer(const http::Request& request);
  http::Response recover(const http::Request& request);

  http::Response note_waiting(const http::Request& request);

  runtime::Shard& shard_;
  std::optional<ReplicationSources> sources_;  // shard only
  std::string waiting_;                        // shard only, as is when it was said
  std::int64_t waiting_since_us_ = 0;
};

}  // namespace gantry::broker
