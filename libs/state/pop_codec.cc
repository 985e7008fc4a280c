// SPDX-License-Identifier: Apache-2.0
// Converts POP steps to and from Protobuf.
#include <fmt/core.h>

#include <utility>

#include "state.pb.h"
#include "state/proto_codec.h"

namespace gantry::state {
namespace {

void add_all(auto& field, const auto& items, auto value_of) {
  if (items.empty()) return;
  field.Resize(static_cast<int>(items.size()), 0);
  std::ranges::transform(items, field.mutable_data(), value_of);
}

void fill(const PopTake& in, proto::PopTake& out) {
  if (in.from) out.set_from(in.from->v);
  out.set_to(in.to.v);
  add_all(*out.mutable_fresh(), in.fresh, [&](QueueOffset offset) { return in.to - offset; });
  for (const QueueOffset offset : in.again) out.add_again(offset.v);
  out.set_popped_ms(in.popped_ms);
  out.set_now_ms(in.now_ms);
  out.set_visible_ms(in.visible_ms);
  out.set_attempt(in.attempt);
}

void fill(const PopFinish& in, proto::PopFinish& out) {
  add_all(*out.mutable_offsets(), in.deliveries, [](const auto& one) { return one.offset.v; });
  add_all(*out.mutable_popped_ms(), in.deliveries, &PopFinish::Delivery::popped_ms);
}

void fill(const PopHide& in, proto::PopHide& out) {
  out.set_offset(in.delivery.offset.v);
  out.set_delivered_ms(in.delivery.popped_ms);
  out.set_popped_ms(in.popped_ms);
  out.set_visible_ms(in.visible_ms);
  out.set_suspend(in.suspend);
}

Result<PopTake> read(const proto::PopTake& in) {
  PopTake out;
  if (in.has_from()) out.from = QueueOffset(in.from());
  out.to = QueueOffset(in.to());
  out.fresh.reserve(static_cast<std::size_t>(in.fresh_size()));
  for (const std::int64_t distance : in.fresh()) {
    if (distance <= 0 || distance > in.to()) {
      return make_error(ErrorCode::kCorrupt, fmt::format("offset {} - {}", in.to(), distance));
    }
    out.fresh.push_back(out.to - distance);
  }
  for (const std::int64_t offset : in.again()) out.again.emplace_back(offset);
  out.popped_ms = in.popped_ms();
  out.now_ms = in.now_ms();
  out.visible_ms = in.visible_ms();
  out.attempt = in.attempt();
  return out;
}

Result<PopFinish> read(const proto::PopFinish& in) {
  if (in.offsets_size() != in.popped_ms_size()) {
    return make_error(ErrorCode::kCorrupt, fmt::format("{} offsets but {} deliveries",
                                                       in.offsets_size(), in.popped_ms_size()));
  }
  PopFinish out;
  out.deliveries.reserve(static_cast<std::size_t>(in.offsets_size()));
  for (int i = 0; i < in.offsets_size(); ++i) {
    out.deliveries.push_back({QueueOffset(in.offsets(i)), in.popped_ms(i)});
  }
  return out;
}

PopHide read(const proto::PopHide& in) {
  return {.delivery = {QueueOffset(in.offset()), in.delivered_ms()},
          .popped_ms = in.popped_ms(),
          .visible_ms = in.visible_ms(),
          .suspend = in.suspend()};
}

}  // namespace

void to_proto(const PopStep& in, proto::PopStep& out) {
  out.set_group(in.of.group);
  out.set_topic(in.of.topic);
  out.set_queue_id(in.of.queue_id);
  if (const auto* take = std::get_if<PopTake>(&in.what)) {
    fill(*take, *out.mutable_take());
  } else if (const auto* finish = std::get_if<PopFinish>(&in.what)) {
    fill(*finish, *out.mutable_finish());
  } else {
    fill(std::get<PopHide>(in.what), *out.mutable_hide());
  }
}

Result<PopStep> from_proto(const proto::PopStep& in) {
  PopStep out{.of = {in.group(), in.topic(), in.queue_id()}, .what = {}};
  switch (in.what_case()) {
    case proto::PopStep::kTake: {
      out.what = GANTRY_TRY(read(in.take()));
      return out;
    }
    case proto::PopStep::kFinish: {
      out.what = GANTRY_TRY(read(in.finish()));
      return out;
    }
    case proto::PopStep::kHide:
      out.what = read(in.hide());
      return out;
    case proto::PopStep::WHAT_NOT_SET:
      break;
  }
  return make_error(ErrorCode::kCorrupt, "a step of POP that this build does not know");
}

void to_proto(const PopHeld& in, proto::PopWindow& out) {
  out.set_group(in.of.group);
  out.set_topic(in.of.topic);
  out.set_queue_id(in.of.queue_id);
  out.set_next(in.next.v);
  out.set_attempt(in.attempt);
  for (const auto& [offset, lease] : in.leases) {
    out.add_offsets(offset.v);
    out.add_popped_ms(lease.popped_ms);
    out.add_visible_ms(lease.visible_ms);
    out.add_returns(lease.returns);
    out.add_suspended(lease.suspended);
  }
}

Result<PopHeld> from_proto(const proto::PopWindow& in) {
  const int size = in.offsets_size();
  const bool parallel = in.popped_ms_size() == size && in.visible_ms_size() == size &&
                        in.returns_size() == size && in.suspended_size() == size;
  PopHeld out{.of = {in.group(), in.topic(), in.queue_id()},
              .next = QueueOffset(in.next()),
              .attempt = in.attempt()};
  for (int i = 0; parallel && i < size; ++i) {
    out.leases.try_emplace(QueueOffset(in.offsets(i)), PopLease{in.popped_ms(i), in.visible_ms(i),
                                                                in.returns(i), in.suspended(i)});
  }
  if (out.leases.empty() || out.leases.size() != static_cast<std::size_t>(size) ||
      out.leases.rbegin()->first >= out.next) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("messages that {} has taken from queue {} of {}", in.group(),
                                  in.queue_id(), in.topic()));
  }
  return out;
}

}  // namespace gantry::state
