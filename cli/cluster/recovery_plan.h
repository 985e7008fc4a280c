// SPDX-License-Identifier: Apache-2.0
// Plans the recovery of a broker set without a quorum: compares the reports of the reachable
// members and chooses the most up-to-date one. That member checks everything again
// (raft::Core::may_recover()); the plan only informs the user and selects the member. Pure values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/broker_set.h"
#include "cli/common/failure.h"

namespace gantry::cli {

// The state that one member reports about itself.
struct MemberReport {
  std::string uuid;
  std::string http_address;
  std::string leader;  // uuid; empty if the member knows no leader
  std::int64_t term = 0;
  std::int64_t last_term = 0;  // the term of the last byte of its log
  std::int64_t end = 0, committed = 0;
  bool recovering = false;  // it may have lost data that it acknowledged
  bool given_up = false;    // excluded by an earlier recovery
  std::vector<std::string> recoveries;
  struct Epoch {
    std::int64_t term = 0, start = 0;
  };
  std::vector<Epoch> epochs;
  SetState view;  // its view of the set
  std::vector<std::string> groups_to_reset{};

  // Returns the term of the byte before `position`, or 0 if it is unknown.
  std::int64_t term_before(std::int64_t position) const;
};

Result<MemberReport> parse_report(std::string_view raft_json, SetState view,
                                  std::string http_address);

struct RecoveryPlan {
  struct Voter {
    SetMember member;
    std::optional<MemberReport> report;  // nullopt if the member does not respond
  };
  std::string broker_name;
  std::vector<Voter> voters;  // as the chosen member knows them, ordered by number
  std::string chosen;         // uuid
  std::vector<std::string> learners;

  const MemberReport& of_chosen() const;
  std::vector<std::string> survivors() const;  // excludes the chosen member
  std::vector<std::string> given_up() const;
};

// Fails with kNotFound or kFailed if recovery is not the right remedy. The message says why.
std::expected<RecoveryPlan, Failure> plan_recovery(const std::vector<MemberReport>& reports);

}  // namespace gantry::cli
