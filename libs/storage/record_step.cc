// SPDX-License-Identifier: Apache-2.0
#include "storage/record_step.h"

#include "base/bytes.h"

namespace gantry::storage {
namespace {

// A TransactionStep is bit 62 and the position.
constexpr std::int64_t kTransactionMark = std::int64_t{1} << 62;
// A TimerStep is bit 61 and the position. A TimerMove also sets bit 60.
constexpr std::int64_t kTimerMark = std::int64_t{1} << 61;
constexpr std::int64_t kMovedMark = std::int64_t{1} << 60;
// A LiteLink is bit 60 alone and the position.
constexpr std::int64_t kLinkMark = kMovedMark;
// A DelayStep has the level in the high bits, and the offset plus 1 in the low bits.
constexpr int kOffsetBits = 48;
constexpr std::int64_t kOffsetMask = (std::int64_t{1} << kOffsetBits) - 1;
constexpr std::size_t kFieldBeforeBody = 12;

}  // namespace

std::int64_t to_field(const RecordStep& step) {
  if (const auto* delay = std::get_if<DelayStep>(&step)) {
    return (static_cast<std::int64_t>(delay->level) << kOffsetBits) | (delay->scheduled.v + 1);
  }
  if (const auto* end = std::get_if<TransactionStep>(&step)) return kTransactionMark | end->half.v;
  if (const auto* timer = std::get_if<TimerStep>(&step)) return kTimerMark | timer->timer.v;
  if (const auto* move = std::get_if<TimerMove>(&step))
    return kTimerMark | kMovedMark | move->from.v;
  if (const auto* link = std::get_if<LiteLink>(&step)) return kLinkMark | link->previous.v;
  return 0;
}

RecordStep step_in(std::int64_t field) {
  if (field < 0) return {};
  if ((field & kTransactionMark) != 0) {
    return TransactionStep{LogPosition(field & ~kTransactionMark)};
  }
  if ((field & kTimerMark) != 0) {
    const LogPosition timer(field & ~(kTimerMark | kMovedMark));
    if ((field & kMovedMark) != 0) return TimerMove{timer};
    return TimerStep{timer};
  }
  if ((field & kLinkMark) != 0) return LiteLink{LogPosition(field & ~kLinkMark)};
  if (field <= kOffsetMask || (field & kOffsetMask) == 0) return {};
  return DelayStep{static_cast<std::int32_t>(field >> kOffsetBits),
                   QueueOffset((field & kOffsetMask) - 1)};
}

void hide_step(std::string& out, const protocol::RecordView& last) {
  std::int64_t shown = 0;
  if (last.transaction_type() != 0) {
    const RecordStep step = step_in(last.prepared_transaction_offset);
    const auto* end = std::get_if<TransactionStep>(&step);
    if (end == nullptr) return;
    shown = end->half.v;
  }
  const auto at = static_cast<std::size_t>(last.body.data() - last.bytes.data()) - kFieldBeforeBody;
  store_be<std::int64_t>(out.data() + out.size() - last.bytes.size() + at, shown);
}

}  // namespace gantry::storage
