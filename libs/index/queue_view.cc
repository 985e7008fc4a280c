// SPDX-License-Identifier: Apache-2.0
#include "index/queue_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "replog/log_files.h"

namespace gantry::index {
namespace {

constexpr std::int64_t kEntrySize = QueueEntry::kBytes;

}  // namespace

QueueView::QueueView(io::FileSystem& files, Content content)
    : files_(&files), content_(std::move(content)) {}

Result<std::span<QueueEntry>> QueueView::read_before(QueueOffset end, std::span<QueueEntry> out) {
  const std::int64_t per_file = content_.file_bytes / kEntrySize;
  const QueueOffset last = end - 1;
  const bool in_memory = last >= content_.written;
  const QueueOffset begin =
      std::max(content_.min, in_memory ? content_.written : last - last.v % per_file);
  out = out.first(std::min(out.size(), static_cast<std::size_t>(end - begin)));
  const QueueOffset from = end - static_cast<std::int64_t>(out.size());
  std::span<const char> bytes;
  if (in_memory) {
    bytes = std::span(content_.in_memory)
                .subspan(static_cast<std::size_t>((from - content_.written) * kEntrySize));
  } else {
    read_.resize(out.size() * QueueEntry::kBytes);
    GANTRY_TRY(read_file(from, read_));
    bytes = read_;
  }
  for (std::size_t i = 0; i < out.size(); ++i) {
    out[i] = QueueEntry::decode(bytes.data() + i * QueueEntry::kBytes);
  }
  return out;
}

Result<std::span<QueueEntry>> QueueView::read_from(QueueOffset from, std::span<QueueEntry> out) {
  const std::int64_t per_file = content_.file_bytes / kEntrySize;
  QueueOffset end = std::min(content_.max, from + std::ssize(out));
  if (from < content_.written) {
    end = std::min({end, content_.written, from + (per_file - from.v % per_file)});
  }
  return read_before(end, out.first(static_cast<std::size_t>(end - from)));
}

Result<void> QueueView::read_file(QueueOffset from, std::span<char> out) {
  const std::int64_t at = from.v * kEntrySize;
  const std::int64_t start = at - at % content_.file_bytes;
  if (start != file_start_) {
    file_ = GANTRY_TRY(files_->open(content_.directory + "/" + replog::position_file_name(start),
                                    io::OpenMode::kRead));
    file_start_ = start;
  }
  const auto n = GANTRY_TRY(file_->read_at(at - start, out));
  if (n == out.size()) return {};
  return make_error(ErrorCode::kCorrupt,
                    fmt::format("{} is shorter than {} bytes", file_->path(), content_.file_bytes));
}

// Returns the first non-blank entry from `offset` on, or a blank one if there is none.
Result<QueueEntry> QueueView::message_from(QueueOffset offset) {
  QueueEntry entry;
  for (; offset < content_.max; ++offset) {
    GANTRY_TRY(read_before(offset + 1, {&entry, 1}));
    if (!entry.blank()) break;
  }
  return entry;
}

Result<QueueOffset> QueueView::find(LogPosition position) {
  QueueOffset low = content_.min;
  QueueOffset high = content_.max;
  while (low < high) {
    const QueueOffset middle = low + (high - low) / 2;
    const auto entry = message_from(middle);
    const bool deleted = !entry && entry.error().code == ErrorCode::kNotFound;  // trimmed
    if (!entry && !deleted) return std::unexpected(entry.error());
    if (deleted || (!entry->blank() && entry->position < position)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace gantry::index
