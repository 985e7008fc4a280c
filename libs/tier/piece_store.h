// SPDX-License-Identifier: Apache-2.0
// The decoded pieces that are in memory, and the order in which they are evicted. One thread.
#pragma once

#include <array>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "tier/segment_format.h"

namespace gantry::tier {

using PieceKey = std::pair<std::string, std::int64_t>;
inline PieceKey key_of(const Piece& piece) { return {piece.object, piece.extent.at}; }

class PieceStore {
 public:
  // A quarter of the memory is for index pages, so that blocks cannot evict their own index.
  PieceStore(const Clock& clock, std::size_t bytes_max) : clock_(clock), bytes_max_(bytes_max) {}

  bool contains(const PieceKey& key) const { return entries_.contains(key); }
  std::shared_ptr<const Content> use(const Piece& piece);  // null if it is not stored
  // The piece must not be stored yet.
  void insert(const Piece& piece, Content content, bool is_ahead);
  // Marks a block as fully read.
  void release(const Piece& piece);
  // Stops counting blocks as needed if their readers have been idle.
  void age();

  std::size_t block_bytes_max() const { return bytes_max_ - bytes_max_ / 4; }
  // The size of the blocks that are being read, or were read ahead.
  std::size_t needed_bytes() const { return lists_[kAhead].bytes + lists_[kInUse].bytes; }

 private:
  // Blocks are evicted in this order.
  enum State : std::uint8_t { kReleased, kIdle, kAhead, kInUse, kPage };
  struct Entry {
    PieceKey key;
    std::shared_ptr<const Content> content;
    std::size_t bytes = 0;
    State state = kPage;
    std::int64_t since_us = 0;
  };
  struct List {
    std::list<Entry> entries;  // the oldest first
    std::size_t bytes = 0;
  };
  void move_to(State state, std::list<Entry>::iterator entry);
  void evict_oldest(List& list);

  const Clock& clock_;
  const std::size_t bytes_max_;
  std::array<List, kPage + 1> lists_;
  std::map<PieceKey, std::list<Entry>::iterator> entries_;
};

}  // namespace gantry::tier
