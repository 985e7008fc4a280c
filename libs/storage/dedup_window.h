// SPDX-License-Identifier: Apache-2.0
// The recent messages of topics with deduplication, in log order, with a hash table over them. It
// only finds candidates: the caller compares their records. Plain value.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/types.h"

namespace gantry::storage {

struct DedupEntry {
  static constexpr unsigned kTimeBits = 24;

  LogPosition position;
  std::uint64_t code = 0;  // the high bits of the digest, and the low bits of the store time in s

  static DedupEntry of(std::uint64_t digest, LogPosition position, std::int64_t store_ms);
  // Rounded up to a second. Correct only if the true time is within 97 days of `near_ms`.
  std::int64_t store_ms(std::int64_t near_ms) const;
};

class DedupWindow {
 public:
  static constexpr std::size_t kEntryBytes = 32;  // with its share of the table
  static constexpr std::size_t kCandidatesMax = 8;

  // `seed` keeps clients from choosing a slot of the table.
  DedupWindow(std::size_t capacity, std::uint64_t seed) : capacity_(capacity), seed_(seed) {}

  // Ignores an entry that does not come after all others. Evicts the oldest one if the window is
  // full.
  void add(const DedupEntry& entry);
  // Starts to load the slot that find() will read.
  void prefetch(std::uint64_t digest) const;
  // Fills `out` with the candidates' positions, newest first.
  void find(std::uint64_t digest, std::vector<LogPosition>& out) const;
  void drop_oldest() { nodes_.pop_front(); }
  void drop_from(LogPosition position);
  void clear();

  const DedupEntry* oldest() const { return nodes_.empty() ? nullptr : &nodes_.front().entry; }
  std::size_t size() const { return nodes_.size(); }
  std::size_t capacity() const { return capacity_; }

 private:
  struct Node {
    DedupEntry entry;
    std::uint32_t back = 0;  // the distance to the previous node of its slot
  };
  struct Slot {
    // The number of the slot's newest node; numbers wrap. It is not cleared when that node is
    // dropped, so it may refer to no node, or to one of another slot.
    std::uint32_t newest = 0;
    std::uint32_t filter = 0;  // a Bloom filter of the chain, which avoids most cache misses
  };
  std::size_t slot_of(std::uint64_t code) const;
  void link(Node& node, std::uint32_t number);
  void grow();

  const std::size_t capacity_;
  const std::uint64_t seed_;
  std::deque<Node> nodes_;
  std::vector<Slot> slots_;
  std::uint32_t next_number_ = 1;
};

}  // namespace gantry::storage
