// SPDX-License-Identifier: Apache-2.0
// Replaces corrupt committed records with another member's copy, and serves such copies
// (docs/internals/adr/0047-repairing-corruption.md). It has no thread or timer before it is needed.
// Owned by the Replica; log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/lifetime.h"
#include "replog/committed_log.h"
#include "replog/peer_transport.h"
#include "runtime/loop.h"

namespace gantry::replog {

class Replica;

class LogRepair {
 public:
  LogRepair(Replica& replica, PeerTransport& transport, Clock& clock);
  ~LogRepair();
  LogRepair(const LogRepair&) = delete;
  LogRepair& operator=(const LogRepair&) = delete;

  // Checks [from, to) in the background and repairs it. The bounds may lie inside records. False
  // and repeated reports are harmless. A report may be dropped, so repeat it while reads fail.
  void report_damage(LogPosition from, LogPosition to);
  void receive(const raft::MemberId& sender, const RepairMessage& message, std::string_view bytes);

  // If this is set, the other site is one more source. Pass its response to take_site_copy(), with
  // no bytes if it has no copy. Requests without a response are repeated.
  std::function<void(LogPosition from, LogPosition to)> ask_other_site;
  void take_site_copy(CommittedLog::Records copy);
  // Reads the first valid, committed records that start in the range. There may be none.
  void read_copy(LogPosition from, LogPosition to,
                 const std::function<void(const CommittedLog::Records&)>& done);

  // Whether another member may still supply a part of the range.
  bool is_pending(LogPosition from, LogPosition to) const;
  // Whether a part of the range is corrupt, and no operator has accepted its loss.
  bool is_damaged(LogPosition from, LogPosition to) const;
  // Whether readers must wait for the range, because it is pending or its loss needs consent.
  bool blocks_readers(LogPosition from, LogPosition to) const;
  // Whether readers wait for accept_loss() before they skip records that no member has.
  std::function<bool()> needs_consent = [] { return false; };
  // Accepts the loss of the ranges of which no member has a copy. Returns how many there are.
  std::size_t accept_loss();
  bool has_accepted_loss(LogPosition from, LogPosition to) const;
  std::vector<DamagedRange> accepted_losses() const;

  // Describes the problem for the operator. Empty if nothing is left to repair or to accept.
  std::string problem() const;
  std::int64_t damaged_bytes() const;
  std::int64_t repairs() const { return repairs_; }

  // The thread that runs all repairs.
  runtime::TaskRunner& worker();
  // Used when a repair cannot be written to the disk. Acts at most once a minute.
  void transfer_leadership();

 private:
  using Range = std::pair<LogPosition, LogPosition>;
  struct Damage {
    LogPosition from;
    std::map<raft::MemberId, std::int64_t> lacking{};  // members without a copy, and since when
    bool is_trimmed_elsewhere = false, is_accepted = false;
  };
  struct Source {
    LogPosition asked_to;
    std::int64_t next_request_us = 0;
  };

  template <class Work, class Then>
  void run(LogPosition position, Work work, Then then);
  void step();
  void check_next();
  void add(const DamagedRange& range);
  void remove(LogPosition from, LogPosition to);
  void ask(const raft::MemberId& member);
  void send(const raft::MemberId& to, const RepairMessage& message, std::string_view bytes = {});
  void serve(const raft::MemberId& member, LogPosition from, LogPosition to);
  void write(const raft::MemberId& source, CommittedLog::Records records);
  bool any_in(LogPosition from, LogPosition to, const auto& predicate) const;
  void note_lack(const raft::MemberId& source, const RepairMessage& message);
  // Returns a source that may still have a copy. If there is none, the range is lost.
  std::optional<std::string_view> awaited(const Damage& damage) const;

  Replica& replica_;
  Log& log_;
  PeerTransport& transport_;
  Clock& clock_;
  std::vector<Range> suspects_;            // each within a file; the first is being checked
  std::map<Range, std::int64_t> checked_;  // former suspects, and when they were checked
  std::map<LogPosition, Damage> damage_;   // by their end; disjoint
  std::map<raft::MemberId, Source> sources_;
  std::set<raft::MemberId> serving_;
  bool is_writing_ = false;
  std::string write_error_;
  std::int64_t repairs_ = 0, next_transfer_us_ = 0;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::replog
