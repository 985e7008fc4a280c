// SPDX-License-Identifier: Apache-2.0
// The catalog of tiered storage: which objects of the bucket hold messages, which are being
// written, and which may be deleted (docs/internals/adr/0042-tiered-storage.md). Changed only by
// StateMachine.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/types.h"
#include "state/tier_settings.h"

namespace gantry::state {

// The messages in the log range [from, to). A segment has at least one message.
struct Segment {
  std::string upload;  // the folder of its objects; never used twice
  LogPosition from, to;
  std::int64_t first_ms = 0, last_ms = 0;  // lowest and highest store time
  std::int64_t parts = 0;
  std::int64_t stored_bytes = 0;                           // of all its objects
  std::int64_t root_at = 0, root_bytes = 0, root_crc = 0;  // in the object `index`
  // When it was first found to hold expired messages, by StoreTime::passed_ms().
  std::optional<std::int64_t> dirty_since_ms{};
};

struct TierGarbage {
  std::string upload;
  LogPosition freed_at;
  std::int64_t freed_ms = 0;  // by StoreTime::passed_ms()
};

// A change whose conditions no longer hold has no effect.
struct TierChange {
  // The numeric values are stored.
  enum class Kind : std::uint8_t {
    kEnable = 1,     // offloading begins at `position`; the first id, names[0], is permanent
    kDisable = 2,    // if there are no segments
    kOpen = 3,       // objects may appear under the uploads `names`
    kAdd = 4,        // if offloaded_end() is `position`; a segment without parts only advances it
    kReplace = 5,    // the segment of the upload names[0] becomes garbage; `segment` is optional
    kAbandon = 6,    // all open uploads become garbage
    kForget = 7,     // the garbage `names` has been deleted
    kMarkDirty = 8,  // the segments of the uploads `names` hold expired messages
    kConfigure = 9,  // replaces the settings
  };
  Kind kind = Kind::kAbandon;
  std::vector<std::string> names{};
  LogPosition position{};
  std::optional<Segment> segment{};  // its upload must be open
  std::int64_t passed_ms = 0;
  std::optional<TierSettings> settings{};
};

class TierTable {
 public:
  bool is_enabled() const { return is_enabled_; }
  const std::string& id() const { return id_; }
  const std::optional<TierSettings>& settings() const { return settings_; }
  // Every retained message before it is in a segment.
  LogPosition offloaded_end() const { return offloaded_end_; }
  // Sorted by position. A range without retained messages has no segment.
  const std::vector<Segment>& segments() const { return segments_; }
  // Returns the segments that end after `position`.
  std::span<const Segment> segments_from(LogPosition position) const;
  const Segment* segment_at(LogPosition position) const;  // null if no segment covers it
  const std::set<std::string>& open_uploads() const { return open_uploads_; }
  const std::vector<TierGarbage>& garbage() const { return garbage_; }  // the oldest first

 private:
  friend class StateMachine;

  void apply(const TierChange& change, LogPosition record_end);
  void add(const TierChange& change);
  void replace(const TierChange& change, LogPosition record_end);
  // Call when the log restarts at `end`, so that later positions will hold different records.
  void restart_at(LogPosition end);

  std::string id_;
  bool is_enabled_ = false;
  std::optional<TierSettings> settings_;
  LogPosition offloaded_end_;
  std::vector<Segment> segments_;
  std::set<std::string> open_uploads_;
  std::vector<TierGarbage> garbage_;
};

}  // namespace gantry::state
