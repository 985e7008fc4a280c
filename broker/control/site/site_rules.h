// SPDX-License-Identifier: Apache-2.0
// Pure rules for comparing the logs and settings of two members, which can be at different sites.
#pragma once

#include <span>

#include "lineage/lineage.h"
#include "protocol/site_link.h"
#include "raft/epoch_table.h"
#include "raft/membership.h"

namespace gantry::broker {

using protocol::SiteState;

// A member's last status. This member's own status has the same form.
struct SitePeer : protocol::SiteStatus {
  raft::Membership membership{};  // decoded
  bool is_local = false;          // it belongs to this site
  std::string address{};          // where it responds; empty if it has only called this member
  std::int64_t heard_us = 0;

  auto rank() const { return membership.era().rank(); }
  auto log_order() const { return std::tuple(rank(), last_term, member.end); }
};

// An empty text stands for no membership.
Result<raft::Membership> decode_membership(std::string_view text);
std::string encode_epochs(std::span<const raft::Epoch> epochs);
Result<std::vector<raft::Epoch>> decode_epochs(std::string_view text);

// Fails unless both members can be sites of one broker set. A restored set has another origin, so
// that it can neither fence nor feed its original's standby.
Result<void> check_same_set(const SitePeer& own, const SitePeer& other);
// Fails if clients could do more at `standby` than at `primary`.
Result<void> check_access_parity(const SitePeer& standby, const SitePeer& primary);

// Returns the position below which both logs are equal. If that is before the follower's end, the
// follower has records that the source will never have. Fails with kBusy if the source is behind.
// The source `is_current` if it is the primary, or is being copied from that right now.
Result<LogPosition> common_prefix(const lineage::Lineage& source, const lineage::Lineage& follower,
                                  bool is_current);

}  // namespace gantry::broker
