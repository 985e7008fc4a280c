// SPDX-License-Identifier: Apache-2.0
// A copy of the synced records that recovery has truncated because they follow corruption. Every
// member may have done the same, so the copy stays until this one has caught up, or until an
// operator accepts the loss by deleting it. Log shard only.
#pragma once

#include <string>

#include "replog/log_files.h"

namespace gantry::replog {

class TruncatedTail {
 public:
  TruncatedTail(io::FileSystem& fs, const std::string& log_directory)
      : fs_(fs), directory_(log_directory + "/truncated") {}

  // Copies the files that hold [from, to), unless there is a copy already.
  Result<void> save(const LogFiles& files, LogPosition from, LogPosition to, LogPosition synced);
  // Whether a leader whose log ends at `end` would lack some of the synced records.
  bool exceeds(LogPosition end);
  void discard();
  // Renames the directory, so that only an operator deletes it.
  Result<void> set_aside(LogPosition end);
  const std::string& directory() const { return directory_; }

 private:
  io::FileSystem& fs_;
  const std::string directory_;
  bool may_exist_ = true;
};

}  // namespace gantry::replog
