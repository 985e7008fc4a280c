// SPDX-License-Identifier: Apache-2.0
// The backups that a leader with tiered storage writes of everything that its segments lack. They
// share their pieces. Format: docs/formats/segment.md#recovery-points. All calls block; one thread
// at a time.
#pragma once

#include <map>
#include <set>
#include <span>

#include "backup/manifest.h"
#include "base/types.h"

namespace gantry::backup {

// The folder of a lineage's recovery points, below the folder of its broker set.
inline constexpr const char* kRecoveryFolder = "recovery";

struct RecoveryPoint {
  std::string manifest;  // the name of the object
  LogPosition end;
  std::int64_t made_ms = 0;

  static RecoveryPoint of(const Manifest& manifest);
  static std::optional<RecoveryPoint> named(std::string_view name);
};
// The oldest first.
Result<std::vector<RecoveryPoint>> list_recovery_points(Archive& archive);

struct PointRetention {
  std::int64_t now_ms = 0;
  std::int64_t since_ms = 0;  // the first point of each hour is kept from here on
  bool keeps_newest = true;

  bool keeps(std::span<const RecoveryPoint> points, std::size_t index) const;
};

class PointPruner {
 public:
  // `objects`: the listing of the archive. `in_use`: pieces for the next point. Returns the points
  // that are kept.
  Result<std::vector<RecoveryPoint>> prune(Archive& archive, const std::set<std::string>& objects,
                                           const PointRetention& retention,
                                           std::set<std::string> in_use);

 private:
  Result<void> add_pieces_of(Archive& archive, const RecoveryPoint& point,
                             std::set<std::string>& in_use);

  std::map<std::string, std::vector<Piece>> pieces_;  // by manifest
  std::set<std::string> unused_;                      // at the last call
};

}  // namespace gantry::backup
