// SPDX-License-Identifier: Apache-2.0
#include "backup/series.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <ranges>
#include <tuple>
#include <utility>

#include "backup/series_rules.h"
#include "lineage/deletion.h"
#include "protocol/body_codec.h"
#include "tier/segment_copy.h"
#include "tier/segment_reader.h"

namespace gantry::backup {
namespace {

constexpr const char* kCatalog = "catalog";
constexpr std::string_view kEntrySuffix = ".json";
constexpr std::int64_t kAbandonedMs = 86'400'000;
constexpr std::size_t kBackupNameMax = 100;

bool is_backup_name(std::string_view name) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= kBackupNameMax && !name.starts_with('.') &&
         name != kCatalog && name != kPoolFolder && name != Series::kLatest &&
         std::ranges::all_of(name, is_plain);
}

std::string entry_object(const std::string& name) { return name + std::string(kEntrySuffix); }

bool is_abandoned(const SeriesEntry& entry, std::int64_t now_ms) {
  return entry.completed_ms == 0 && entry.damage.empty() &&
         now_ms - entry.started_ms > kAbandonedMs;
}

}  // namespace

template <class F, protocol::Is<SeriesEntry> T>
void describe(F& f, T& t) {
  f("name", t.name);
  f("startedMs", t.started_ms);
  f("completedMs", t.completed_ms);
  f("deleting", t.is_deleting);
  f("bytes", t.bytes);
  f("sets", t.sets);
}

Result<void> Series::write(const SeriesEntry& entry) const {
  const auto entries = GANTRY_TRY(open_("", kCatalog));
  return entries->put(entry_object(entry.name), protocol::encode_body(entry));
}

Result<std::vector<SeriesEntry>> Series::list() const {
  const auto entries = open_("", kCatalog);
  const auto objects =
      GANTRY_TRY(entries ? (*entries)->list("") : std::unexpected(entries.error()));
  std::vector<SeriesEntry> all;
  for (const auto& [object, bytes] : objects) {
    if (!object.ends_with(kEntrySuffix)) continue;
    const std::string name = object.substr(0, object.size() - kEntrySuffix.size());
    if (!is_backup_name(name)) continue;
    const auto text = (*entries)->get(object);
    if (!text && text.error().code == ErrorCode::kNotFound) continue;  // pruned meanwhile
    if (!text && text.error().code == ErrorCode::kUnavailable) return std::unexpected(text.error());
    const std::string path = fmt::format("{}/{}", kCatalog, object);
    auto entry =
        text ? protocol::decode_body<SeriesEntry>(path, *text) : std::unexpected(text.error());
    if (entry && entry->name == name) {
      all.push_back(*std::move(entry));
      continue;
    }
    all.emplace_back().name = name;
    all.back().damage = fmt::format("{} is damaged: {}", path,
                                    entry ? "it names another backup" : entry.error().message);
  }
  std::ranges::sort(all, {}, [](const SeriesEntry& e) { return std::tie(e.completed_ms, e.name); });
  return all;
}

Result<Manifest> Series::manifest_of(const std::string& name, const std::string& set) const {
  const auto opened = archive(name, set);
  return opened ? Manifest::read(**opened) : std::unexpected(opened.error());
}

Result<lineage::Lineage> Series::lineage_in(const std::string& name, const std::string& set) const {
  const auto opened = archive(name, set);
  const auto manifest =
      GANTRY_TRY(opened ? Manifest::read(**opened) : std::unexpected(opened.error()));
  return read_lineage(**opened, manifest);
}

Result<SeriesEntry> Series::latest(std::vector<SeriesEntry> all,
                                   std::vector<std::string> sets) const {
  const auto lacks_the_set = [&](const SeriesEntry& entry) {
    return sets.size() == 1 && std::ranges::count(entry.sets, sets.front()) == 0;
  };
  if (!std::ranges::all_of(all, lacks_the_set)) std::erase_if(all, lacks_the_set);
  if (sets.empty()) sets = all.back().sets;
  std::vector<Candidate> candidates;
  for (const SeriesEntry& entry : all) {
    candidates.push_back({entry.name});
    for (const std::string& set : sets) {
      auto found = lineage_in(entry.name, set);
      if (found) candidates.back().sets.emplace(set, *std::move(found));
      if (!found && found.error().code == ErrorCode::kUnavailable)
        return std::unexpected(found.error());
    }
  }
  const auto chosen = choose_latest(candidates);
  if (!chosen) return make_error(chosen.error().code, place_ + " has " + chosen.error().message);
  return all[*chosen];
}

Result<SeriesEntry> Series::find(const std::string& name,
                                 const std::vector<std::string>& sets) const {
  auto all = GANTRY_TRY(list());
  if (const auto named = std::ranges::find(all, name, &SeriesEntry::name); named != all.end()) {
    if (named->completed_ms != 0) return *named;
    const auto is_whole = [&](const std::string& set) {
      return manifest_of(name, set).has_value();
    };
    if (!named->is_deleting && !sets.empty() && std::ranges::all_of(sets, is_whole)) {
      if (!named->damage.empty()) named->sets = sets;
      return *named;
    }
    if (!named->damage.empty()) return make_error(ErrorCode::kCorrupt, named->damage);
  }
  std::erase_if(all, [](const SeriesEntry& entry) { return entry.completed_ms == 0; });
  if (name == kLatest && !all.empty()) return latest(std::move(all), sets);
  std::string others;
  for (const SeriesEntry& entry : all | std::views::reverse)
    others += (others.empty() ? "; it has " : ", ") + entry.name;
  return make_error(ErrorCode::kNotFound,
                    fmt::format("{} has no complete backup{}{}", place_,
                                name == kLatest ? "" : " named " + name, others));
}

Result<void> Series::begin(const std::string& name, const std::vector<std::string>& sets,
                           std::int64_t now_ms) const {
  if (!is_backup_name(name)) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}' cannot name a backup: expected at most {} letters, digits, "
                                  "'-', '_' and '.', and none of {}, {} and {}",
                                  name, kBackupNameMax, kLatest, kCatalog, kPoolFolder));
  }
  const auto all = GANTRY_TRY(list());
  SeriesEntry own;
  for (const SeriesEntry& entry : all) {
    if (entry.is_deleting) {
      GANTRY_TRY(remove(entry));
    } else if (entry.name == name) {
      own = entry;
    }
  }
  // An interrupted run may be repeated with more sets.
  if (own.completed_ms != 0 ? own.sets != sets : !std::ranges::includes(sets, own.sets)) {
    return make_error(ErrorCode::kConflict,
                      fmt::format("the backup {} exists, and has other broker sets", name));
  }
  own.name = name;
  own.started_ms = now_ms;
  own.sets = sets;
  return write(own);
}

// Fails unless `saved` can take the place of every broker set in `entry`.
Result<void> Series::check_replaced(const SeriesEntry& entry, const Saved& saved) const {
  for (const std::string& set : entry.sets) {
    const auto opened = archive(entry.name, set);
    const auto manifest = opened ? Manifest::read(**opened) : std::unexpected(opened.error());
    if (!manifest && manifest.error().code == ErrorCode::kNotFound) continue;
    if (!manifest) return std::unexpected(manifest.error());
    lineage::Deletion deletion;
    if (const auto newer = saved.find(set); newer != saved.end()) {
      const BackedUp& kept = newer->second;
      deletion.has_segments =
          !kept.has_all_segments &&
          needs_segments(**opened, *manifest, kept.manifest.log.front().position);
      deletion.successor = {lineage::relate(kept.lineage, read_lineage(**opened, *manifest)),
                            !kept.manifest.is_damaged, kept.has_all_segments};
    }
    if (const auto allowed = lineage::may_delete(deletion); !allowed)
      return make_error(allowed.error().code, fmt::format("{}: {}", set, allowed.error().message));
  }
  return {};
}

// Reads the shared segments that are to replace something in `entry`.
Result<void> Series::check_successors(const SeriesEntry& entry, const Saved& saved) const {
  for (const auto& [set, kept] : saved) {
    const auto manifest = manifest_of(entry.name, set);
    if (!manifest && manifest.error().code == ErrorCode::kNotFound) continue;
    const auto segments = GANTRY_TRY(manifest ? pool(set) : std::unexpected(manifest.error()));
    for (const state::Segment& segment : kept.unread_segments) {
      if (!has_own_copy(*manifest, segment)) continue;
      if (const auto read = tier::verify_segment(*segments, segment); !read) {
        return make_error(
            read.error().code,
            fmt::format("{}: {}; remove {}/{}/{}, so that the next run copies it again", set,
                        read.error().message, kPoolFolder, set, segment.upload));
      }
    }
  }
  return {};
}

Result<void> Series::complete(const std::string& name, const Saved& saved,
                              std::int64_t now_ms) const {
  auto all = GANTRY_TRY(list());
  const auto own = std::ranges::find(all, name, &SeriesEntry::name);
  if (own == all.end() || own->is_deleting) {
    return make_error(ErrorCode::kConflict,
                      fmt::format("the backup {} was deleted while it was made", name));
  }
  own->bytes = 0;
  for (const auto& [set, backup] : saved) own->bytes += backup.manifest.log_bytes();
  own->completed_ms = now_ms;
  return write(*own);
}

Result<Series::Pruned> Series::prune(const std::string& name, const Saved& saved, std::size_t keep,
                                     std::int64_t now_ms) const {
  const auto all = GANTRY_TRY(list());
  Pruned pruned;
  std::size_t kept = 0, seen = 0;
  for (const SeriesEntry& entry : all | std::views::reverse) {
    if (!entry.damage.empty()) pruned.warnings.push_back(entry.damage);
    // Overlapping runs must not delete each other's backups, so only earlier ones count.
    if (entry.name == name) kept = seen = entry.completed_ms == 0 ? 0 : 1;
    const bool is_counted = keep > 0 && kept > 0 && entry.completed_ms != 0;
    if (entry.name == name || (!is_counted && !is_abandoned(entry, now_ms))) continue;
    ++seen;
    Result<void> replaced = check_replaced(entry, saved);
    if (is_counted && (replaced ? ++kept : seen) <= keep) continue;
    if (replaced) replaced = check_successors(entry, saved);
    if (!replaced) {
      pruned.warnings.push_back(
          fmt::format("the backup {} is kept for {}", entry.name, replaced.error().message));
      continue;
    }
    GANTRY_TRY(remove(entry));
    if (is_counted) pruned.deleted.push_back(entry.name);
  }
  return pruned;
}

// The entry changes first, so that nobody restores a backup that is partly deleted.
Result<void> Series::remove(SeriesEntry entry) const {
  entry.completed_ms = 0;
  entry.is_deleting = true;
  GANTRY_TRY(write(entry));
  for (const std::string& set : entry.sets) {
    const auto opened = GANTRY_TRY(archive(entry.name, set));
    GANTRY_TRY(opened->remove_folder(""));
  }
  const auto entries = GANTRY_TRY(open_("", kCatalog));
  return entries->remove(entry_object(entry.name));
}

// A segment belongs to the backups that list it, and is deleted with the last of them.
Result<void> Series::sweep_pool(const std::string& set, std::int64_t now_ms) const {
  const auto segments = pool(set);
  const auto objects =
      GANTRY_TRY(segments ? (*segments)->list("") : std::unexpected(segments.error()));
  tier::UploadSizes unused = tier::sizes_by_upload(objects);
  std::erase_if(unused, [](const auto& upload) { return !upload.first.contains("/segments/"); });
  if (unused.empty()) return {};
  const auto entries = GANTRY_TRY(list());
  std::vector<std::string> names = {""};
  for (const SeriesEntry& entry : entries) {
    const bool is_damaged = !entry.damage.empty();
    if (entry.is_deleting || (!is_damaged && std::ranges::count(entry.sets, set) == 0)) continue;
    if (entry.completed_ms == 0 && !is_damaged && !is_abandoned(entry, now_ms)) return {};
    names.push_back(entry.name);
  }
  for (const std::string& name : names) {
    const auto manifest = manifest_of(name, set);
    if (!manifest && manifest.error().code == ErrorCode::kNotFound) continue;
    if (!manifest) return std::unexpected(manifest.error());
    for (const std::string& upload : manifest->segments) unused.erase(upload);
  }
  for (const auto& [upload, bytes] : unused) GANTRY_TRY((*segments)->remove_folder(upload + '/'));
  return {};
}

}  // namespace gantry::backup
