// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/gone_leases.h"

#include <utility>
#include <vector>

#include "base/rare_branch.h"
#include "broker/messaging/queue/queue_bounds.h"

namespace gantry::broker {

void release_gone_leases(MessagingContext& context, PopService& pops) {
  state::RowCursor first;
  WorkBudget all = WorkBudget::unlimited();
  release_gone_leases(context, pops, first, all);
}

bool release_gone_leases(MessagingContext& context, PopService& pops, state::RowCursor& next,
                         WorkBudget& budget) {
  constexpr std::size_t kAcksPerStep = 1000;
  if (!context.storage.leading()) return true;
  const state::StateMachine& state = context.storage.state();
  std::vector<PopService::Acks> gone, taken_over;
  const bool is_complete = state.pops().tree().walk(
      next, budget, [&](const std::string& group, const std::string& topic, const auto& windows) {
        for (const auto& [id, window] : windows) {
          if (window.begin() != state.offsets().committed(group, topic, id)) {
            const auto& [offset, lease] = window.leases().back();
            taken_over.push_back({{group, topic, id}, {{offset, lease.popped_ms}}});
            continue;
          }
          const QueueOffset min = queue_bounds(context, topic, id).value_or(QueueBounds()).min;
          std::size_t count = 0;
          for (const auto& [offset, lease] : window.leases()) {
            if (offset >= min) break;
            if (count++ % kAcksPerStep == 0) gone.push_back({{group, topic, id}, {}});
            gone.back().deliveries.push_back({offset, lease.popped_ms});
          }
        }
      });
  // Failures are ignored, because the next call finds the same leases.
  const auto ignore = [](const Verdict&) {};
  for (PopService::Acks& acks : gone) {
    note_rare<"a lease ends with its message">();
    pops.ack({std::move(acks)}, ignore, PopService::By::kBroker);
  }
  // Any step discards such a window. Unlike an ack, this one loses nothing if the offset returns.
  for (const PopService::Acks& one : taken_over)
    pops.renew(one.of, one.deliveries.front(), 0, ignore);
  return is_complete;
}

}  // namespace gantry::broker
