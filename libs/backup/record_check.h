// SPDX-License-Identifier: Apache-2.0
// Private to libs/backup: verifies the records of a log that arrives in pieces, so that no
// corruption on a member's disk enters a backup unnoticed.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace gantry::backup {

class RecordCheck {
 public:
  // Records before `own_from` have a checksum of their body only.
  RecordCheck(std::int64_t file_bytes, std::int64_t own_from)
      : file_bytes_(file_bytes), own_from_(own_from) {}

  // A piece lies in one file. It continues the previous piece, or begins a file; the first may
  // begin with any record. After an error, the rest of the file is skipped.
  Result<void> add(std::int64_t position, std::string_view piece);
  // Whether the last piece ends inside a record.
  bool is_incomplete() const { return !rest_.empty(); }

 private:
  const std::int64_t file_bytes_, own_from_;
  std::string rest_;
  std::int64_t skipped_until_ = 0;
};

}  // namespace gantry::backup
