// SPDX-License-Identifier: Apache-2.0
// Codes 290021, 290022, 290026 and 290027: the state of a primary site and its standby, for
// NameServers and tools (docs/internals/protocol/sites.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

enum class SiteState : std::uint8_t {
  kUnknown,  // the member is unreachable, or reports a state of a later release
  // In these three, the member takes part in Raft.
  kPrimary,
  kDrill,
  kJoining,  // it is not in a membership yet
  // In the others, it is a standby.
  kEmpty,
  kCopying,  // its copy is not complete yet
  kFollowing,
  kDisconnected,
  kSwitching,
  kOutdated,  // it stores records that it cannot apply
  kFenced,    // it needs `gantry standby rejoin`
  kRejoining,
};
// The name in JSON and in messages. Empty for kUnknown.
std::string_view state_name(SiteState state);

// A way in which a standby falls short of its primary.
struct SiteDifference {
  std::string setting{};  // a configuration key, or "disk"
  std::string text{};
  bool blocks_switch = true;
};

// A recovery point that has more of the log than a standby without a primary.
struct LaterPoint {
  std::string lineage{};
  std::int64_t made_ms = 0, bytes = 0;
};

// One broker process, as it reports itself to the NameServers of its site.
struct SiteMember {
  std::string cluster{}, site{}, set{}, id{};
  std::string address{}, external_address{};
  SiteState state = SiteState::kUnknown;
  bool is_for_drill = false;  // its site can never become the primary
  // The front is the member that represents its set at this site. At a primary, it is the leader.
  bool is_front = false;
  std::string primary_site{};  // empty if unknown
  std::int64_t era = 0;        // rises with each switch and promotion
  std::int64_t era_ms = 0;     // when the current era began
  std::int64_t end = 0;        // of the committed log
  // The standby's lag. A primary repeats what its standby has reported. -1 means unknown.
  std::int64_t lag_bytes = -1, lag_ms = -1;
  std::int64_t as_of_ms = 0;  // a standby has everything that was committed before this time
  // How many members of the set are usable at this site, and how many are configured.
  std::int64_t members = 0, members_expected = 0;
  std::string peer_site{};
  SiteState peer_state = SiteState::kUnknown;  // of the other site's front
  std::vector<std::string> peer_sets{};        // all broker sets of the other site
  std::vector<std::string> peer_primaries{};   // those of them that are the primary there
  std::string problem{};
  std::vector<SiteDifference> differences{};  // a primary repeats those of its standby
  std::optional<LaterPoint> later_point{};
  std::vector<std::string> surplus_files{};  // saved by rejoins, the oldest first
  // The groups that must be reset after a promotion, at most 100. Only a command's response has
  // them.
  std::vector<std::string> groups_to_reset{};

  bool is_primary() const { return state == SiteState::kPrimary || state == SiteState::kDrill; }
  bool reaches_peer() const { return peer_state != SiteState::kUnknown; }
  bool is_standby() const { return !is_primary() && state != SiteState::kJoining; }

  std::string to_json() const;
  static Result<SiteMember> from_json(std::string_view body);
};

// A NameServer's response to 290021 and 290022, ordered by set. At the external port, `address` is
// the set's external address, which leads to its front.
struct SiteMembers {
  std::vector<SiteMember> members;

  std::string to_json() const;
  static Result<SiteMembers> from_json(std::string_view body);
};

// 290026, for a set's front. Success means that the change has begun or was made already. The
// response's body is the front's SiteMember from before the change.
struct ChangeSiteHeader {
  std::string_view action;  // switch, promote, drill or rejoin
  std::string_view to{};    // the site that a switch makes the primary
  bool only_checks = false;
  // A promotion needs it. A rejoin needs it if some of the surplus cannot be saved.
  bool accepts_loss = false;
  bool gives_up_missing = false;  // proceed without unreachable standby members

  static void fields(auto& f, auto& t) {
    f.must("action", t.action);
    f.may("to", t.to);
    f.may("onlyCheck", t.only_checks);
    f.may("acceptLoss", t.accepts_loss);
    f.may("giveUpMissing", t.gives_up_missing);
  }
};

// 290027: up to 1 MiB of one of SiteMember::surplus_files, and an empty body at its end. The file
// is a sequence of CommitLog records without padding. Its first record is at the fork.
struct ReadSurplusHeader {
  std::string_view file;
  std::int64_t offset = 0;

  static void fields(auto& f, auto& t) {
    f.must("file", t.file);
    f.must("offset", t.offset);
  }
};

}  // namespace gantry::protocol
