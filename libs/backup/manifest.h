// SPDX-License-Identifier: Apache-2.0
// Lists the contents of a backup. It is written last, so it always describes a complete backup.
// Format: docs/operations/backup.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "backup/archive.h"
#include "lineage/lineage.h"

namespace gantry::backup {

struct Piece {
  std::int64_t position = 0;  // in the log
  std::int64_t bytes = 0;
  std::int64_t crc = 0;

  static Piece of(std::int64_t position, std::string_view content);
  std::int64_t end() const { return position + bytes; }
  // The object's name. It depends on the content, so an object in use is never overwritten.
  std::string name() const;
  // Fails with kCorrupt if the object differs from what was stored.
  Result<std::string> read(Archive& archive) const;
  bool operator==(const Piece&) const = default;
};

// The data that a recovery point keeps from the local log before its first file.
struct Earlier {
  std::vector<Piece> records;  // pending records; a piece has the position of its last record
  std::int64_t dedup_from = 0;
  Piece queue_ends;
};

struct Manifest {
  static constexpr std::int64_t kFormatWithEarlier = 2;

  std::int64_t format = 1;
  std::int64_t made_ms = 0;
  std::int64_t file_bytes = 0;
  std::int64_t term = 0;
  bool is_damaged = false;  // some records are corrupt
  std::string membership;
  std::vector<Piece> log;  // without gaps, from the start of a file; never empty
  Piece state;             // its position is the end of the log
  std::optional<Earlier> earlier{};
  std::vector<std::string> segments{};  // the uploads that the destination has for this backup
  std::string tier_place{};             // where the segments are otherwise, if that is known
  std::optional<std::string> terms{};   // its lineage's latest terms; from kLineageLevel on
  std::optional<bool> is_local_only{};  // set if its segments were not wanted

  void set_terms(std::string text) {
    terms = text.empty() ? std::nullopt : std::optional(std::move(text));
  }
  lineage::Lineage lineage() const;
  std::vector<Piece> pieces() const;
  std::int64_t log_bytes() const { return log.back().end() - log.front().position; }

  // Fails with kNotFound if there is no backup.
  static Result<Manifest> read(Archive& archive, const std::string& name = "manifest.json");
  Result<void> write(Archive& archive, const std::string& name = "manifest.json") const;
};

// Like Manifest::lineage(), but takes the terms from the snapshot if the manifest has none.
lineage::Lineage read_lineage(Archive& archive, const Manifest& manifest);

}  // namespace gantry::backup
