// SPDX-License-Identifier: Apache-2.0
#include "replog/write_mark.h"

#include <fmt/core.h>

#include "base/crc32.h"
#include "logging/log.h"

namespace gantry::replog {

// A copy of a store has the same uuid, and may run on the same machine.
void WriteMark::open(io::FileSystem& fs, const std::string& member_uuid,
                     const std::string& log_directory) {
  name_ = fmt::format("{:08x}-{:08x}", crc32(member_uuid), crc32(log_directory));
  auto words = fs.open_volatile(name_);
  if (words) {
    words_ = *std::move(words);
  } else if (words.error().code != ErrorCode::kUnsupported) {
    static constexpr Logger kMarkLog("replog");
    kMarkLog.warn(
        "after an unclean stop under ASYNC_FLUSH, this member will not vote until it has caught "
        "up; "
        "set GANTRY_RUNTIME_DIR to a writable tmpfs: {}",
        words.error().message);
  }
}

std::optional<LogPosition> WriteMark::left_by(std::int64_t run) const {
  if (words_ == nullptr || run == 0 || (*words_)[kRun] != run) return std::nullopt;
  return LogPosition((*words_)[kWritten]);
}

void WriteMark::begin(std::int64_t run, LogPosition written) {
  if (words_ == nullptr) return;
  (*words_)[kWritten] = written.v;
  (*words_)[kRun] = run;
}

void WriteMark::remove(io::FileSystem& fs) {
  words_ = nullptr;
  fs.remove_volatile(name_);
}

}  // namespace gantry::replog
