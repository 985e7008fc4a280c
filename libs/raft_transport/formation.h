// SPDX-License-Identifier: Apache-2.0
// Forms a Raft group from empty stores, given a list of addresses that is equal on all members
// (raftInitialMembers). It does no I/O: it inspects the transport's peers, and reports the initial
// membership once. Log shard only.
//
// This is safe because a member forms the group only if:
// - every listed address responds at the same time, so it has seen the uuid of every voter, and
// - each peer either has no group and an empty store, or belongs to a group of exactly these uuids
//   and addresses.
// All lists are equal, so two members that form both name the uuids that they saw at the same
// addresses. A uuid changes only when a store is wiped, and such a store has no vote and no data. A
// member that is wiped after the others have formed sees a group without its uuid, and never forms.
// A group that may hold data is joined by a membership change, and never formed again.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/membership.h"
#include "raft_transport/tcp_transport.h"

namespace gantry::raft_transport {

// Requires an odd number of distinct addresses of the form host:port.
Result<void> check_initial_members(const std::vector<std::string>& addresses);

class Formation {
 public:
  using Formed = std::function<void(const raft::Membership& membership)>;

  // `initial_members` has passed check_initial_members(). `formed` is called once, inside update().
  Formation(std::vector<std::string> initial_members, raft::MemberId own_uuid, Formed formed);

  // Checks whether the group can form. Call it at the start, and whenever the peers change.
  void update(const TcpTransport& transport);
  void update(std::span<const Peer> peers, const std::set<std::string>& own_addresses,
              const std::map<std::string, std::string>& problems);

  bool done() const { return done_; }
  // Describes what is missing, for a readiness message. Empty when done.
  const std::string& waiting_for() const { return waiting_for_; }

 private:
  struct Entry {
    std::string address;
    raft::MemberId uuid;           // empty if the address has not responded
    const Hello* hello = nullptr;  // null for this member itself
  };

  std::vector<Entry> look(std::span<const Peer> peers,
                          const std::set<std::string>& own_addresses) const;
  std::string obstacle(const std::vector<Entry>& entries,
                       const std::map<std::string, std::string>& problems) const;
  std::string wrong_list(const std::vector<Entry>& entries) const;
  std::string other_group(const Entry& entry, const raft::Membership& wanted) const;

  const std::vector<std::string> list_;
  const raft::MemberId own_uuid_;
  const Formed formed_;
  bool done_ = false;
  std::string waiting_for_;
};

}  // namespace gantry::raft_transport
