// SPDX-License-Identifier: Apache-2.0
#include "state/tier_table.h"

#include <algorithm>
#include <utility>

namespace gantry::state {

std::span<const Segment> TierTable::segments_from(LogPosition position) const {
  return {std::ranges::upper_bound(segments_, position, {}, &Segment::to), segments_.end()};
}

const Segment* TierTable::segment_at(LogPosition position) const {
  const std::span<const Segment> rest = segments_from(position);
  return rest.empty() || rest.front().from > position ? nullptr : &rest.front();
}

void TierTable::apply(const TierChange& change, LogPosition record_end) {
  const std::set<std::string> names(change.names.begin(), change.names.end());
  switch (change.kind) {
    case TierChange::Kind::kEnable:
      if (is_enabled_ || names.size() != 1) return;
      if (id_.empty()) id_ = *names.begin();
      is_enabled_ = true;
      offloaded_end_ = change.position;
      return;
    case TierChange::Kind::kDisable:
      if (segments_.empty()) is_enabled_ = false;
      return;
    case TierChange::Kind::kOpen:
      if (is_enabled_) open_uploads_.insert(names.begin(), names.end());
      return;
    case TierChange::Kind::kAdd:
      return add(change);
    case TierChange::Kind::kReplace:
      return replace(change, record_end);
    case TierChange::Kind::kAbandon:
      for (const std::string& upload : std::exchange(open_uploads_, {})) {
        garbage_.push_back({upload, record_end, change.passed_ms});
      }
      return;
    case TierChange::Kind::kForget:
      std::erase_if(garbage_, [&](const TierGarbage& g) { return names.contains(g.upload); });
      return;
    case TierChange::Kind::kConfigure:
      if (is_enabled_) settings_ = change.settings;
      return;
    case TierChange::Kind::kMarkDirty:
      for (Segment& segment : segments_) {
        if (!segment.dirty_since_ms && names.contains(segment.upload)) {
          segment.dirty_since_ms = change.passed_ms;
        }
      }
      return;
  }
}

void TierTable::add(const TierChange& change) {
  if (!is_enabled_ || !change.segment || change.position != offloaded_end_) return;
  const Segment& segment = *change.segment;
  if (segment.from < offloaded_end_ || open_uploads_.erase(segment.upload) == 0) return;
  offloaded_end_ = segment.to;
  if (segment.parts > 0) segments_.push_back(segment);
}

void TierTable::replace(const TierChange& change, LogPosition record_end) {
  if (change.names.size() != 1) return;
  const auto& next = change.segment;
  const auto old = next ? std::ranges::lower_bound(segments_, next->from, {}, &Segment::from)
                        : std::ranges::find(segments_, change.names.front(), &Segment::upload);
  if (old == segments_.end() || old->upload != change.names.front()) return;
  if (next &&
      (next->from != old->from || next->to != old->to || open_uploads_.erase(next->upload) == 0)) {
    return;
  }
  garbage_.push_back({old->upload, record_end, change.passed_ms});
  if (next && next->parts > 0) {
    *old = *next;
  } else {
    segments_.erase(old);
  }
}

// No segment spans two log files, so the dropped segments' messages are still on the local disk.
void TierTable::restart_at(LogPosition end) {
  offloaded_end_ = std::min(offloaded_end_, end);
  while (!segments_.empty() && segments_.back().to > end) {
    offloaded_end_ = std::min(offloaded_end_, segments_.back().from);
    open_uploads_.insert(segments_.back().upload);  // the next leader abandons it
    segments_.pop_back();
  }
}

}  // namespace gantry::state
