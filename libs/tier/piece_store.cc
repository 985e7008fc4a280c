// SPDX-License-Identifier: Apache-2.0
#include "tier/piece_store.h"

namespace gantry::tier {
namespace {

constexpr std::int64_t kInUseUs = 2'000'000, kAheadUs = 10'000'000;

}  // namespace

void PieceStore::move_to(State state, std::list<Entry>::iterator entry) {
  List& from = lists_[std::exchange(entry->state, state)];
  List& to = lists_[state];
  to.entries.splice(to.entries.end(), from.entries, entry);
  from.bytes -= entry->bytes;
  to.bytes += entry->bytes;
  entry->since_us = clock_.steady_us();
}

void PieceStore::evict_oldest(List& list) {
  list.bytes -= list.entries.front().bytes;
  entries_.erase(list.entries.front().key);
  list.entries.pop_front();
}

std::shared_ptr<const Content> PieceStore::use(const Piece& piece) {
  const auto found = entries_.find(key_of(piece));
  if (found == entries_.end() ||
      found->second->content->index() != std::to_underlying(piece.kind)) {
    return nullptr;
  }
  move_to(found->second->state == kPage ? kPage : kInUse, found->second);
  return found->second->content;
}

void PieceStore::insert(const Piece& piece, Content content, bool is_ahead) {
  const std::size_t bytes = memory_of(content);
  const State state = piece.kind != Piece::Kind::kRecords ? kPage : is_ahead ? kAhead : kInUse;
  List& list = lists_[state];
  if (state == kPage) {
    while (list.bytes > 0 && list.bytes + bytes > bytes_max_ / 4) evict_oldest(list);
  } else {
    for (const State victim : {kReleased, kIdle, kAhead, kInUse}) {
      while (lists_[victim].bytes > 0 &&
             lists_[kReleased].bytes + lists_[kIdle].bytes + needed_bytes() + bytes >
                 block_bytes_max()) {
        evict_oldest(lists_[victim]);
      }
    }
  }
  list.bytes += bytes;
  list.entries.push_back({key_of(piece), std::make_shared<const Content>(std::move(content)), bytes,
                          state, clock_.steady_us()});
  entries_.emplace(key_of(piece), std::prev(list.entries.end()));
}

void PieceStore::release(const Piece& piece) {
  const auto found = entries_.find(key_of(piece));
  if (found != entries_.end()) move_to(kReleased, found->second);
}

void PieceStore::age() {
  const std::int64_t now_us = clock_.steady_us();
  for (const auto& [state, kept_us] : {std::pair(kAhead, kAheadUs), std::pair(kInUse, kInUseUs)}) {
    std::list<Entry>& entries = lists_[state].entries;
    while (!entries.empty() && now_us - entries.front().since_us > kept_us)
      move_to(kIdle, entries.begin());
  }
}

}  // namespace gantry::tier
