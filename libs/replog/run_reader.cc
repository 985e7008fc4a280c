// SPDX-License-Identifier: Apache-2.0
#include "replog/run_reader.h"

#include <algorithm>
#include <cassert>
#include <ranges>
#include <utility>

namespace gantry::replog {
namespace {
constexpr std::size_t kHandlesMax = 16;
constexpr std::size_t kFetchedBytesMax = 2U << 20, kFetchedRunsMax = 1024;
}  // namespace

const RunReader::Handle* RunReader::handle_for(LogPosition position) {
  const LogPosition start = files_.file_start(position);
  const auto known = std::ranges::find(handles_, start, &Handle::start);
  if (known != handles_.end()) return &*known;
  std::shared_ptr<io::File> file = files_.file_at(position);
  if (!file) return nullptr;
  // The log's own handle also works, but reads more than necessary.
  if (auto own = file->reopen()) {
    file = *std::move(own);
    file->disable_read_ahead();
  }
  if (handles_.size() == kHandlesMax) handles_.erase(handles_.begin());
  return &handles_.emplace_back(Handle{start, std::move(file)});
}

bool RunReader::load(Run record, LogPosition run_end) {
  const auto size = static_cast<std::size_t>(run_end - record.position);
  assert(record.size <= size && size <= kRunBytesMax);
  current_ = {};
  const Handle* const handle = handle_for(record.position);
  if (handle == nullptr) return false;
  if (!buffer_) buffer_ = std::make_unique_for_overwrite<char[]>(kRunBytesMax);
  const auto n = handle->file->try_read_at(record.position - handle->start, {buffer_.get(), size});
  if (n && n->value_or(0) >= record.size) {
    bytes_ = {buffer_.get(), **n};
    current_ = {record.position, bytes_.size()};
    return true;
  }
  const auto found =
      std::ranges::find_if(fetched_, [&](const Read& read) { return read.run.contains(record); });
  if (found == fetched_.end()) return false;
  bytes_ = found->bytes;
  current_ = found->run;
  return true;
}

std::vector<RunReader::Read> RunReader::reads_of(const std::vector<Run>& runs) const {
  std::vector<Read> reads;
  for (const Run& run : runs) {
    if (auto file = files_.file_at(run.position)) {
      reads.push_back({run, std::move(file), run.position - files_.file_start(run.position)});
    }
  }
  return reads;
}

void RunReader::start_loading(const std::vector<Read>& reads) {
  for (const Read& read : reads) {
    read.file->start_loading(read.offset, static_cast<std::int64_t>(read.run.size));
  }
}

void RunReader::fetch(const RunsToFetch& runs, LogPosition written, LogReader::Retry retry) {
  const auto needed = std::make_shared<std::vector<Read>>(reads_of(runs.needed));
  const auto read_needed = [needed] {
    start_loading(*needed);  // the reads then miss no page, so they trigger no read-ahead
    for (Read& read : *needed) {
      read.bytes.resize(read.run.size);
      read.bytes.resize(read.file->read_at(read.offset, read.bytes).value_or(0));
      read.file.reset();  // the last close of a deleted file can take long
    }
  };
  blocks_.run_cold(read_needed, [this, needed, written, retry = std::move(retry)]() mutable {
    if (!needed->empty() && needed->front().bytes.size() < needed->front().run.size) {
      // The block reader reports errors, and pauses after them.
      const Run& first = needed->front().run;
      return blocks_.fetch(first.position, first.size, written, std::move(retry));
    }
    for (Read& read : *needed | std::views::reverse) keep(std::move(read));
    retry();
  });
  if (runs.ahead.empty()) return;
  blocks_.run_cold([ahead = reads_of(runs.ahead)] { start_loading(ahead); });
}

void RunReader::keep(Read read) {
  current_ = {};
  read.run.size = read.bytes.size();
  fetched_bytes_ += read.bytes.capacity();
  fetched_.push_front(std::move(read));
  while (fetched_.size() > kFetchedRunsMax || fetched_bytes_ > kFetchedBytesMax) {
    fetched_bytes_ -= fetched_.back().bytes.capacity();
    fetched_.pop_back();
  }
}

}  // namespace gantry::replog
