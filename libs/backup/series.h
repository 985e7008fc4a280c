// SPDX-License-Identifier: Apache-2.0
// Several named backups of a cluster in one destination, with retention. Each is a folder NAME with
// an archive per broker set, and has an entry catalog/NAME.json. Format: docs/operations/backup.md.
// All calls block.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "backup/archive.h"
#include "backup/back_up.h"

namespace gantry::backup {

// This folder has each broker set's segments, which all backups in the destination share.
inline constexpr const char* kPoolFolder = "tier-segments";

struct SeriesEntry {
  std::string name;
  std::int64_t started_ms = 0;
  std::int64_t completed_ms = 0;  // if 0, some of its broker sets may be missing
  bool is_deleting = false;
  std::int64_t bytes = 0;
  std::vector<std::string> sets;
  std::string damage;  // why the entry cannot be read; then only its name is known
};

class Series {
 public:
  static constexpr const char* kLatest = "latest";
  // Opens the archive `name` in a folder of the destination, which can be empty.
  using Open = std::function<Result<std::unique_ptr<Archive>>(const std::string& folder,
                                                              const std::string& name)>;
  using Saved = std::map<std::string, BackedUp>;  // by broker set

  // `place` names the destination in errors.
  Series(std::string place, Open open) : place_(std::move(place)), open_(std::move(open)) {}

  // The unnamed backup has the empty name.
  Result<std::unique_ptr<Archive>> archive(const std::string& name, const std::string& set) const {
    return open_(name, set);
  }
  Result<std::unique_ptr<Archive>> pool(const std::string& set) const {
    return open_(kPoolFolder, set);
  }

  // The complete ones come last, in the order of their completion.
  Result<std::vector<SeriesEntry>> list() const;
  // Finds a backup by its name or kLatest. An incomplete or damaged entry is found only by its
  // name, and only if it has a whole archive of each of `sets`.
  Result<SeriesEntry> find(const std::string& name, const std::vector<std::string>& sets) const;

  Result<void> begin(const std::string& name, const std::vector<std::string>& sets,
                     std::int64_t now_ms) const;
  Result<void> complete(const std::string& name, const Saved& saved, std::int64_t now_ms) const;

  struct Pruned {
    std::vector<std::string> deleted, warnings;
  };
  // Considers the backups that `saved`, the backup `name`, continues in every broker set. Deletes
  // those that were interrupted more than a day ago. If `name` is complete, also deletes all but
  // the newest `keep`, itself included. A `keep` of 0 keeps all.
  Result<Pruned> prune(const std::string& name, const Saved& saved, std::size_t keep,
                       std::int64_t now_ms) const;
  // Deletes the set's segments that no backup lists. It does nothing while a backup of the set may
  // be running, because that has no list yet.
  Result<void> sweep_pool(const std::string& set, std::int64_t now_ms) const;

 private:
  Result<Manifest> manifest_of(const std::string& name, const std::string& set) const;
  Result<lineage::Lineage> lineage_in(const std::string& name, const std::string& set) const;
  Result<SeriesEntry> latest(std::vector<SeriesEntry> all, std::vector<std::string> sets) const;
  Result<void> check_replaced(const SeriesEntry& entry, const Saved& saved) const;
  Result<void> check_successors(const SeriesEntry& entry, const Saved& saved) const;
  Result<void> write(const SeriesEntry& entry) const;
  Result<void> remove(SeriesEntry entry) const;

  const std::string place_;
  const Open open_;
};

}  // namespace gantry::backup
