// SPDX-License-Identifier: Apache-2.0
// The requests with which a backup is read from a member. The bodies of their answers are the
// bytes.
#pragma once

#include <cstdint>
#include <string_view>

namespace gantry::protocol {

inline constexpr std::int64_t kBackupPieceBytes = 4 << 20;

// 290003: committed bytes of one log file. The fields of every answer describe the log (see
// backup::Source::Extent), so a request for no bytes asks for those.
struct ReadLogHeader {
  std::int64_t position = 0;
  std::int64_t bytes = 0;  // at most kBackupPieceBytes

  static void fields(auto& f, auto& t) {
    f.must("position", t.position);
    f.must("bytes", t.bytes);
  }
};

// 290004: a piece of a snapshot. The answer has the fields `begin` and `end` of the log that
// belongs to it, its `bytes` in all, the `term`, the `membership`, and the number of `segments`.
struct ReadStateHeader {
  std::int64_t end = -1;  // names the snapshot; -1: a new one
  std::int64_t offset = 0;

  static void fields(auto& f, auto& t) {
    f.must("end", t.end);
    f.must("offset", t.offset);
  }
};

// 290018: bytes of an object of tiered storage.
struct ReadSegmentHeader {
  std::string_view object;
  std::int64_t at = 0;
  std::int64_t bytes = 0;  // at most kBackupPieceBytes
  static void fields(auto& f, auto& t) {
    f.must("object", t.object);
    f.must("at", t.at);
    f.must("bytes", t.bytes);
  }
};

}  // namespace gantry::protocol
