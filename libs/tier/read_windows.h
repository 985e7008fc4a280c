// SPDX-License-Identifier: Apache-2.0
// Decides how far to read ahead for each consumer. A window doubles with each block that its reader
// finishes, so that reading one message downloads little. All readers share a budget. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <unordered_map>

namespace gantry::tier {

struct ReadWindow {
  std::size_t bytes = 0, blocks = 0;
};

class ReadWindows {
 public:
  explicit ReadWindows(std::size_t bytes) : bytes_(bytes) {}

  std::size_t share() const { return bytes_ / std::max<std::size_t>(readers_.size(), 1); }

  // `reader` is a hash of the group and of what it reads.
  ReadWindow note_read(std::uint64_t reader, bool has_finished_block) {
    if (readers_.size() == kReadersMax && !readers_.contains(reader)) return {};
    Reader& known = readers_[reader];
    known.is_recent = true;
    if (has_finished_block) known.blocks = std::clamp<std::size_t>(2 * known.blocks, 4, kBlocksMax);
    return {std::min(kBytesMax, share()), known.blocks};
  }

  // Forgets the readers that have read nothing for a period.
  void age(std::int64_t now_us) {
    if (now_us - aged_us_ < kPeriodUs) return;
    aged_us_ = now_us;
    std::erase_if(readers_, [](const auto& reader) { return !reader.second.is_recent; });
    for (auto& [key, reader] : readers_) reader.is_recent = false;
  }

 private:
  static constexpr std::size_t kBytesMax = 16 << 20, kBlocksMax = 512, kReadersMax = 16'384;
  static constexpr std::int64_t kPeriodUs = 5'000'000;
  struct Reader {
    std::size_t blocks = 0;
    bool is_recent = true;
  };

  const std::size_t bytes_;
  std::int64_t aged_us_ = 0;
  std::unordered_map<std::uint64_t, Reader> readers_;
};

}  // namespace gantry::tier
