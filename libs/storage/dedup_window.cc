// SPDX-License-Identifier: Apache-2.0
#include "storage/dedup_window.h"

#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <memory>

namespace gantry::storage {
namespace {

constexpr std::uint64_t kDedupTimeMask = (std::uint64_t{1} << DedupEntry::kTimeBits) - 1;
constexpr std::size_t kDedupSlotsMin = 1024;
constexpr int kDedupStepsMax = 64;  // bounds the cost of deliberate digest collisions
constexpr std::size_t kDedupNodesPerSlotMax = 2;

std::uint32_t filter_bits(std::uint64_t code) {
  const std::uint64_t digest = code >> DedupEntry::kTimeBits;
  return 1U << digest % 32 | 1U << (digest >> 5U) % 32 | 1U << (digest >> 10U) % 32;
}

// Random reads of a large table otherwise miss the TLB. The kernel may ignore the advice.
void prefer_huge_pages(void* memory, std::size_t bytes) {
  constexpr std::size_t kHugePageBytes = 2 << 20;
  if (std::align(kHugePageBytes, kHugePageBytes, memory, bytes) != nullptr) {
    ::madvise(memory, bytes - bytes % kHugePageBytes, MADV_HUGEPAGE);
  }
}

}  // namespace

DedupEntry DedupEntry::of(std::uint64_t digest, LogPosition position, std::int64_t store_ms) {
  const auto seconds = static_cast<std::uint64_t>(store_ms / 1000 + 1);
  return {position, (digest & ~kDedupTimeMask) | (seconds & kDedupTimeMask)};
}

std::int64_t DedupEntry::store_ms(std::int64_t near_ms) const {
  constexpr unsigned kOtherBits = 64 - kTimeBits;
  const std::int64_t near_s = near_ms / 1000;
  const std::uint64_t ahead = (code - static_cast<std::uint64_t>(near_s)) << kOtherBits;
  return 1000 * (near_s + (static_cast<std::int64_t>(ahead) >> kOtherBits));
}

std::size_t DedupWindow::slot_of(std::uint64_t code) const {
  const std::uint64_t mixed = ((code >> DedupEntry::kTimeBits) ^ seed_) * 0x9E3779B97F4A7C15U;
  return mixed >> (64 - std::countr_zero(slots_.size()));
}

void DedupWindow::link(Node& node, std::uint32_t number) {
  Slot& slot = slots_[slot_of(node.entry.code)];
  node.back = number - slot.newest;
  const bool chain_has_expired = node.back >= nodes_.size();
  slot = {number, (chain_has_expired ? 0 : slot.filter) | filter_bits(node.entry.code)};
}

void DedupWindow::grow() {
  auto number = static_cast<std::uint32_t>(next_number_ - nodes_.size());
  const std::size_t count = std::max(kDedupSlotsMin, 2 * slots_.size());
  slots_ = std::vector<Slot>();
  slots_.reserve(count);
  prefer_huge_pages(slots_.data(), count * sizeof(Slot));
  slots_.assign(count, {number - 1, 0});
  for (Node& node : nodes_) link(node, number++);
}

void DedupWindow::add(const DedupEntry& entry) {
  if (!nodes_.empty() && entry.position <= nodes_.back().entry.position) return;
  if (nodes_.size() >= capacity_) drop_oldest();
  if (nodes_.size() >= kDedupNodesPerSlotMax * slots_.size()) grow();
  link(nodes_.emplace_back(entry), next_number_++);
}

void DedupWindow::prefetch(std::uint64_t digest) const {
  if (!slots_.empty()) __builtin_prefetch(&slots_[slot_of(digest)]);
}

void DedupWindow::find(std::uint64_t digest, std::vector<LogPosition>& out) const {
  out.clear();
  if (nodes_.empty()) return;
  const Slot& slot = slots_[slot_of(digest)];
  if ((filter_bits(digest) & ~slot.filter) != 0) return;
  // Counted from the end: the newest node has the distance 1.
  std::size_t distance = next_number_ - slot.newest;
  for (int step = 0; step < kDedupStepsMax && distance > 0 && distance <= nodes_.size(); ++step) {
    const Node& node = nodes_[nodes_.size() - distance];
    if (((node.entry.code ^ digest) & ~kDedupTimeMask) == 0) out.push_back(node.entry.position);
    if (node.back == 0 || out.size() == kCandidatesMax) return;
    distance += node.back;
  }
}

void DedupWindow::drop_from(LogPosition position) {
  for (; !nodes_.empty() && nodes_.back().entry.position >= position; nodes_.pop_back()) {
    --next_number_;
    slots_[slot_of(nodes_.back().entry.code)].newest = next_number_ - nodes_.back().back;
  }
}

void DedupWindow::clear() {
  nodes_.clear();
  slots_ = std::vector<Slot>();
}

}  // namespace gantry::storage
