// SPDX-License-Identifier: Apache-2.0
// Codes 290023 to 290025: the link over which a standby follows (docs/internals/protocol/sites.md).
#pragma once

#include <map>

#include "protocol/sites.h"

namespace gantry::protocol {

// An operator has asked a site to rejoin this era, at this time.
struct RejoinConsent {
  std::string era{};
  std::int64_t at_ms = 0;
  bool accepts_loss = false;
};

// 290023. Two members exchange these, within a site and between sites.
struct SiteStatus {
  SiteMember member{};
  std::string encoded_membership{};  // empty if the member knows none
  std::string team{};                // the encoded standby members that could take over
  std::string raft_address{};
  std::int64_t file_bytes = 0;
  std::int64_t supported_level = 0;
  std::int64_t access_checks = 0;  // one bit for each check that clients must pass
  std::int64_t permission = 0;     // the highest permission that its routes can have
  std::int64_t term = 0;           // at a standby, counts its site's changes of front
  std::int64_t last_term = 0;      // of its log
  std::int64_t durable = 0;
  bool is_leading = false, is_passive = false, has_tier_place = false;
  RejoinConsent rejoin{};
  // The settings that delete, strand or expose messages. A higher value does less of that.
  std::map<std::string, std::int64_t, std::less<>> settings{};
  std::int64_t disk_room = 100;  // the usage in percent above which messages are at risk
  bool is_checking_bucket = false;

  std::string to_json() const;
  static Result<SiteStatus> from_json(std::string_view body);
};

// 290024 describes the follower's log, and opens the connection's only feed. The body is the
// follower's membership.
struct OpenFeedHeader {
  std::int64_t begin = 0, end = 0;
  std::string terms{};       // lineage::encode_terms()
  std::int64_t applied = 0;  // the end of its state, which can be ahead of the log
  bool wants_snapshot = false;

  static void fields(auto& f, auto& t) {
    f.must("begin", t.begin);
    f.must("end", t.end);
    f.may("terms", t.terms);
    f.may("applied", t.applied);
    f.may("snapshot", t.wants_snapshot);
  }
};

// The response to 290024. The body is the source's membership.
struct OpenedFeed {
  std::int64_t common = 0;  // the logs are equal below this position
  std::int64_t begin = 0;   // of the source's log
  std::int64_t kept = 0;    // with a snapshot, the follower keeps [begin, kept)
  std::string epochs{};     // the epochs that start before `begin`
  std::int64_t level = 0;
  std::int64_t snapshot_bytes = 0, snapshot_checksum = 0;  // a feed has a snapshot or records

  static void fields(auto& f, auto& t) {
    f.must("common", t.common);
    f.must("begin", t.begin);
    f.must("kept", t.kept);
    f.may("epochs", t.epochs);
    f.must("level", t.level);
    f.must("snapshotBytes", t.snapshot_bytes);
    f.must("snapshotChecksum", t.snapshot_checksum);
  }
};

// The response to 290025. The body is the log's [from, to). A response without fields has a piece
// of a snapshot, or an earlier piece of a long body.
struct FeedRange {
  std::int64_t from = 0, to = 0;
  std::string epochs{};
  std::string membership{};  // empty if it has not changed
  std::int64_t level = 0;
  std::int64_t end = 0;       // of the primary's committed log
  std::int64_t as_of_ms = 0;  // when the primary had nothing beyond `to`; 0 if unknown

  static void fields(auto& f, auto& t) {
    f.must("from", t.from);
    f.must("to", t.to);
    f.may("epochs", t.epochs);
    f.may("lineage", t.membership);
    f.must("level", t.level);
    f.must("end", t.end);
    f.must("asOfMs", t.as_of_ms);
  }
};

// With these fields, 290025 needs no feed, and reads the first records in [from, to) for a repair.
// The response has the same fields, and the records as its body. It has no body if there are none.
struct RepairRange {
  std::string era{};  // the id of the sender's era
  std::int64_t from = 0, to = 0;

  static void fields(auto& f, auto& t) {
    f.must("era", t.era);
    f.must("from", t.from);
    f.must("to", t.to);
  }
};

}  // namespace gantry::protocol
