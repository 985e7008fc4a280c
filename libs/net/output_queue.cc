// SPDX-License-Identifier: Apache-2.0
#include "net/output_queue.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <utility>

namespace gantry::net {
namespace {

constexpr std::size_t kBlocksPerWrite = 16;
// A drained buffer that is larger than this is freed at once.
constexpr std::size_t kKeepTextMax = 1U << 20;

}  // namespace

void OutputQueue::append(SharedBytes block) {
  if (block->empty()) return;
  blocks_pending_ += block->size();
  blocks_memory_ += block->capacity();
  blocks_.push_back({text_.size(), std::move(block)});
}

ByteStream::Moved OutputQueue::write_to(ByteStream& stream) {
  const std::string_view text = std::string_view(text_).substr(text_sent_);
  const auto moved = blocks_.empty() ? stream.write({&text, 1}) : write_with_blocks(stream);
  forget(moved.bytes);
  compact_text();
  return moved;
}

ByteStream::Moved OutputQueue::write_with_blocks(ByteStream& stream) const {
  std::array<std::string_view, 2 * kBlocksPerWrite + 1> pieces;
  std::array<const SharedBytes*, pieces.size()> owners{};
  std::size_t count = 0;
  std::size_t from = text_sent_;
  for (std::size_t i = 0;; ++i) {
    const std::size_t to = i < blocks_.size() ? blocks_[i].at : text_.size();
    if (to > from) pieces[count++] = std::string_view(text_).substr(from, to - from);
    from = to;
    if (i == std::min(blocks_.size(), kBlocksPerWrite)) break;
    owners[count] = &blocks_[i].bytes;
    pieces[count++] = std::string_view(*blocks_[i].bytes).substr(blocks_[i].sent);
  }
  return stream.write_shared({pieces.data(), count}, {owners.data(), count});
}

void OutputQueue::forget(std::size_t bytes) {
  assert(bytes <= pending());
  const auto take = [&bytes](std::size_t most) {
    const std::size_t taken = std::min(bytes, most);
    bytes -= taken;
    return taken;
  };
  auto block = blocks_.begin();
  for (; block != blocks_.end(); ++block) {
    text_sent_ += take(block->at - text_sent_);
    const std::size_t taken = take(block->bytes->size() - block->sent);
    block->sent += taken;
    blocks_pending_ -= taken;
    if (block->sent < block->bytes->size()) break;
    blocks_memory_ -= block->bytes->capacity();
  }
  blocks_.erase(blocks_.begin(), block);
  text_sent_ += bytes;
}

void OutputQueue::compact_text() {
  if (pending() == 0 && text_.capacity() > kKeepTextMax) return reset();
  // Compact only if that moves fewer bytes than were sent since the last compaction.
  const bool is_mostly_sent = text_sent_ > kKeepTextMax && text_sent_ > text_.size() / 2;
  if (text_sent_ < text_.size() && !is_mostly_sent) return;
  text_.erase(0, text_sent_);
  for (Block& block : blocks_) block.at -= text_sent_;
  text_sent_ = 0;
}

void OutputQueue::reset() {
  std::string().swap(text_);  // assigning an empty string would keep the memory
  *this = {};
}

std::size_t OutputQueue::memory() const {
  static const std::size_t kInside = std::string().capacity();
  return (text_.capacity() > kInside ? text_.capacity() : 0) + blocks_memory_;
}

}  // namespace gantry::net
