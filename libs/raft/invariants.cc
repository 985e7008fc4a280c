// SPDX-License-Identifier: Apache-2.0
// The invariants that hold whenever the driver takes the core's output. No peer message may break
// them: such a message is rejected, or results in Output::fault.
#include <cassert>

#include "raft/core.h"

namespace gantry::raft {

void Core::check_invariants() {
  if (output_.fault) return;

  assert(begin_ <= end_);
  assert(written_ <= end_ && durable_ <= end_);
  assert(commit_ <= end_ && matched_ <= end_);

  // Committed bytes are never truncated. Only a snapshot replaces the whole log.
  assert(commit_ >= checked_.commit || output_.install);
  assert(!output_.truncate || *output_.truncate >= checked_.commit || output_.install);

  // A member votes once per term, and persists term and vote before it sends them.
  assert(hard_.term >= checked_.term);
  const bool is_same_term = hard_.term == checked_.term;
  assert(!is_same_term || checked_.voted_for.empty() || hard_.voted_for == checked_.voted_for);
  if (!is_same_term || hard_.voted_for != checked_.voted_for) {
    assert(output_.save && output_.save->term == hard_.term &&
           output_.save->voted_for == hard_.voted_for);
    checked_.voted_for = hard_.voted_for;
  }

  const bool leads = role_ == Role::kLeader;
  assert(leads == (leader_ == options_.self));
  assert(leads || (progress_.empty() && transfer_to_.empty() && !term_pending_));
  assert((!leads && role_ != Role::kCandidate) || hard_.voted_for == options_.self);
  if (leads) {
    assert(!installing_ && !hard_.given_up);
    assert(term_pending_ || epochs_.last_term() == hard_.term);
    // A leader only appends, and commits earlier terms only together with its own.
    const bool has_led = checked_.leads && is_same_term;
    assert(!has_led || end_ >= checked_.end);
    assert(!has_led || commit_ == checked_.commit || commit_ > term_start_ ||
           membership().handover);
  }

  checked_.term = hard_.term;
  checked_.commit = commit_;
  checked_.end = end_;
  checked_.leads = leads;
}

}  // namespace gantry::raft
