// SPDX-License-Identifier: Apache-2.0
// The part of Site that describes this member.
#include <fmt/core.h>

#include "broker/control/site/site.h"
#include "errors/cause.h"
#include "replog/log_repair.h"
#include "storage/standby_store.h"

namespace gantry::broker {

// A copy from the log's start is usable once it has reached the set's first era. A copy from a
// snapshot must have reached that snapshot.
bool Site::has_whole_copy() const {
  const state::StateMachine& state = storage_.state();
  return !state.membership().membership.origin.empty() &&
         storage_.log().committed() >= state.applied();
}

StoreFacts Site::store_facts() const {
  const replog::Log& log = storage_.log();
  const replog::RaftStatus raft = storage_.raft();
  return {.log_end = log.end(),
          .log_term = std::max(log.term(), log.epochs().last_term()),
          .is_standby = is_standby(),
          .starts_alone = context_.config.raft_initial_members.empty(),
          .is_configured_primary =
              context_.config.site_role == config::SiteRole::kPrimary && !is_for_drill_,
          .raft_membership = raft.membership(),
          .raft_term = raft.term(),
          .is_elected = raft.is_elected(),
          .knows_leader = !raft.leader().empty(),
          .is_accepting = storage_.accepting(),
          .was_replaced = role().is_fenced(),
          .has_fork = follower_.fork().has_value(),
          .is_outdated = role().is_outdated(),
          .has_whole_copy = has_whole_copy(),
          .is_called = role().is_called(),
          .is_fed = follower_.is_flowing(),
          .has_feed_problem = !follower_.problem().empty(),
          .source = follower_.source(),
          .failed_source = follower_.failed_source()};
}

std::string Site::problem() const {
  if (own_.member.state == SiteState::kFenced && follower_.problem().empty()) {
    return numbered(
        Cause::kFenced,
        "this site may have messages that the primary lacks: run `gantry standby rejoin`");
  }
  if (const std::string text = corruption_problem(); !text.empty())
    return numbered(Cause::kDamagedLog, text);
  const std::string text = link_problem();
  return text.empty() ? text : numbered(Cause::kSiteLink, text);
}

// Corruption at this member that leaves the standby's copy incomplete.
std::string Site::corruption_problem() const {
  replog::Log& log = storage_.replica().log();
  if (is_standby()) {
    if (now_.leader() != nullptr || !log.truncated_tail().exceeds(log.end())) return {};
    return fmt::format("this copy ends at a corrupt record, and the later ones are only in {}",
                       log.truncated_tail().directory());
  }
  const SitePeer* const standby = now_.front(false);
  if (standby == nullptr || !standby->member.is_standby()) return {};
  const LogPosition copied(standby->member.end);
  const replog::LogRepair& repair = storage_.log_repair();
  if (!repair.is_damaged(copied, log.end()) && !repair.has_accepted_loss(copied, log.end()))
    return {};
  return fmt::format("site {} cannot copy past corrupt records at site {}", standby->member.site,
                     own_.member.site);
}

Result<void> Site::check_standby_supports(std::int32_t level) const {
  const SitePeer* const older = now_.peers.newest(
      [&](const SitePeer& peer) { return !peer.is_local && peer.supported_level < level; });
  if (older == nullptr) return {};
  return make_error(ErrorCode::kConflict,
                    fmt::format("site {} runs an older release, and could not take over any more: "
                                "upgrade it first",
                                older->member.site));
}

std::string Site::link_problem() const {
  if (!peers_.namesrv_problem().empty()) return peers_.namesrv_problem();
  if (membership().is_drill() || (!is_standby() && context_.config.site_peer.empty())) return {};
  if (role().is_outdated())
    return fmt::format(
        "the primary uses feature level {}, and this release supports {}: upgrade this site",
        role().level(), own_.supported_level);
  const SitePeer* const other =
      now_.peers.best([](const SitePeer& peer) { return !peer.is_local && !peer.address.empty(); },
                      [](const SitePeer& peer) { return peer.member.is_front; });
  if (other == nullptr) return peers_.link_problem();
  const std::string& site = other->member.site;
  if (!is_standby()) {
    if (!other->member.is_standby() || other->member.problem.empty()) return {};
    if (cause_in(other->member.problem) == Cause::kDamagedLog) return {};  // the feed will mend it
    return fmt::format("site {} reports: {}", site, other->member.problem);
  }
  if (!follower_.problem().empty()) return follower_.problem();
  if (const auto parity = check_access_parity(own_, *other); !parity) return parity.error().message;
  if (const SitePeer* const leading = now_.leader()) {
    if (cause_in(leading->member.problem) == Cause::kDamagedLog)
      return fmt::format("this site cannot copy past corrupt records at site {}", site);
    return leading->membership.origin.empty()
               ? fmt::format("site {} has not begun its first era yet", site)
               : storage_.log_repair().problem();
  }
  if (!other->member.is_standby()) return fmt::format("site {} has no leader", site);
  if (own_.member.state == SiteState::kSwitching) {
    constexpr std::int64_t kSwitchLastsUs = 15'000'000;
    if (context_.clock.steady_us() - era_changed_us_ < kSwitchLastsUs) return {};
    return "the members that were to take over have not begun: start them, or promote the former "
           "primary";
  }
  if (other->member.primary_site != own_.member.site &&
      other->member.state == SiteState::kFollowing)
    return fmt::format("site {} is a standby too: let sitePeer name site {}", site,
                       other->member.primary_site);
  if (own_.member.end > 0 || other->member.end > 0)
    return "neither site is the primary: promote the one that has the data";
  return context_.config.site_role != config::SiteRole::kPrimary
             ? "neither site is the primary: set siteRole=primary at one of them"
             : "waiting for all members of this broker set";
}

void Site::describe(SiteEvent event) {
  const config::BrokerConfig& config = context_.config;
  const replog::Log& log = storage_.log();
  if (own_.membership != membership()) {
    if (own_.rank() != membership().era().rank()) era_changed_us_ = context_.clock.steady_us();
    own_.membership = membership();
    own_.encoded_membership = membership().encode();
  }
  const LogPosition end = is_standby() ? log.end() : log.committed();
  own_.raft_address = raft_peers_.self().address;
  own_.file_bytes = log.file_bytes();
  own_.supported_level = storage_.state().supported_level();
  own_.access_checks = storage::access_checks_of(config);
  own_.permission = registrar_.own_perm();
  own_.last_term = log.epochs().term_before(end).v;
  own_.durable = log.durable().v;
  own_.is_leading = storage_.leading();
  own_.is_passive = storage_.raft().passive();
  own_.has_tier_place = !config.tier_place.empty();

  protocol::SiteMember& own = own_.member;
  own.cluster = config.broker_cluster_name;
  own.site = config.site_name;
  own.set = config.broker_name;
  own.id = log.member_uuid();
  own.address = context_.address;
  own.external_address = config.leader_external_address;
  now_.now_us = context_.clock.steady_us();
  now_.now_ms = context_.clock.wall_ms();
  now_.store = store_facts();
  own.state = machine_.observe(now_, event);
  own_.term = is_standby() ? machine_.front_term() : storage_.raft().term().v;
  own_.rejoin = machine_.consent();
  own.is_for_drill = is_for_drill_;
  fresh_.is_following = own.state == SiteState::kFollowing;
  own.is_front = machine_.claims_front() || own_.is_leading;
  own.end = end.v;
  const SitePeer* const later = now_.peers.newest(
      [&](const SitePeer& peer) { return is_standby() && peer.rank() > own_.rank(); });
  const raft::Era& era = (later == nullptr ? own_ : *later).membership.era();
  own.primary_site = own.is_primary() ? own.site : era.site;
  if (role().is_fenced() && later == nullptr) own.primary_site = peers_.remote_site();
  own.era = era.number;
  own.era_ms = era.wall_ms;
  const raft::Membership team = now_.team();
  own.members = std::ssize(team.members);
  own.members_expected = config.site_members > 0
                             ? config.site_members
                             : std::max<std::int64_t>(1, std::ssize(config.raft_initial_members));
  own_.team = is_standby() && machine_.claims_front() ? team.encode() : "";
  own.peer_site = peers_.remote_site();
  // Without a primary, the earlier sets stay listed, so that a promotion can name those it lacks.
  if (!is_standby() || now_.leader() != nullptr) own.peer_sets.clear();
  own.peer_primaries.clear();
  if (const auto& listing = now_.peers.remote_listing) {
    for (const protocol::SiteMember& member : *listing) {
      if (member.is_front && member.state == SiteState::kPrimary)
        own.peer_primaries.push_back(member.set);
      if (std::ranges::count(own.peer_sets, member.set) == 0) own.peer_sets.push_back(member.set);
    }
  }
  describe_lag();
  readiness_.describe(now_, own_);
  own.problem = problem();
}

void Site::describe_lag() {
  protocol::SiteMember& own = own_.member;
  const SitePeer* const other = now_.front(false);
  own.peer_state = other == nullptr ? SiteState::kUnknown : other->member.state;
  if (is_standby()) {
    own.as_of_ms = fresh_.as_of_ms;
    const SitePeer* const leading = now_.leader();
    const std::int64_t primary_end =
        std::max(fresh_.primary_end.v, leading == nullptr ? 0 : leading->member.end);
    own.lag_bytes = primary_end == 0
                        ? -1
                        : std::max<std::int64_t>(
                              0, primary_end - follower_.fork().value_or(LogPosition(own.end)).v);
  } else if (other != nullptr && other->member.is_standby()) {
    own.as_of_ms = other->member.as_of_ms;
    own.lag_bytes = other->member.lag_bytes;
    own.lag_ms = other->member.lag_ms;
    return;
  } else {
    own.lag_bytes = -1;
    if (membership().is_drill()) own.as_of_ms = 0;
  }
  own.lag_ms =
      own.as_of_ms == 0 ? -1 : std::max<std::int64_t>(0, context_.clock.wall_ms() - own.as_of_ms);
}

protocol::SiteMembers Site::local_members() const {
  if (!is_running()) return {};
  protocol::SiteMembers all{{own_.member}};
  for (const auto& [id, peer] : now_.peers.members) {
    if (peer.is_local) all.members.push_back(peer.member);
  }
  return all;
}

// A standby that has a copy stays ready without its primary, so that it can be promoted.
std::optional<NotReady> Site::obstacle() const {
  const protocol::SiteMember& own = own_.member;
  if (own.state != SiteState::kEmpty && own.state != SiteState::kCopying) return {};
  return NotReady{
      .text = own.problem.empty() ? "this member is copying the primary's log" : own.problem,
      .reason = own.problem.empty() ? reason::kCatchingUp : reason::kStandbyWaiting};
}

}  // namespace gantry::broker
