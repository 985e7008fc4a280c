// SPDX-License-Identifier: Apache-2.0
#include "net/buffer_budget.h"

#include <algorithm>
#include <utility>

namespace gantry::net {
namespace {

constexpr Logger kLog("net");

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// A peer that is reading makes progress more often than this, even over a high-latency link.
constexpr milliseconds kStuck{500};
constexpr milliseconds kLookAgain{20};

}  // namespace

void BufferBudget::change(BufferHolder& holder, std::size_t bytes) {
  if (holder.held_ == 0) {
    holder.place_ = holders_.size();
    holders_.push_back(&holder);
  } else if (bytes == 0) {
    holders_[holder.place_] = holders_.back();
    holders_[holder.place_]->place_ = holder.place_;
    holders_.pop_back();
  }
  const bool grown = bytes > holder.held_;
  bytes_ += bytes - holder.held_;
  holder.held_ = bytes;
  if (grown) keep_within_budget();
}

void BufferBudget::set_bytes_max(std::size_t bytes_max) {
  bytes_max_ = bytes_max;
  keep_within_budget();
}

// Frees an eighth of the budget at a time, so that scans of all holders are rare.
void BufferBudget::keep_within_budget() {
  if (bytes_ > bytes_max_ && !freeing_) free_down_to(bytes_max_ - bytes_max_ / 8, milliseconds(0));
}

bool BufferBudget::ensure_capacity(std::size_t bytes) {
  if (bytes_ + bytes <= bytes_max_) return true;
  const auto now = steady_clock::now();
  if (now - looked_ < kLookAgain) return false;
  looked_ = now;
  free_down_to(bytes_max_ - std::min(bytes_max_, std::max(bytes, bytes_max_ / 8)), kStuck);
  return bytes_ + bytes <= bytes_max_;
}

void BufferBudget::free_down_to(std::size_t bytes, steady_clock::duration stuck_min) {
  freeing_ = true;
  const auto before = holders_;
  for (BufferHolder* const holder : before) holder->shrink();
  const auto now = steady_clock::now();
  std::vector<std::pair<double, BufferHolder*>> worst;
  if (bytes_ > bytes) {
    for (BufferHolder* const holder : holders_) {
      const auto [held, time] = holder->stuck(now);
      if (held == 0 || time < stuck_min) continue;
      // Count at least 1 ms, so that holders that have just made progress are ranked by size.
      const std::chrono::duration<double> counted =
          std::max<steady_clock::duration>(time, milliseconds(1));
      worst.emplace_back(static_cast<double>(held) * counted.count(), holder);
    }
    std::ranges::sort(worst, std::greater<>());
  }
  std::size_t count = 0;
  for (const auto& [weight, holder] : worst) {
    if (bytes_ <= bytes) break;
    holder->drop();
    ++count;
  }
  freeing_ = false;
  if (count == 0) return;
  dropped_ += count;
  kLog.warn(warn_rate_,
            "connections closed, their incomplete frames and unread responses needed too much "
            "memory connections={} buffer_bytes={} buffer_bytes_max={}",
            count, bytes_, bytes_max_);
}

}  // namespace gantry::net
