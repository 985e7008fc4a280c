// SPDX-License-Identifier: Apache-2.0
#include "replog/log_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "logging/log.h"

namespace gantry::replog {
namespace {
constexpr Logger kLog("log_reader");
constexpr std::chrono::milliseconds kPauseAfterError{100};
}  // namespace

LogReader::LogReader(runtime::Loop& loop, const LogFiles& files, std::size_t cache_bytes)
    : loop_(loop),
      files_(files),
      blocks_max_(std::max<std::size_t>(cache_bytes / kBlockBytes, 16)),
      cold_(loop.make_worker("cold-read")) {}

LogReader::~LogReader() {
  stopping_ = true;  // queued reads return at once
  lifetime_.end();
  cold_.reset();
}

LogReader::BlockPlace LogReader::place_of(LogPosition position) const {
  const std::int64_t file_bytes = files_.file_bytes();
  const std::int64_t per_file = (file_bytes + kBlockBytes - 1) / kBlockBytes;
  const LogPosition file_start = files_.file_start(position);
  const std::int64_t index = (position - file_start) / kBlockBytes;
  BlockPlace place;
  place.number = file_start.v / file_bytes * per_file + index;
  place.start = file_start + index * kBlockBytes;
  place.end = std::min(place.start + kBlockBytes, file_start + file_bytes);
  return place;
}

LogReader::Block* LogReader::cached(std::int64_t number) {
  const auto it = blocks_.find(number);
  if (it == blocks_.end()) return nullptr;
  if (it->second != lru_.begin()) lru_.splice(lru_.begin(), lru_, it->second);
  return &*it->second;
}

LogReader::Block LogReader::new_block(const BlockPlace& place) {
  Block block;
  block.number = place.number;
  block.start = place.start;
  // A pull on another thread can still be copying from an evicted block.
  std::erase_if(spare_, [](const auto& data) { return data.use_count() > 1; });
  if (!spare_.empty()) {
    block.data = std::move(spare_.back());
    spare_.pop_back();
  } else {
    block.data = std::make_unique_for_overwrite<char[]>(kBlockBytes);
  }
  return block;
}

LogReader::Block* LogReader::insert(Block block) {
  if (const auto it = blocks_.find(block.number); it != blocks_.end()) {
    spare_.push_back(std::move(it->second->data));
    lru_.erase(it->second);
    blocks_.erase(it);
  }
  while (lru_.size() >= blocks_max_) {
    spare_.push_back(std::move(lru_.back().data));
    blocks_.erase(lru_.back().number);
    lru_.pop_back();
  }
  if (spare_.size() > 4) spare_.resize(4);
  lru_.push_front(std::move(block));
  blocks_[lru_.front().number] = lru_.begin();
  return &lru_.front();
}

Result<LogReader::Block*> LogReader::load(const BlockPlace& place, std::size_t needed,
                                          std::size_t valid, Status* status) {
  Block* block = cached(place.number);
  if (block != nullptr && block->valid >= needed) return block;
  Block fresh = new_block(place);
  const auto n = files_.try_read(place.start, {fresh.data.get(), valid});
  if (!n && n.error().code != ErrorCode::kIo) return std::unexpected(n.error());
  if (!n || !*n) {
    spare_.push_back(std::move(fresh.data));
    *status = Status::kWouldBlock;
    return nullptr;
  }
  fresh.valid = **n;
  return insert(std::move(fresh));
}

Result<std::string_view> LogReader::read(LogPosition position, std::size_t size,
                                         LogPosition written, Status* status) {
  *status = Status::kOk;
  // Most records lie in the same block as the one before.
  if (!lru_.empty() && position >= lru_.front().start) {
    const Block& last = lru_.front();
    const auto skip = static_cast<std::size_t>(position - last.start);
    if (skip + size <= last.valid) return std::string_view(last.data.get() + skip, size);
  }
  joined_.clear();
  while (size > 0) {
    const BlockPlace place = place_of(position);
    const auto valid = static_cast<std::size_t>(std::min(place.end, written) - place.start);
    const auto skip = static_cast<std::size_t>(position - place.start);
    // Require only the requested bytes: the newest block may grow faster than it can be fetched.
    auto block = GANTRY_TRY(load(place, std::min(valid, skip + size), valid, status));
    if (*status == Status::kWouldBlock) return std::string_view{};
    if (block->valid <= skip) {
      return make_error(ErrorCode::kCorrupt,
                        fmt::format("the log ends before position {}", position.v));
    }
    const std::string_view piece(block->data.get() + skip, std::min(size, block->valid - skip));
    if (joined_.empty() && piece.size() == size) return piece;
    joined_.append(piece);
    size -= piece.size();
    position += static_cast<std::int64_t>(piece.size());
  }
  return std::string_view(joined_);
}

CachedBytes LogReader::read_shared(LogPosition position, std::size_t size, LogPosition written) {
  const auto in_block = static_cast<std::size_t>(
      kBlockBytes - (position - files_.file_start(position)) % kBlockBytes);
  Status status{};
  const auto bytes = read(position, std::min(size, in_block), written, &status);
  if (!bytes || status != Status::kOk || bytes->data() == joined_.data()) return {};
  return {*bytes, &lru_.front().data};
}

bool LogReader::has(LogPosition position, std::size_t size) const {
  const LogPosition end = position + static_cast<std::int64_t>(size);
  while (position < end) {
    const BlockPlace place = place_of(position);
    const auto found = blocks_.find(place.number);
    position = std::min(place.end, end);
    if (found == blocks_.end() || std::cmp_less(found->second->valid, position - place.start)) {
      return false;
    }
  }
  return true;
}

void LogReader::run_cold(std::move_only_function<void()> work, Retry then) {
  cold_->post(
      [this, owner = lifetime_.watch(), work = std::move(work), then = std::move(then)]() mutable {
        if (stopping_) return;
        work();
        if (then) loop_.post(owner.guard(std::move(then)));
      });
}

void LogReader::fetch(LogPosition position, std::size_t size, LogPosition written, Retry retry) {
  fetches_.push_back({position, size, written, truncations_, std::move(retry)});
  start_fetches();
}

// Limits the blocks in flight to about the cache's capacity, however many requests wait.
void LogReader::start_fetches() {
  while (!fetches_.empty() && blocks_on_their_way_ <= blocks_max_) {
    Fetch next = std::move(fetches_.front());
    fetches_.pop_front();
    start(std::move(next));
  }
}

void LogReader::start(Fetch fetch) {
  LogPosition position = fetch.position;
  std::vector<ColdRead> reads;
  const LogPosition stop =
      position + static_cast<std::int64_t>(std::max<std::size_t>(fetch.size, 1));
  while (position < stop && fetch.truncations == truncations_) {
    const BlockPlace place = place_of(position);
    position = place.end;
    auto file = files_.file_at(place.start);
    if (!file) continue;
    ColdRead read;
    read.file = std::move(file);
    read.offset = place.start - files_.file_start(place.start);
    read.block = new_block(place);
    read.block.valid = static_cast<std::size_t>(
        std::max<std::int64_t>(0, std::min(place.end, fetch.written) - place.start));
    reads.push_back(std::move(read));
  }
  if (reads.empty()) {
    return loop_.post(lifetime_.guard(std::move(fetch.retry)));
  }
  blocks_on_their_way_ += reads.size();
  cold_->post([this, owner = lifetime_.watch(), truncations = truncations_,
               reads = std::move(reads), retry = std::move(fetch.retry)]() mutable {
    if (stopping_) return;
    bool failed = false;
    for (ColdRead& read : reads) {
      const auto n = read.file->read_at(read.offset, {read.block.data.get(), read.block.valid});
      if (!n) {
        static RateLimit limit(10000);
        kLog.error(limit, "reading the log failed: {}", n.error().message);
        failed = true;
      }
      read.wanted = std::exchange(read.block.valid, n.value_or(0));
    }
    loop_.post(owner.guard(
        [this, truncations, failed, reads = std::move(reads), retry = std::move(retry)]() mutable {
          blocks_on_their_way_ -= reads.size();
          if (truncations == truncations_) take_fetched(std::move(reads));
          start_fetches();
          if (failed) return retry_later(std::move(retry));
          retry();
        }));
  });
}

// Callers fetch again at once, which would spin on a failing disk.
void LogReader::retry_later(Retry retry) {
  failed_.push_back(std::move(retry));
  if (failed_.size() > 1) return;
  retry_timer_ = loop_.after(kPauseAfterError, [this] {
    for (Retry& each : std::exchange(failed_, {})) each();
  });
}

void LogReader::take_fetched(std::vector<ColdRead> reads) {
  for (ColdRead& read : reads) {
    if (read.block.valid < read.wanted && on_unreadable) {
      on_unreadable(read.block.start, read.block.start + static_cast<std::int64_t>(read.wanted));
    }
    if (read.block.valid > 0) insert(std::move(read.block));
  }
}

void LogReader::forget_below(LogPosition position) {
  const std::int64_t first = place_of(position).number;
  for (auto it = lru_.begin(); it != lru_.end();) {
    if (it->number < first) {
      blocks_.erase(it->number);
      it = lru_.erase(it);
    } else {
      ++it;
    }
  }
}

void LogReader::forget(LogPosition from, LogPosition to) {
  std::erase_if(lru_, [&](const Block& block) {
    return block.start < to && from < block.start + kBlockBytes && blocks_.erase(block.number) > 0;
  });
}

void LogReader::forget_from(LogPosition position) {
  ++truncations_;
  const std::int64_t first = place_of(position).number;
  std::erase_if(lru_, [&](const Block& block) {
    return block.number >= first && blocks_.erase(block.number) > 0;
  });
}

}  // namespace gantry::replog
