// SPDX-License-Identifier: Apache-2.0
#include "replog/site_role.h"

#include <algorithm>
#include <cassert>

#include "base/rare_branch.h"
#include "lineage/lineage.h"
#include "logging/log.h"

namespace gantry::replog {
namespace {

constexpr Logger kSiteLog("site");

}  // namespace

void SiteRole::save(HardState hard) {
  if (const auto saved = log_.hard_state().save(std::move(hard)); !saved)
    log_.die("writing the site's role failed", saved.error());
}

LogPosition SiteRole::shared_end() const {
  return replica_.is_standby() && !is_fenced() ? log_.written() : log_.committed();
}

void SiteRole::finish_handover() {
  const raft::Core& core = replica_.core();
  const auto& [start, end, membership] = core.membership_log().all().back();
  // A member that joined later replays earlier hand-overs while it catches up.
  if (!membership.handover || end > core.committed() || membership.find(core.self()) == nullptr)
    return;
  raft::Era era = membership.handover.era;
  era.fork = end;
  era.term = log_.epochs().term_before(end);
  leave(membership.followed_by(std::move(era), membership.handover.members), {.truncate_at = end});
}

void SiteRole::yield_to(const raft::Membership& newer) {
  const raft::Core& core = replica_.core();
  raft::Membership own = replica_.committed_membership();
  own.handover = {};
  const auto shared =
      std::ranges::find(newer.eras, own.eras.empty() ? newer.origin : own.era().id, &raft::Era::id);
  const bool was_switch =
      newer.eras.end() - shared > 1 && shared[1].kind == raft::Era::Kind::kSwitch;
  if (!was_switch && core.membership().find(core.self()) != nullptr && log_.end().v > 0) {
    note_rare<"a former primary is fenced">();
    return leave(std::move(own), {.is_fenced = true});
  }
  // This member may have the hand-over record without knowing that it is committed.
  const bool has_all = was_switch && log_.end() >= shared[1].fork &&
                       log_.epochs().term_before(shared[1].fork) == shared[1].term;
  const LogPosition end = std::max(core.committed(), has_all ? shared[1].fork : LogPosition(0));
  const auto relation =
      lineage::relate(lineage::lineage_of(newer, {}, end), lineage::lineage_of(own, {}, end));
  if (was_switch && relation.continues()) own = newer;
  leave(std::move(own), {.truncate_at = end});
}

void SiteRole::leave(raft::Membership membership, StandbyState standby) {
  kSiteLog.warn("this member is now a standby, and rejects writes fenced={} end={}",
                standby.is_fenced, log_.end().v);
  log_.sync_now();
  HardState hard = log_.hard_state().state();
  if (replica_.core().membership().find(hard.member_uuid) != nullptr)
    standby.left_era = std::max<std::int64_t>(replica_.committed_membership().era().number, 1);
  hard.standby = standby;
  hard.recovered = std::move(membership);
  hard.formed = {};
  hard.given_up = false;
  save(std::move(hard));
  if (replica_.leading_) {
    kSiteLog.warn("stepping down, because the primary is now at another site or in a newer era");
    replica_.end_term();
  }
  replica_.replace_core({});
  resume();
  replica_.process();
}

void SiteRole::resume() {
  if (StandbyState standby = state(); standby.truncate_at.v >= 0) {
    if (standby.truncate_at < log_.end()) {
      if (const auto done = log_.truncate(standby.truncate_at); !done)
        log_.die("truncating the log failed", done.error());
    }
    HardState hard = log_.hard_state().state();
    standby.truncate_at = LogPosition(-1);
    hard.standby = standby;
    save(std::move(hard));
  }
  if (!is_fenced() && !is_outdated()) log_.commit_to(log_.end());
}

void SiteRole::follow(const raft::Membership& membership, std::int32_t level) {
  if (membership == replica_.committed_membership() && level <= this->level()) return;
  HardState hard = log_.hard_state().state();
  assert(hard.standby && !is_fenced());
  hard.recovered = membership;
  hard.standby->level = std::max(hard.standby->level, level);
  save(std::move(hard));
}

Result<std::int64_t> SiteRole::accept(std::string_view bytes, LogPosition to,
                                      const std::vector<Epoch>& epochs) {
  assert(replica_.is_standby() && !is_fenced());
  const LogPosition from = log_.end();
  const auto range = GANTRY_TRY(
      verify_range(bytes, from, to, log_.file_bytes(), epochs, log_.epochs().apache_at(from - 1),
                   is_outdated() ? nullptr : replica_.options_.find_facts));
  GANTRY_TRY(log_.ensure_capacity(to));
  log_.accept(from, to, range);
  is_outdated() ? log_.release_written() : log_.commit_to(to);
  if (log_.hard_state().state().recovering && !log_.truncated_tail().exceeds(log_.durable())) {
    HardState hard = log_.hard_state().state();
    hard.recovering = false;
    save(std::move(hard));
  }
  return range.last_store_time_ms;
}

void SiteRole::install(const Install& install) {
  kSiteLog.info("installing the primary's snapshot begin={} kept_bytes={}", install.begin.v,
                install.end - install.begin);
  HardState hard = log_.hard_state().state();
  hard.standby = {.left_era = state().left_era, .is_installing = true};
  hard.recovered = install.membership;
  save(hard);
  auto done = install.end > install.begin
                  ? log_.rewind(install.begin, install.end)
                  : log_.restart_at(install.begin, EpochTable(install.epochs));
  if (done) done = log_.ensure_capacity(install.begin);
  if (done) done = replica_.listener_.install_snapshot(install.begin, install.snapshot);
  if (!done) log_.die("installing a snapshot of the primary failed", done.error());
  hard.standby->is_installing = false;
  save(std::move(hard));
  resume();
}

bool SiteRole::is_called() const {
  const raft::Membership& membership = replica_.committed_membership();
  return replica_.is_standby() && !is_fenced() && !is_outdated() &&
         membership.find(log_.member_uuid()) != nullptr &&
         membership.era().number > state().left_era && log_.end() >= membership.era().fork;
}

// The member has acknowledged nothing in this era, so it cannot be recovering.
void SiteRole::enter(const raft::Membership& membership) {
  kSiteLog.warn("this member now belongs to the primary era={} fork={}", membership.era().number,
                membership.era().fork.v);
  log_.sync_now();
  if (log_.truncated_tail().exceeds(log_.end())) {
    if (const auto kept = log_.truncated_tail().set_aside(log_.end()); !kept)
      log_.die("keeping the truncated records failed", kept.error());
  }
  HardState hard = log_.hard_state().state();
  hard.standby.reset();
  hard.recovered = membership;
  hard.recovering = false;
  hard.term =
      std::max({hard.term + 1, membership.era().term + kTermsAhead, log_.epochs().last_term()});
  hard.voted_for.clear();
  save(std::move(hard));
  log_.commit_to(log_.end());
  replica_.replace_core(replica_.initial_log(log_.end()));
  replica_.process();
}

void SiteRole::release(bool is_alone) {
  assert(log_.end().v == 0);
  HardState hard = log_.hard_state().state();
  hard.standby.reset();
  hard.was_standby = true;
  hard.recovered = {};
  hard.recovering = false;
  if (is_alone) hard.formed.put({hard.member_uuid, "", 1, true});
  save(hard);
  raft::InitialLog initial = replica_.initial_log(log_.end());
  initial.memberships.reset({{}, {}, hard.formed});
  replica_.replace_core(std::move(initial));
  campaign();
}

void SiteRole::campaign() {
  replica_.core_->campaign();
  replica_.process();
}

}  // namespace gantry::replog
