// SPDX-License-Identifier: Apache-2.0
// The log's written position, kept in shared memory outside the store's volume
// (docs/internals/adr/0036). After an unclean stop, it proves that the volume has kept everything
// that this member acknowledged. Log shard only.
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
  // If shared memory is unavailable, this logs a warning and the mark stays unset.
  void open(io::FileSystem& fs, const std::string& member_uuid, const std::string& log_directory);
  // Returns the position that process number `run` left. The checkpoint has the last run's number.
  std::optional<LogPosition> left_by(std::int64_t run) const;
  // From here on the mark belongs to `run`.
  void begin(std::int64_t run, LogPosition written);
  // Call after a write and before acknowledging it. Also call before a truncation.
  void set(LogPosition written) {
    if (words_ != nullptr) (*words_)[kWritten].store(written.v);
  }
  // Call after a clean stop.
  void remove(io::FileSystem& fs);

 private:
  static constexpr std::size_t kRun = 0, kWritten = 1;

  std::string name_;
  std::shared_ptr<io::VolatileWords> words_;
};

}  // namespace gantry::replog
