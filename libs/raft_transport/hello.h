// SPDX-License-Identifier: Apache-2.0
// The first frame in each direction. It identifies the sender, and lets both sides check that they
// belong together. Pure values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/membership.h"

namespace gantry::raft_transport {

// The version of frames and their headers. Other versions are incompatible, and are rejected.
inline constexpr std::uint32_t kProtocolVersion = 1;
// Peers that support only lower feature levels are rejected. It equals state::kServingLevel.
inline constexpr std::uint32_t kPeerLevelMin = 19;

// The limit for clock values and clock adjustments: the year 33658.
inline constexpr std::int64_t kClockMsMax = 1'000'000'000'000'000;

struct Hello {
  std::uint32_t protocol_version = kProtocolVersion;
  std::string cluster;      // brokerClusterName
  std::string broker_name;  // brokerName
  raft::MemberId member_uuid;
  std::string address;          // the host:port at which others should dial the sender
  std::string client_address;   // the host:port for clients; empty if not reported
  std::string http_address;     // the host:port for HTTP; empty if not reported
  std::int64_t file_bytes = 0;  // the size of its CommitLog files
  std::uint32_t feature_level = kPeerLevelMin;
  std::uint64_t start = 0;        // how many times the sender has started
  std::uint64_t process = 0;      // random; changes at every start
  std::int64_t log_end = 0;       // at its start; 0 for an empty member without a group
  std::int64_t log_bytes = 0;     // the size of its retained log when sent; 0 if not reported
  std::int64_t clock_ms = 0;      // the sender's clock when it sent this, Unix milliseconds
  std::int64_t clock_set_ms = 0;  // the total adjustment of that clock since its start
  bool formed = false;            // it belongs to a group
  raft::Membership membership;    // that group's membership; empty unless formed
  std::string nonce;              // random; empty if the sender has no secret to prove
  bool given_up = false;          // that group has recovered without it (raft::Core::give_up())
  std::vector<std::int64_t> tier_settings{};  // state::TierSettings::numbers(), if reported
  std::int32_t max_feature_level = 0;         // its maxFeatureLevel
  bool operator==(const Hello&) const = default;
};

// Checks whether a peer is acceptable. Both sides log the error. The caller must handle a peer that
// has our own uuid.
Result<void> check_hello(const Hello& own, const Hello& theirs);

// Whether `theirs` shows that the group has recovered without the sender of `own`.
bool gives_up(const Hello& theirs, const Hello& own);

}  // namespace gantry::raft_transport
