// SPDX-License-Identifier: Apache-2.0
// Caches the newest part of the log. Records are encoded in it, written and applied from it, and
// read from it by consumers at the tail. Each record is contiguous in memory. Log shard only.
#pragma once

#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "base/shared_bytes.h"
#include "base/types.h"
#include "io/file_system.h"

namespace gantry::replog {

class TailCache {
 public:
  static constexpr std::size_t kChunkBytes = 1U << 20;

  explicit TailCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Reserves `size` contiguous bytes at `position`, which must be at or after the cache's end (a
  // file roll leaves a gap). The bytes belong to the log once publish() is called with that size.
  char* reserve(LogPosition position, std::size_t size);
  void publish(std::size_t size);

  bool empty() const { return chunks_.empty(); }
  LogPosition begin() const { return chunks_.empty() ? LogPosition(0) : chunks_.front().start; }
  std::size_t bytes() const { return bytes_; }

  // Returns the contiguous cached bytes from `position` on, or an empty view if there are none.
  // Valid until evict().
  std::string_view at(LogPosition position) const { return shared_at(position).bytes; }
  CachedBytes shared_at(LogPosition position) const;
  // Appends the slices that make up [from, to), all within one file, to `out`.
  void collect(LogPosition from, LogPosition to, std::vector<io::Slice>& out) const;

  // Drops everything at and beyond `position`.
  void truncate(LogPosition position);
  // Takes effect with the next evict().
  void set_bytes_max(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  // Drops the oldest chunks that lie wholly below `keep_from` while the cache is over its limit.
  void evict(LogPosition keep_from);

 private:
  struct Chunk {
    LogPosition start;
    std::size_t used = 0;
    std::size_t capacity = 0;
    std::shared_ptr<char[]> data;
  };
  const Chunk* find(LogPosition position) const;

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::deque<Chunk> chunks_;
  std::shared_ptr<char[]>
      spare_;  // one freed standard chunk, so that steady state does not allocate
};

}  // namespace gantry::replog
