// SPDX-License-Identifier: Apache-2.0
#include "replog/catch_up_reader.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/bytes.h"
#include "logging/log.h"
#include "protocol/record.h"
#include "replog/recovery_scan.h"

namespace gantry::replog {
namespace {

constexpr Logger kLog("catch_up");
constexpr std::size_t kRangesMax = 8;

}  // namespace

// Holds all of the worker's inputs and results, so that it never touches the reader or the log.
struct CatchUpReader::Load {
  struct Piece {
    LogPosition start;  // the file's first position
    std::shared_ptr<io::File> file;
  };
  std::vector<Piece> pieces;
  raft::EpochTable epochs;
  LogPosition from, limit;
  std::int64_t file_bytes = 0, range_bytes = 0;
  std::uint64_t truncations = 0;
  std::function<void()> done;
  Range range;
  std::string error;
  LogPosition error_at;

  void read();

 private:
  // Reads the whole record at `position`.
  Result<std::string> record_at(LogPosition position);
  const Piece* piece(LogPosition position) const {
    for (const Piece& p : pieces) {
      if (position >= p.start && position < p.start + file_bytes) return &p;
    }
    return nullptr;
  }
};

Result<std::string> CatchUpReader::Load::record_at(LogPosition position) {
  const Piece* p = piece(position);
  if (p == nullptr) return make_error(ErrorCode::kNotFound, "no file");
  std::string head(protocol::kBlankHeaderBytes, '\0');
  auto n = p->file->read_at(position - p->start, head);
  if (!n) return std::unexpected(n.error());
  const auto size = static_cast<std::int64_t>(load_be<std::uint32_t>(head.data()));
  if (load_be<std::uint32_t>(head.data() + 4) == protocol::kBlankMagic &&
      position + size == p->start + file_bytes) {
    return head;
  }
  if (size < static_cast<std::int64_t>(protocol::kRecordBytesMin) ||
      position + size > std::min(limit, p->start + file_bytes)) {
    return make_error(ErrorCode::kCorrupt, fmt::format("record size {} is impossible", size));
  }
  if (size > range_bytes) {
    head.resize(kConfirmingBytes);
    GANTRY_TRY(p->file->read_at(position - p->start, head));
    if (!confirms_size(head, size)) return make_error(ErrorCode::kCorrupt, "the lengths differ");
  }
  std::string bytes(static_cast<std::size_t>(size), '\0');
  n = p->file->read_at(position - p->start, bytes);
  if (!n) return std::unexpected(n.error());
  GANTRY_TRY(verify_record(bytes, position, epochs));
  return bytes;
}

void CatchUpReader::Load::read() {
  range.from = range.to = from;
  LogPosition position = from;
  std::size_t whole = 0;  // bytes up to range.to
  while (position < limit) {
    auto bytes = record_at(position);
    if (!bytes) {
      if (range.to == from) error = fmt::format("at {}: {}", position.v, bytes.error().message);
      error_at = position;
      break;
    }
    const bool blank = bytes->size() == protocol::kBlankHeaderBytes;
    const auto left = file_bytes - position.v % file_bytes;
    position += blank ? left : static_cast<std::int64_t>(bytes->size());
    range.bytes += *bytes;
    if (blank) continue;  // a blank is sent together with the next record
    range.to = position;
    whole = range.bytes.size();
    if (static_cast<std::int64_t>(whole) >= range_bytes) break;
  }
  range.bytes.resize(whole);
}

CatchUpReader::CatchUpReader(runtime::Loop& loop, const LogFiles& files, Clock& clock,
                             Options options)
    : loop_(loop),
      files_(files),
      clock_(clock),
      options_(options),
      worker_(loop.make_worker("catch-up")) {}

CatchUpReader::~CatchUpReader() {
  lifetime_.end();
  delayed_.clear();
  worker_.reset();
}

std::optional<LogPosition> CatchUpReader::bound(LogPosition from) const {
  const auto it = std::ranges::find(ranges_, from, &Range::from);
  return it == ranges_.end() ? std::nullopt : std::optional(it->to);
}

bool CatchUpReader::collect(LogPosition from, LogPosition to, std::vector<io::Slice>& out) const {
  const auto it = std::ranges::find(ranges_, from, &Range::from);
  if (it == ranges_.end() || it->to != to) return false;
  out.push_back({it->bytes.data(), it->bytes.size()});
  return true;
}

void CatchUpReader::forget() {
  ++truncations_;
  ranges_.clear();
}

std::chrono::milliseconds CatchUpReader::delay_for(std::int64_t bytes) {
  const std::int64_t now = clock_.steady_us();
  budget_us_ = std::max(budget_us_, now) + bytes * 1000000 / options_.bytes_per_second;
  return std::chrono::milliseconds(std::max<std::int64_t>(budget_us_ - now - 20000, 0) / 1000);
}

void CatchUpReader::fetch(LogPosition from, LogPosition limit, const raft::EpochTable& epochs,
                          std::function<void()> done) {
  if (std::ranges::find(loading_, from) != loading_.end()) return;
  loading_.push_back(from);
  auto load = std::make_shared<Load>();
  load->from = from;
  load->limit = limit;
  load->epochs = epochs;
  load->file_bytes = files_.file_bytes();
  load->range_bytes = options_.range_bytes;
  load->truncations = truncations_;
  load->done = std::move(done);
  const LogPosition next_file = files_.file_start(from) + files_.file_bytes();
  for (const LogPosition position : {from, next_file}) {
    if (auto file = files_.file_at(position)) {
      load->pieces.push_back({files_.file_start(position), std::move(file)});
    }
  }
  const auto delay = delay_for(options_.range_bytes);
  if (delay.count() == 0) return run(std::move(load));
  std::erase(delayed_, nullptr);
  if (delayed_.size() > 64) delayed_.erase(delayed_.begin(), delayed_.begin() + 32);
  delayed_.push_back(loop_.after(delay, [this, load = std::move(load)] { run(load); }));
}

void CatchUpReader::run(std::shared_ptr<Load> load) {
  worker_->post([this, owner = lifetime_.watch(), load = std::move(load)] {
    load->read();
    loop_.post(owner.guard([this, load] {
      std::erase(loading_, load->from);
      if (!load->error.empty()) {
        static RateLimit limit(10000);
        kLog.error(limit, "cannot read the log that a lagging member needs: {}", load->error);
        if (on_unreadable) on_unreadable(load->error_at);
        return;
      }
      if (load->truncations == truncations_ && load->range.to > load->from) {
        ranges_.push_back(std::move(load->range));
        while (ranges_.size() > kRangesMax) ranges_.pop_front();
      }
      load->done();
    }));
  });
}

}  // namespace gantry::replog
