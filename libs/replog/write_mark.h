// SPDX-License-Identifier: Apache-2.0
// How far the log has been written, kept outside the store's volume (docs/internals/adr/0036).
// After an unclean stop it proves that the volume has kept everything that this member
// acknowledged. Log shard only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/types.h"
#include "io/file_system.h"

namespace gantry::replog {

class WriteMark {
 public:
  // Without shared memory it logs a warning, and proves nothing.
  void open(io::FileSystem& fs, const std::string& member_uuid, const std::string& log_directory);
  // What the process with this number has left. The checkpoint names the last one.
  std::optional<LogPosition> left_by(std::int64_t run) const;
  // From here on the mark belongs to `run`.
  void begin(std::int64_t run, LogPosition written);
  // After a write and before it is acknowledged; before a truncation.
  void set(LogPosition written) {
    if (words_ != nullptr) (*words_)[kWritten].store(written.v);
  }
  // After a clean stop.
  void remove(io::FileSystem& fs);

 private:
  static constexpr std::size_t kRun = 0, kWritten = 1;

  std::string name_;
  std::shared_ptr<io::VolatileWords> words_;
};

}  // namespace gantry::replog
