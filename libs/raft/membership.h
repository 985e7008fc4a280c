// SPDX-License-Identifier: Apache-2.0
// The members of a Raft group. A membership is the body of a log record, and takes effect as soon
// as that record is appended, committed or not (Ongaro's thesis, chapter 4: one member at a time).
// A member is identified by its uuid, never by an address or an ordinal. Its number is its brokerId
// while it is a follower.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/result.h"
#include "base/types.h"

namespace gantry::raft {

// 32 hex digits, generated when a store is created. A member whose disk is wiped gets a new id.
using MemberId = std::string;

struct Member {
  MemberId id;
  std::string address;      // host:port of the Raft listener; resolved again on every reconnect
  std::int32_t number = 0;  // >= 1; constant while it is a member
  bool voter = false;       // false for a learner, which replicates but does not vote
  bool operator==(const Member&) const = default;
};

// A restart of the group after a permanent loss of quorum (Core::recover()), excluding `given_up`.
struct Recovery {
  std::string id;
  std::vector<MemberId> given_up;
  bool operator==(const Recovery&) const = default;
};

// A period during which one site is the primary of a broker set (ADR 0054).
struct Era {
  enum class Kind : std::uint8_t { kFirst, kSwitch, kPromotion, kDrill };
  std::int64_t number = 0;
  std::string id{};
  Kind kind = Kind::kFirst;
  std::string site{};
  LogPosition fork{};  // the era shares the log below this position with the era before it
  // After a switch, the term of the byte before `fork`. The era's own terms are always higher.
  Term term{};
  std::int64_t wall_ms = 0;

  // Of two eras of one set, the one with the higher rank prevails.
  auto rank() const { return std::tie(number, wall_ms, id); }
  bool operator==(const Era&) const = default;
};

// Ends a group's log, and names the group that continues it at the other site. The era's `fork` and
// `term` follow from the record's position.
struct Handover {
  Era era{};
  std::vector<Member> members{};
  explicit operator bool() const { return era.number > 0; }
  bool operator==(const Handover&) const = default;
};

struct Membership {
  std::vector<Member> members{};  // sorted by number
  // Oldest first. They identify the group's incarnation, so every later membership keeps them.
  std::vector<Recovery> recoveries{};
  // The id of the set's first era, and its latest eras, the oldest first. Empty without sites.
  std::string origin{};
  std::vector<Era> eras{};
  Handover handover{};

  const Era& era() const;  // the latest one; its number is 0 if there is none
  bool is_drill() const { return era().kind == Era::Kind::kDrill; }
  // Returns the membership with which `next` begins.
  Membership followed_by(Era next, std::vector<Member> next_members) const;

  const Member* find(std::string_view id) const;
  bool is_voter(std::string_view id) const;
  std::size_t voter_count() const;
  std::size_t quorum() const { return voter_count() / 2 + 1; }
  std::int32_t free_number() const;
  void put(Member member);
  void remove(std::string_view id);
  bool gave_up(std::string_view id) const;  // whether one of its recoveries excluded `id`
  bool operator==(const Membership&) const = default;

  // Encodes as lines `member=<id> <number> voter|learner <address>`, then `recovery=<id> <id of an
  // excluded member>…`. docs/internals/protocol/sites.md describes the lines for eras.
  std::string encode() const;
  static Result<Membership> decode(std::string_view body);
};

// How the group with the membership `theirs` relates to the group with `ours`.
enum class Kinship : std::uint8_t {
  kSame,
  kOlder,   // ours has a recovery or era that theirs lacks
  kNewer,   // theirs has a recovery or era that ours lacks
  kParted,  // each has a recovery that the other lacks
};
Kinship kinship(const Membership& ours, const Membership& theirs);

// A member of an older group has a different log, so it must not talk to the newer group, where it
// could lead, vote or count toward a quorum. The exception is a new member that has not replicated
// enough of the log to know its group. Both sides get the same result.
bool may_talk(const Membership& ours, const MemberId& self, const Membership& theirs,
              const MemberId& other);

// Whether `next` may follow `current`: at least one voter stays, and the set of voters differs by
// at most one, so that any two majorities share a member.
Result<void> check_change(const Membership& current, const Membership& next);

// The memberships in a log: the newest committed one, and all that were appended after it.
class MembershipLog {
 public:
  struct Entry {
    LogPosition start;  // of the record; truncation at or below it removes the entry
    LogPosition end;
    Membership membership;
    bool operator==(const Entry&) const = default;
  };

  // `base` applies until a membership record is added.
  void reset(Entry base);
  // Appends the entry. Ignores it as already known unless it comes after the newest one.
  void add(Entry entry);
  // Adopts a committed entry whose record has not arrived yet, replacing all older entries. Later
  // entries conflict with it and are dropped too, unless the entry is already in the list.
  void adopt(const Entry& committed);
  void truncate(LogPosition end);
  // Makes `recovered` override every membership from before its recovery.
  void begin_again(const Membership& recovered);
  // Drops the entries before the newest one that ends at or below `committed`.
  void commit(LogPosition committed);
  const Membership& current() const { return entries_.back().membership; }
  // Whether the newest membership is uncommitted, and so may still be truncated.
  bool pending(LogPosition committed) const { return entries_.back().end > committed; }
  std::vector<Entry> starting_in(LogPosition from, LogPosition to) const;
  const std::vector<Entry>& all() const { return entries_; }

 private:
  std::vector<Entry> entries_{Entry{}};
};

}  // namespace gantry::raft
