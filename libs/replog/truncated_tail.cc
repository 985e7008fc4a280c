// SPDX-License-Identifier: Apache-2.0
#include "replog/truncated_tail.h"

#include <algorithm>

namespace gantry::replog {

Result<void> TruncatedTail::save(const LogFiles& files, LogPosition from, LogPosition to,
                                 LogPosition synced) {
  if (exceeds(LogPosition(0))) return {};
  GANTRY_TRY(io::create_directories_durably(fs_, directory_));
  std::string piece;
  for (LogPosition start = files.file_start(from); start < to; start += files.file_bytes()) {
    const auto copy =
        GANTRY_TRY(fs_.open(directory_ + '/' + position_file_name(start.v), io::OpenMode::kCreate));
    GANTRY_TRY(copy->truncate(files.file_bytes()));
    const LogPosition end = std::min(to, start + files.file_bytes());
    for (LogPosition at = start; at < end; at += std::ssize(piece)) {
      piece.assign(static_cast<std::size_t>(std::min<std::int64_t>(end - at, 1 << 20)), '\0');
      GANTRY_TRY(files.read(at, piece));
      const io::Slice slice{piece.data(), piece.size()};
      GANTRY_TRY(copy->write_at(at - start, {&slice, 1}));
    }
    GANTRY_TRY(copy->sync());
  }
  return io::write_file_atomically(fs_, directory_ + "/end", position_file_name(synced.v));
}

bool TruncatedTail::exceeds(LogPosition end) {
  if (!may_exist_) return false;
  const auto text = io::read_file(fs_, directory_ + "/end");
  if (!text) return text.error().code != ErrorCode::kNotFound;
  return end.v < parse_position_file_name(*text).value_or(INT64_MAX);
}

Result<void> TruncatedTail::set_aside(LogPosition end) {
  GANTRY_TRY(fs_.rename(directory_, directory_ + '-' + std::to_string(end.v)));
  return fs_.sync_directory(directory_.substr(0, directory_.rfind('/')));
}

void TruncatedTail::discard() {
  if (may_exist_)
    may_exist_ = fs_.exists(directory_).value_or(true) && !fs_.remove_recursively(directory_);
}

}  // namespace gantry::replog
