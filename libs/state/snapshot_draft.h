// SPDX-License-Identifier: Apache-2.0
// A snapshot that is being written. A small body stays in memory until commit(). A large one goes
// into the temporary file piece by piece, so that a snapshot takes little memory beside the state.
// One thread at a time. Format: docs/internals/formats/snapshot.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/types.h"
#include "io/file_system.h"
#include "io/spool.h"

namespace gantry::state {

class SnapshotDraft {
 public:
  SnapshotDraft(io::FileSystem& fs, std::string path, LogPosition position);

  // Never syncs. An error is kept for commit().
  void append(std::string_view bytes) { body_.append(bytes); }
  Result<void> append(const io::Spool& bytes) {
    return bytes.for_each_piece([this](std::string_view piece) { append(piece); });
  }
  // Writes the rest, syncs the file, renames it, and syncs the directory. Errors: kDiskFull, kIo.
  Result<void> commit();

  LogPosition position() const { return position_; }
  std::int64_t body_bytes() const { return body_.size(); }

  // Returns the file header for a body of this length and checksum.
  static std::string header(LogPosition position, std::int64_t body_bytes, std::uint32_t body_crc);

 private:
  Result<void> write_and_sync();

  io::FileSystem* fs_;
  std::string path_, temporary_;
  LogPosition position_;
  io::Spool body_;
};

}  // namespace gantry::state
