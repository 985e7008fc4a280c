// SPDX-License-Identifier: Apache-2.0
// The membership of a broker set, as one of its brokers reports it over HTTP. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::membership_client {

struct SetMember {
  std::string uuid{};
  std::int64_t number = 0;
  std::string address{};  // of its Raft listener
  std::string http_address{};
  bool voter = false;
  bool leader = false;
  bool self = false;  // this is the member that responded
  bool connected = false;
  bool follows = false;  // it leads, or lacks only the data in flight to it
  // Only the leader reports the progress of other members.
  std::optional<std::int64_t> lag_bytes{};
  std::int64_t written = 0;            // the end of its log
  std::int64_t snapshot_received = 0;  // bytes received of the snapshot in flight
  std::string state{};                 // probe, replicate or snapshot; empty if unknown
  bool answers = false;
};

struct SetState {
  std::string broker_name{};
  std::string self{};    // uuid of the member that responded
  std::string leader{};  // uuid; empty if there is no leader
  std::int64_t term = 0;
  std::string waiting{};  // what the set's reconciler is waiting for, or empty
  std::vector<SetMember> members{};
  struct Candidate {  // a connected non-member
    std::string uuid, address;
  };
  std::vector<Candidate> candidates{};
  bool is_standby = false;  // the broker is in no Raft group, so it lists no members
};

// Parses the response to GET /v1/members. Fails if it is malformed.
Result<SetState> parse_set(std::string_view body);

}  // namespace gantry::membership_client
