// SPDX-License-Identifier: Apache-2.0
#include "replog/replica.h"

#include <fmt/core.h>
#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <utility>

#include "logging/log.h"
#include "replog/log_repair.h"
#include "replog/site_role.h"

namespace gantry::replog {
namespace {

constexpr Logger kLog("raft");

// A partly received snapshot is discarded after this many election timeouts without a new piece.
constexpr int kSnapshotPatience = 10;

Error not_leading() {
  return {ErrorCode::kUnavailable, "this member is not the leader of its broker set any more"};
}

// This member might have truncated its log at a corrupt record. A member that still has the records
// should win the election. Returns true if `message` would help elect one that lacks them.
bool elects_without_truncated_records(const raft::Message& message, Log& log) {
  if (const auto* request = std::get_if<raft::VoteRequest>(&message.body)) {
    return log.truncated_tail().exceeds(request->log.end);
  }
  const auto* answer = std::get_if<raft::VoteAnswer>(&message.body);
  return answer != nullptr && answer->granted && log.truncated_tail().exceeds(log.end());
}

// Passes the message to the core, and logs why if it deposes this member.
void step_core(raft::Core& core, const raft::Message& message) {
  const Term term = core.term();
  const bool was_leading = core.leading(), was_transferring = !core.transfer_target().empty();
  core.step(message);
  if (!was_leading || core.term() == term) return;
  if (was_transferring) return kLog.info("stepping down to complete the leadership transfer");
  kLog.warn(
      "stepping down, because member {} has a newer term: this member was unreachable or "
      "paused own_term={} term={}",
      message.from, term.v, core.term().v);
}

// Advances the core's time, and logs why if that ends this member's leadership. `sync_us` is how
// long the current sync has been running.
void tick_core(raft::Core& core, std::int64_t sync_us) {
  if (!core.leading()) return core.tick();
  const bool was_transferring = !core.transfer_target().empty();
  std::vector<raft::MemberId> silent;  // collected first, because a follower has no such table
  for (const auto& [id, progress] : core.progress()) {
    if (!progress.active && core.membership().is_voter(id)) silent.push_back(id);
  }
  core.tick();
  if (!core.leading()) {
    kLog.warn(
        "stepping down, because no quorum has responded for an election timeout unreachable={}",
        fmt::join(silent, ","));
  } else if (!was_transferring && !core.transfer_target().empty()) {
    kLog.warn("transferring leadership, because this member's disk hangs sync_ms={} to={}",
              sync_us / 1000, core.transfer_target());
  }
}

}  // namespace

Replica::Replica(runtime::Loop& loop, Log& log, PeerTransport& transport, ReplicaListener& listener,
                 Clock& clock, ReplicaOptions options)
    : loop_(loop),
      log_(log),
      transport_(transport),
      listener_(listener),
      clock_(clock),
      options_(options),
      inbox_(kSnapshotPatience * ticks(options.election_timeout),
             [&listener] { return listener.make_spool(); }),
      warnings_(clock) {}

Replica::~Replica() { stop(); }

Result<void> Replica::start(RecoveredLog recovered) {
  HardState hard = log_.hard_state().state();
  ++hard.starts;
  const bool others = recovered.memberships.current().voter_count() > 1 ||
                      !recovered.memberships.current().is_voter(hard.member_uuid);
  if (!recovered.loss.empty()) {
    if (others) {
      kLog.warn("this member may have lost acknowledged writes and catches up before it votes: {}",
                recovered.loss);
      hard.recovering = true;
    } else {
      kLog.warn("the only member continues with the data it has: {}", recovered.loss);
    }
  }
  GANTRY_TRY(log_.hard_state().save(hard));
  GANTRY_TRY(log_.start(*this));
  catch_up_ = std::make_unique<CatchUpReader>(loop_, log_.files(), clock_, options_.catch_up);
  // An era inherits only committed records.
  const LogPosition inherited =
      hard.given_up ? LogPosition(0) : std::min(hard.recovered.era().fork, log_.end());
  raft::InitialLog initial = initial_log(std::max(recovered.committed, inherited));
  // Reserve one term number for the records that Apache RocketMQ wrote, which have no term yet.
  if (options_.apache_from.v >= 0) {
    initial.hard.term = Term(std::max(hard.term.v, log_.epochs().last_term().v) + 1);
    initial.hard.voted_for.clear();
  }
  initial.hard.term = std::max(initial.hard.term, log_.epochs().last_term());
  initial.memberships = std::move(recovered.memberships);
  make_core(is_standby() ? raft::InitialLog() : std::move(initial));
  repair_ = std::make_unique<LogRepair>(*this, transport_, clock_);
  catch_up_->on_unreadable = [this](LogPosition at) { repair_->report_damage(at, at + 1); };
  tick_timer_ = loop_.every(options_.tick, [this] {
    core_->set_flush_ticks(
        static_cast<int>(std::chrono::microseconds(log_.sync_running_us()) / options_.tick));
    tell_appended();
    tick_core(*core_, log_.sync_running_us());
    process();
    snapshots_->tick();
    inbox_.tick();
    const bool lacks_tail = is_standby() && log_.truncated_tail().exceeds(log_.durable());
    if (!log_.hard_state().state().recovering && !lacks_tail) log_.truncated_tail().discard();
  });
  if (is_standby()) {
    SiteRole(*this).resume();
  } else if (inherited > recovered.committed) {
    log_.commit_to(inherited);
  }
  SiteRole(*this).finish_handover();
  // A single voter need not wait for an election timeout.
  if (core_->membership().voter_count() == 1) core_->campaign();
  process();
  return {};
}

void Replica::make_core(raft::InitialLog initial) {
  raft::Options options;
  options.self = log_.member_uuid();
  options.start = static_cast<std::uint64_t>(log_.hard_state().state().starts);
  options.heartbeat_ticks = ticks(options_.heartbeat);
  options.election_ticks = ticks(options_.election_timeout);
  options.resend_ticks = options.election_ticks;
  options.append_bytes_max = options_.append_bytes_max;
  options.inflight_bytes_max = options_.inflight_bytes_max;
  options.seed = options_.seed;
  snapshots_.reset();
  core_ = std::make_unique<raft::Core>(options, std::move(initial), *this);
  snapshots_ = std::make_unique<SnapshotSender>(*core_, transport_, listener_, options_.snapshot,
                                                options.resend_ticks);
}

raft::InitialLog Replica::initial_log(LogPosition committed) const {
  return {log_.hard_state().of_core(),
          log_.begin(),
          log_.end(),
          log_.durable(),
          committed,
          log_.epochs(),
          {}};
}

void Replica::replace_core(raft::InitialLog initial) {
  assert(!processing_);
  const bool was_passive = core_->passive();
  catch_up_->forget();
  make_core(std::move(initial));
  core_->set_passive(was_passive);
  group_changed_ = true;
}

void Replica::set_standby_view(const StandbyView& view) {
  if (std::exchange(standby_view_, view) != view) listener_.on_raft_changed();
}

int Replica::ticks(std::chrono::milliseconds time) const {
  return std::max(1, static_cast<int>(time / options_.tick));
}

void Replica::stop() {
  if (stopped_) return;
  stopped_ = true;
  tick_timer_.reset();
  catch_up_.reset();
  snapshots_.reset();
  inbox_.clear();
  for (PendingChange& change : std::exchange(changes_, {})) {
    change.done(std::unexpected(not_leading()));
  }
}

void Replica::send_due_heartbeats() {
  const std::int64_t now_us = clock_.steady_us();
  if (core_ == nullptr || stopped_ || now_us < next_sign_us_) return;
  next_sign_us_ = now_us + std::chrono::microseconds(options_.heartbeat).count();
  for (const raft::Message& sign : core_->signs_of_life()) send(sign);
  transport_.flush();
}

Result<void> Replica::form(const raft::Membership& membership) {
  if (formed() || is_standby())
    return make_error(ErrorCode::kConflict, "this member belongs to a group already");
  HardState hard = log_.hard_state().state();
  hard.formed = membership;
  GANTRY_TRY(log_.hard_state().save(hard));
  raft::InitialLog initial = initial_log(log_.committed());
  initial.memberships.reset({LogPosition(0), LogPosition(0), membership});
  make_core(std::move(initial));
  kLog.info("the broker set is formed of {} members", membership.members.size());
  group_changed_ = true;
  note_role();
  return {};
}

const raft::Member* Replica::leader() const {
  return core_->leader().empty() ? nullptr : core_->membership().find(core_->leader());
}

// --- events -----------------------------------------------------------------------------------

void Replica::on_written(LogPosition written) {
  if (!core_) return;
  tell_appended();
  // Under SYNC_FLUSH, a follower reports its position to the leader only after the sync, because
  // the leader cannot commit bytes that are merely written.
  core_->on_written(written, !log_.sync_follows());
  process();
}

// Reports new appends to the core, which must know the log's current end before it handles any
// other event.
void Replica::tell_appended() {
  if (core_->leading() && leading_ && log_.end() > core_->end()) core_->on_appended(log_.end());
}

void Replica::on_durable(LogPosition durable) {
  if (!core_) return;
  tell_appended();
  core_->on_durable(durable);
  process();
}

void Replica::on_applied(LogPosition applied) {
  if (!leading_ || term_ready_ || applied < term_end_) return;
  term_ready_ = true;
  log_.set_accepting(core_->accepting());
  kLog.info("this member leads term {}", core_->term().v);
  listener_.on_leading(core_->term());
}

void Replica::on_trimmed(LogPosition begin) {
  if (core_ && !is_standby()) core_->on_trimmed(begin);
}

std::optional<LogPosition> Replica::bound(LogPosition from, std::int64_t bytes_max) {
  if (const auto in_memory = log_.bound_in_memory(from, bytes_max)) return in_memory;
  if (const auto loaded = catch_up_->bound(from)) return loaded;
  // The bytes cannot be read from the file until they are written, at the end of this iteration.
  if (from >= log_.written()) return std::nullopt;
  catch_up_->fetch(from, log_.written(), log_.epochs(), [this] {
    core_->retry();
    process();
  });
  return std::nullopt;
}

Result<LogRange> Replica::check_append(const raft::Message& message, raft::Append& append,
                                       std::string_view bytes, LogRange* verified) {
  const bool apache_before = append.term_before.v == 0 || log_.epochs().apache_at(append.from - 1);
  auto range = verified != nullptr && !apache_before
                   ? Result<LogRange>(std::move(*verified))
                   : verify_range(bytes, append.from, append.to, log_.file_bytes(), append.epochs,
                                  apache_before, options_.find_facts);
  if (!range) return range;
  // Take the membership changes from the verified records, not from the leader's list. The list can
  // also hold the newest committed membership, at or after `append.to`. Keep that entry.
  std::erase_if(append.memberships,
                [&](const raft::MembershipLog::Entry& entry) { return entry.start < append.to; });
  append.memberships.insert(append.memberships.begin(), range->memberships.begin(),
                            range->memberships.end());
  // The core will reject this append, so allocate no disk space for it.
  if (message.term < core_->term() || append.from > core_->end()) return range;
  GANTRY_TRY(log_.ensure_capacity(append.to));
  return range;
}

void Replica::step(raft::Message message, std::string_view bytes, LogRange* verified) {
  if (stopped_ || !core_ || is_standby()) return;
  // Validate first, so that an invalid message cannot allocate disk space.
  if (const auto counts = core_->check(message); !counts) {
    // Do not warn while joining a set: the leader's appends can arrive before this member knows its
    // peers.
    if (formed() && warnings_.is_new("member " + message.from, counts.error().message)) {
      kLog.warn("ignoring a message from member {}: {}", message.from, counts.error().message);
    }
    return;
  }
  if (elects_without_truncated_records(message, log_)) {
    static RateLimit limit(10000);
    return kLog.warn(limit,
                     "this member does not vote for a leader that lacks the records in {}; if no "
                     "member has them, restore them, or delete that directory to accept their loss",
                     log_.truncated_tail().directory());
  }
  LogRange range;
  if (auto* append = std::get_if<raft::Append>(&message.body);
      append && append->to > append->from) {
    auto checked = check_append(message, *append, bytes, verified);
    if (!checked) {
      static RateLimit limit(10000);
      kLog.warn(limit, "an append of member {} was rejected from={} to={} reason={}", message.from,
                append->from.v, append->to.v, checked.error().message);
      return;
    }
    range = std::move(*checked);
  }
  tell_appended();
  if (std::holds_alternative<raft::SnapshotPiece>(message.body) ||
      std::holds_alternative<raft::InstallSnapshot>(message.body)) {
    return receive_snapshot(std::move(message), bytes);
  }
  step_core(*core_, message);
  process(&range);
  if (const auto* answer = std::get_if<raft::SnapshotAnswer>(&message.body); answer && snapshots_) {
    snapshots_->on_answer(message, *answer);
  }
}

void Replica::receive_repair(const raft::MemberId& sender, const RepairMessage& message,
                             std::string_view bytes) {
  if (!stopped_ && repair_) repair_->receive(sender, message, bytes);
}

// Handles a snapshot, which can arrive whole or in pieces. The Raft core is told to install it only
// when it is complete. Until then, the core treats each piece as a heartbeat.
void Replica::receive_snapshot(raft::Message message, std::string_view bytes) {
  std::optional<raft::SnapshotId> offered;
  if (const auto* install = std::get_if<raft::InstallSnapshot>(&message.body)) {
    const bool over = message.term < core_->term();
    const bool whole = !over && (!install->pieces || inbox_.complete(message, *install->pieces));
    if (over || whole || !core_->needs(*install)) {
      const io::Spool snapshot =
          whole && install->pieces ? inbox_.take() : io::Spool(std::string(bytes));
      step_core(*core_, message);
      return process(nullptr, &snapshot);
    }
    offered = *install->pieces;
    message.body = raft::SnapshotPiece{*offered, 0};
  }
  step_core(*core_, message);
  process();
  if (core_->leader() != message.from || core_->term() != message.term) return;
  const auto& piece = std::get<raft::SnapshotPiece>(message.body);
  send(core_->compose(message.from, offered ? inbox_.on_offer(message, *offered)
                                            : inbox_.on_piece(message, piece, bytes)));
}

Result<void> Replica::transfer(const raft::MemberId& target, bool leaves) {
  if (stopped_) return std::unexpected(not_leading());
  tell_appended();
  auto done = core_->transfer(target, leaves);
  process();
  return done;
}

void Replica::set_passive(bool passive) {
  core_->set_passive(passive);
  process();
}

Result<void> Replica::recover(const std::vector<raft::MemberId>& survivors) {
  tell_appended();
  GANTRY_TRY(core_->recover(survivors, make_member_uuid()));
  group_changed_ = true;
  process();
  return {};
}

bool Replica::give_up(const raft::Membership& newer) {
  if (!core_->give_up(newer)) return false;
  group_changed_ = true;
  process();
  return true;
}

void Replica::change_membership(const raft::Membership& next, Done done) {
  if (auto may = core_->may_change(next); !may) return done(std::move(may));
  auto entry = log_.append_membership(next);
  if (!entry) return done(std::unexpected(entry.error()));
  changes_.push_back({entry->end, std::move(done)});
  core_->on_membership_appended(*entry);
  group_changed_ = true;
  process();
}

// --- executing the core's output --------------------------------------------------------------

void Replica::process(const LogRange* range, const io::Spool* snapshot) {
  if (processing_) {
    again_ = true;
    return;
  }
  processing_ = true;
  do {
    again_ = false;
    raft::Output output = core_->take_output();
    carry_out(output, range, snapshot);
    range = nullptr;
  } while (again_);
  processing_ = false;
  if (snapshots_) snapshots_->settle();
  finish_changes();
  note_role();
}

void Replica::carry_out(raft::Output& output, const LogRange* range, const io::Spool* snapshot) {
  if (output.fault)
    log_.die("the group's log is not consistent", {ErrorCode::kCorrupt, *output.fault});
  if (output.save) save(*output.save);
  if (output.role_changed) group_changed_ = true;
  if (leading_ && !core_->leading()) {
    if (core_->given_up()) {
      kLog.warn("stepping down, because the broker set was recovered without this member");
    } else if (!core_->membership().is_voter(core_->self())) {
      kLog.info("stepping down, because this member was removed from the voters");
    }
    end_term();
  }
  if (output.truncate) {
    if (const auto truncated = log_.truncate(*output.truncate); !truncated)
      log_.die("truncating the log failed", truncated.error());
    catch_up_->forget();
    group_changed_ = true;
  }
  if (output.install) {
    assert(snapshot != nullptr);
    install(*output.install, *snapshot);
  }
  if (output.accept) {
    // Truncation may have deleted the files that check_append() allocated.
    if (const auto room = log_.ensure_capacity(output.accept->to); output.truncate && !room) {
      log_.die("no disk space for the leader's log after truncation", room.error());
    }
    log_.accept(output.accept->from, output.accept->to, *range);
    if (!range->memberships.empty()) group_changed_ = true;
  }
  if (output.start_term) begin_term();
  for (const raft::Message& message : output.messages) send(message);
  if (leading_ && term_ready_) log_.set_accepting(core_->accepting());
  if (output.commit_advanced) log_.commit_to(core_->committed());
  if (output.recovered) kLog.info("this member has caught up and votes again");
}

void Replica::save(const raft::HardState& hard) {
  HardState state = log_.hard_state().state();
  if (hard.term > state.term && hard.voted_for == core_->self()) ++stats_.elections;
  state.term = hard.term;
  state.voted_for = hard.voted_for;
  state.recovering = hard.recovering;
  state.recovered = hard.recovered;
  state.given_up = hard.given_up;
  // A member that cannot persist its vote could vote twice in one term, so it must exit.
  if (const auto saved = log_.hard_state().save(state); !saved) {
    log_.die("writing term and vote failed", saved.error());
  }
}

void Replica::begin_term() {
  const auto begun = log_.begin_term(core_->term(), options_.store_host,
                                     std::exchange(options_.apache_from, LogPosition(-1)));
  if (!begun) log_.die("a term cannot be started", begun.error());
  leading_ = true;
  term_ready_ = false;
  term_end_ = begun->end;
  for (const raft::Epoch& epoch : log_.epochs().all()) {
    if (epoch.apache && epoch.term == core_->term() - 1) core_->note_epoch(epoch);
  }
  core_->on_term_started(begun->start, begun->end,
                         log_.flush_mode() == FlushMode::kSync ? raft::CommitMode::kDurable
                                                               : raft::CommitMode::kWritten);
  again_ = true;
}

void Replica::end_term() {
  leading_ = false;
  const bool was_ready = std::exchange(term_ready_, false);
  kLog.info("this member is no longer the leader");
  // Report committed membership changes first. One of them could be this leader's own removal,
  // which must not be reported as failed.
  finish_changes();
  log_.end_term(not_leading());
  for (PendingChange& change : std::exchange(changes_, {})) {
    change.done(std::unexpected(not_leading()));
  }
  if (was_ready) listener_.on_following();
}

void Replica::install(const raft::InstallSnapshot& install, const io::Spool& snapshot) {
  kLog.info("discarding the log to install a snapshot of the leader begin={} bytes={}",
            install.begin.v, snapshot.size());
  catch_up_->forget();
  if (const auto done = log_.restart_at(install.begin, raft::EpochTable(install.epochs)); !done) {
    log_.die("emptying the log failed", done.error());
  }
  if (const auto done = listener_.install_snapshot(install.begin, snapshot); !done) {
    log_.die("installing a snapshot of the leader failed", done.error());
  }
  // Create the first log file last. Its name implies that the state covers everything before it, so
  // a member that crashes earlier must start without a log.
  if (const auto done = log_.ensure_capacity(install.begin); !done) {
    log_.die("no disk space for the leader's log", done.error());
  }
  core_->on_installed();
  again_ = true;
}

void Replica::send(const raft::Message& message) {
  if (std::holds_alternative<raft::InstallSnapshot>(message.body)) {
    if (snapshots_) snapshots_->begin(message.to);
    return;
  }
  const raft::Member* to = core_->membership().find(message.to);
  raft::Member unknown;
  if (to == nullptr) {
    // This member does not know the recipient yet. The id is enough for the transport to find an
    // existing connection.
    unknown.id = message.to;
    to = &unknown;
  }
  slices_.clear();
  if (const auto* append = std::get_if<raft::Append>(&message.body);
      append && append->to > append->from) {
    if (!catch_up_->collect(append->from, append->to, slices_)) {
      log_.collect(append->from, append->to, slices_);
    }
  }
  transport_.send(*to, message, slices_);
}

void Replica::finish_changes() {
  std::vector<PendingChange> done;
  std::erase_if(changes_, [&](PendingChange& change) {
    if (change.end > core_->committed()) return false;
    done.push_back(std::move(change));
    return true;
  });
  for (PendingChange& change : done) {
    group_changed_ = true;
    change.done({});
  }
}

void Replica::note_role() {
  if (!std::exchange(group_changed_, false)) return;
  if (!core_->leader().empty() && core_->leader() != last_leader_) {
    last_leader_ = core_->leader();
    ++stats_.leader_changes;
  }
  kLog.info("role={} term={} leader={}", raft::to_string(core_->role()), core_->term().v,
            core_->leader().empty() ? "none" : core_->leader());
  listener_.on_raft_changed();
}

}  // namespace gantry::replog
