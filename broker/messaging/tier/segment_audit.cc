// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/segment_audit.h"

#include "tier/segment_copy.h"

namespace gantry::broker {
namespace {

SegmentAudit::Found audit_segments(bucket::Bucket& bucket,
                                   const std::vector<state::Segment>& segments, LogPosition end) {
  for (const state::Segment& segment : segments) {
    const auto objects = bucket.list(segment.upload + '/');
    if (!objects) return {segment.from, objects.error().code == ErrorCode::kNotFound};
    if (tier::sizes_by_upload(*objects)[segment.upload] < segment.stored_bytes)
      return {segment.from, true};
  }
  return {end};
}

}  // namespace

void SegmentAudit::check(LogPosition end, std::move_only_function<void(const Found&)> done) {
  const state::StateMachine& state = context_.storage.state();
  std::vector<state::Segment> segments;
  for (const state::Segment& segment : state.tier().segments_from(
           std::max(context_.storage.log().begin(), state.trim_position()))) {
    if (segment.from >= end) break;
    segments.push_back(segment);
  }
  if (!worker_) worker_ = context_.loop.make_worker("tier-audit");
  worker_->post([this, end, segments = std::move(segments),
                 done = lifetime_.guard(std::move(done))]() mutable {
    context_.loop.post([found = audit_segments(bucket_, segments, end),
                        done = std::move(done)]() mutable { done(found); });
  });
}

}  // namespace gantry::broker
