// SPDX-License-Identifier: Apache-2.0
// The part of Log that followers use, and that the driver uses to send the log to other members.
#include <fmt/core.h>

#include <cassert>
#include <cstring>

#include "base/bytes.h"
#include "logging/log.h"
#include "replog/log.h"

namespace gantry::replog {
namespace {
constexpr Logger kLog("replog");
}

Result<void> Log::ensure_capacity(LogPosition end) {
  // Keep one file in reserve, as a leader does for messages.
  const LogPosition needed = files_->file_start(end) + 2 * files_->file_bytes();
  while (files_->end() < needed) {
    if (const auto made = files_->extend(); !made) {
      // The leader's records must not be rejected, so they may use the reserve.
      if (files_->end() >= end) return {};
      return made;
    }
  }
  return {};
}

void Log::accept(LogPosition from, LogPosition to, const LogRange& range) {
  assert(!leading_ && from == end_ && to >= from);
  for (const LogRange::Run& run : range.runs) {
    const LogPosition run_end = run.position + static_cast<std::int64_t>(run.bytes.size());
    if (run_end <= from || run.bytes.empty()) continue;
    const std::int64_t skip = std::max<std::int64_t>(from - run.position, 0);
    const std::string_view bytes = run.bytes.substr(static_cast<std::size_t>(skip));
    char* place = cache_.reserve(run.position + skip, bytes.size());
    std::memcpy(place, bytes.data(), bytes.size());
    cache_.publish(bytes.size());
    stats_.bytes += bytes.size();
    for (PlainMessage message : run.plain) {
      if (message.stamp.position < from) continue;
      message.record = place + (message.stamp.position - run.position - skip);
      known_.add(message);
    }
  }
  for (const Epoch& epoch : range.epochs) {
    if (epoch.start >= from) epochs_.add(epoch);
  }
  if (!range.memberships.empty()) flush_to_ = to;
  if (range.flush_mode) flush_mode_ = *range.flush_mode;
  end_ = to;
  store_clock_.heard(range.last_store_time_ms);
  loop_.schedule(*this);
}

Result<void> Log::truncate(LogPosition position) {
  assert(position >= committed_ && position <= end_);
  kLog.info("truncating the log from={} to={}", end_.v, position.v);
  ++truncations_;
  mark_.set(std::min(written_, position));
  GANTRY_TRY(checkpoint_->truncate(position));
  GANTRY_TRY(files_->truncate(position));
  close_deleted();
  cache_.truncate(position);
  known_.truncate(position);
  zero_ahead_.truncate(position);
  if (reader_) reader_->forget_from(position);
  epochs_.truncate(position);
  end_ = position;
  written_ = std::min(written_, position);
  durable_ = std::min(durable_, position);
  sync_asked_ = std::min(sync_asked_, position);
  flush_to_ = std::min(flush_to_, position);
  // Undo any clock step that was recorded in the truncated range.
  store_clock_.heard(store_time_at_end());
  return {};
}

Result<void> Log::restart_at(LogPosition begin, EpochTable epochs) {
  ++truncations_;
  mark_.set(LogPosition(0));
  GANTRY_TRY(checkpoint_->truncate(begin));
  GANTRY_TRY(files_->restart_at(begin));
  close_deleted();
  cache_.truncate(LogPosition(0));
  known_.truncate(LogPosition(0));
  zero_ahead_.truncate(LogPosition(0));
  open_readers();
  epochs_ = std::move(epochs);
  end_ = written_ = durable_ = sync_asked_ = committed_ = applied_ = begin;
  return {};
}

Result<void> Log::rewind(LogPosition begin, LogPosition end) {
  write_pending();
  committed_ = applied_ = begin;
  GANTRY_TRY(trim(begin));
  GANTRY_TRY(truncate(end));
  cache_.truncate(LogPosition(0));
  known_.truncate(LogPosition(0));
  open_readers();
  return ensure_capacity(end);
}

void Log::sync_now() {
  write_pending();
  run_sync(begin_sync());
  durable_ = written_;
}

std::optional<LogPosition> Log::unit_end(LogPosition position) const {
  std::string_view bytes = cache_.at(position);
  if (bytes.size() < protocol::kBlankHeaderBytes) return std::nullopt;
  if (load_be<std::uint32_t>(bytes.data() + 4) == protocol::kBlankMagic) {
    position = files_->file_start(position) + files_->file_bytes();
    bytes = cache_.at(position);
    if (bytes.size() < protocol::kBlankHeaderBytes) return std::nullopt;
  }
  // A peer can name a position at which no record starts.
  const auto size = load_be<std::uint32_t>(bytes.data());
  return size < protocol::kRecordBytesMin ? std::nullopt : std::optional(position + size);
}

std::optional<LogPosition> Log::bound_in_memory(LogPosition from, std::int64_t bytes_max) const {
  if (end_ - from <= bytes_max && unit_end(from)) return end_;
  LogPosition best = from;
  while (best < end_) {
    const auto next = unit_end(best);
    if (!next) break;
    if (*next - from > bytes_max && best > from) break;
    best = *next;
  }
  if (best == from) return std::nullopt;
  return best;
}

void Log::collect(LogPosition from, LogPosition to, std::vector<io::Slice>& out) const {
  while (from < to) {
    const std::string_view piece = cache_.at(from);
    if (piece.empty()) {
      // A blank has only its header in the cache, so continue with the next file.
      from = files_->file_start(from) + files_->file_bytes();
      continue;
    }
    const auto n = std::min<std::int64_t>(static_cast<std::int64_t>(piece.size()), to - from);
    out.push_back({piece.data(), static_cast<std::size_t>(n)});
    from += n;
  }
}

}  // namespace gantry::replog
