// SPDX-License-Identifier: Apache-2.0
// The requests that read a backup from a member. Each response has the bytes as its body.
#pragma once

#include <cstdint>
#include <string_view>

namespace gantry::protocol {

inline constexpr std::int64_t kBackupPieceBytes = 4 << 20;

// 290003: reads committed bytes of one log file. Every response has fields that describe the log
// (see backup::Source::Extent). A request for 0 bytes gets only those fields.
struct ReadLogHeader {
  std::int64_t position = 0;
  std::int64_t bytes = 0;  // at most kBackupPieceBytes

  static void fields(auto& f, auto& t) {
    f.must("position", t.position);
    f.must("bytes", t.bytes);
  }
};

// 290004: reads a piece of a snapshot. The response has these fields: `begin` and `end` of the
// snapshot's log, its total size in `bytes`, `term`, `membership`, and the number of `segments`.
struct ReadStateHeader {
  std::int64_t end = -1;  // identifies the snapshot; -1 requests a new one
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
