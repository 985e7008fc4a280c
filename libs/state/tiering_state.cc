// SPDX-License-Identifier: Apache-2.0
// The parts of StateMachine that decide which old messages are retained, and where: topic starts
// and the catalog of tiered storage.
#include <fmt/format.h>

#include <algorithm>

#include "state.pb.h"
#include "state/proto_codec.h"
#include "state/state_machine.h"

namespace gantry::state {
namespace {

std::optional<TierSettings> settings_in(const auto& in) {
  return TierSettings::of({in.settings().data(), static_cast<std::size_t>(in.settings_size())});
}

}  // namespace

void to_proto(const TopicStart& in, proto::TopicStart& out) {
  out.set_position(in.position.v);
  for (const auto& [queue_id, offset] : in.offsets) {
    out.add_queue_ids(queue_id);
    out.add_offsets(offset.v);
  }
}

Result<TopicStart> from_proto(const proto::TopicStart& in) {
  if (in.queue_ids_size() != in.offsets_size()) {
    return make_error(ErrorCode::kCorrupt, "the lists of a topic's start are not parallel");
  }
  TopicStart start{LogPosition(in.position()), {}};
  for (int i = 0; i < in.offsets_size(); ++i) {
    start.offsets[in.queue_ids(i)] = QueueOffset(in.offsets(i));
  }
  return start;
}

void to_proto(const Segment& in, proto::Segment& out) {
  out.set_upload(in.upload);
  out.set_from(in.from.v);
  out.set_to(in.to.v);
  out.set_first_ms(in.first_ms);
  out.set_last_ms(in.last_ms);
  out.set_parts(in.parts);
  out.set_stored_bytes(in.stored_bytes);
  out.set_root_at(in.root_at);
  out.set_root_bytes(in.root_bytes);
  out.set_root_crc(in.root_crc);
  if (in.dirty_since_ms) out.set_dirty_since_ms(*in.dirty_since_ms);
}

Result<Segment> from_proto(const proto::Segment& in) {
  if (in.upload().empty() || in.from() < 0 || in.to() <= in.from()) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("a segment cannot cover [{}, {})", in.from(), in.to()));
  }
  Segment out{
      in.upload(), LogPosition(in.from()), LogPosition(in.to()), in.first_ms(),   in.last_ms(),
      in.parts(),  in.stored_bytes(),      in.root_at(),         in.root_bytes(), in.root_crc()};
  if (in.has_dirty_since_ms()) out.dirty_since_ms = in.dirty_since_ms();
  return out;
}

LogPosition StateMachine::retained_from() const {
  return tier_.segments().empty() ? trim_ : std::min(trim_, tier_.segments().front().from);
}

void StateMachine::expire_light_queues_of(std::string_view topic) {
  const std::uint32_t source = SourceTopics::hash(topic);
  if (!lites_.may_have_source(source)) return;
  LiteTable::SourceStarts starts;
  for (const protocol::TopicConfig* const each : topics_.all()) {
    const std::uint32_t hash = SourceTopics::hash(each->topic_name);
    if (!lites_.may_have_source(hash)) continue;
    LogPosition& start = starts.try_emplace(hash, INT64_MAX).first->second;
    start = std::min(start, topics_.retained_from(each->topic_name));
  }
  forget_progress(lites_.trim_light_queues(source, starts));
}

Result<void> StateMachine::apply_set_topic_starts(const proto::Command& command) {
  for (const proto::TopicStart& in : command.set_topic_starts().starts())
    GANTRY_TRY(from_proto(in));
  for (const proto::TopicStart& in : command.set_topic_starts().starts()) {
    const TopicStart start = *from_proto(in);
    if (topics_.find(in.topic()) == nullptr || topics_.begin(in.topic()) > start.position) continue;
    topics_.advance_start(in.topic(), start);
    forget_progress(lites_.trim(in.topic(), start.position));
    expire_light_queues_of(in.topic());
  }
  return {};
}

Result<void> StateMachine::apply_change_tier(LogPosition record_end,
                                             const proto::Command& command) {
  const proto::ChangeTier& in = command.change_tier();
  if (in.kind() < std::to_underlying(TierChange::Kind::kEnable) ||
      in.kind() > std::to_underlying(TierChange::Kind::kConfigure)) {
    return make_error(ErrorCode::kCorrupt, fmt::format("no tier change has kind {}", in.kind()));
  }
  TierChange change{.kind = static_cast<TierChange::Kind>(in.kind()),
                    .names = {in.names().begin(), in.names().end()},
                    .position = LogPosition(in.position()),
                    .passed_ms = in.passed_ms(),
                    .settings = settings_in(in)};
  if (in.has_segment()) change.segment = GANTRY_TRY(from_proto(in.segment()));
  // A trim may have been in flight when the leader decided.
  if (change.kind == TierChange::Kind::kEnable) change.position = std::max(change.position, trim_);
  tier_.apply(change, record_end);
  return {};
}

Result<void> StateMachine::load_segments(const proto::Snapshot& in) {
  for (const proto::Segment& entry : in.segments()) {
    auto segment = GANTRY_TRY(from_proto(entry));
    if (!tier_.segments_.empty() && segment.from < tier_.segments_.back().to) {
      return make_error(ErrorCode::kCorrupt, "state snapshot: segments are out of order");
    }
    tier_.segments_.push_back(std::move(segment));
  }
  for (const proto::TierGarbage& entry : in.tier_garbage()) {
    tier_.garbage_.push_back({entry.upload(), LogPosition(entry.freed_at()), entry.freed_ms()});
  }
  if (!in.has_tier()) return {};
  tier_.id_ = in.tier().id();
  tier_.is_enabled_ = in.tier().enabled();
  tier_.settings_ = settings_in(in.tier());
  tier_.offloaded_end_ = LogPosition(in.tier().offloaded_end());
  tier_.open_uploads_ = {in.tier().open_uploads().begin(), in.tier().open_uploads().end()};
  return {};
}

}  // namespace gantry::state
