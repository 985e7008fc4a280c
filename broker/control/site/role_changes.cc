// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/role_changes.h"

#include <fmt/core.h>

#include <algorithm>
#include <cassert>

#include "errors/cause.h"
#include "replog/site_role.h"

namespace gantry::broker {
namespace {

// Clients wait while the standby copies the rest.
constexpr std::int64_t kSwitchLagBytesMax = 64 << 20;

template <class... Args>
std::unexpected<Error> keeps_role(fmt::format_string<Args...> why, Args&&... arguments) {
  return make_error(ErrorCode::kConflict, Cause::kSiteChangeRefused,
                    fmt::format(why, std::forward<Args>(arguments)...));
}

std::unexpected<Error> try_later(std::string why) {
  return make_error(ErrorCode::kBusy, Cause::kSiteChangeRefused, std::move(why));
}

Result<void> check_takeover(const SitePicture& now, const CommandFacts& facts,
                            const SitePeer& front, const protocol::ChangeSiteHeader& wanted) {
  const protocol::SiteMember& member = front.member;
  const auto is_for_drill = [&](const SitePeer& peer) {
    return peer.member.site == member.site && peer.member.is_for_drill;
  };
  if (wanted.action != "drill" &&
      (is_for_drill(front) || now.peers.newest(is_for_drill) != nullptr)) {
    return keeps_role(
        "site {} is installed for a drill, so it cannot become the primary: use `gantry standby "
        "promote --drill`",
        member.site);
  }
  if (member.members < member.members_expected && !wanted.gives_up_missing) {
    auto refusal = keeps_role(
        "only {} of the {} members at site {} can take over: start or upgrade the others, or add "
        "--give-up-missing",
        member.members, member.members_expected, member.site);
    // The primary hears of a restarted member later than its site does, so a switch waits.
    return now.store.is_standby ? refusal : try_later(refusal.error().message);
  }
  if (facts.is_tiered && !front.has_tier_place)
    return keeps_role("site {} needs tierPlace, because this broker set offloads messages",
                      member.site);
  return {};
}

// The differences can be a second old, so a refusal is not final.
Result<void> check_ready(const SitePicture& now, const SitePeer& standby) {
  std::string blocking;
  for (const protocol::SiteDifference& difference : now.own.member.differences) {
    if (difference.blocks_switch) blocking += (blocking.empty() ? "" : "; ") + difference.text;
  }
  if (!blocking.empty()) {
    return try_later(fmt::format("site {} would delete, strand or expose messages: {}",
                                 standby.member.site, blocking));
  }
  if (standby.is_checking_bucket)
    return try_later(fmt::format("site {} has not read the bucket yet", standby.member.site));
  return {};
}

Result<void> check_site_promotion(const SitePicture& now, const CommandFacts& facts,
                                  bool is_drill) {
  const protocol::SiteMember& own = now.own.member;
  const SitePeer* const leader = now.leader();
  if (now.store.is_outdated) return keeps_role("{}", facts.link_problem);
  if (!now.store.has_whole_copy)
    return keeps_role("this site has no complete copy of the broker set");
  if (facts.has_weaker_access)
    return keeps_role("this site has weaker access control than its primary");
  if (leader != nullptr && now.store.is_fenced())
    return keeps_role("site {} is the primary: use `gantry standby rejoin`", leader->member.site);
  if (!is_drill && leader != nullptr)
    return keeps_role(
        "site {} is still the primary: use `gantry standby switch`, which loses nothing",
        leader->member.site);
  if (leader == nullptr && own.peer_state == SiteState::kFollowing)
    return try_later(facts.link_problem);
  if (is_drill && leader == nullptr && !own.is_for_drill)
    return keeps_role(
        "a drill needs siteRole=drill, or a reachable primary to confirm that this site is not its "
        "standby");
  if (is_drill && leader != nullptr && leader->member.peer_site == own.site) {
    return keeps_role(
        "this site is the primary's standby, so clients may use its NameServers: run the drill on "
        "a further standby");
  }
  const auto is_ahead = [&](const SitePeer& peer) {
    const bool is_comparable = (peer.member.state == SiteState::kFenced) == now.store.is_fenced();
    return peer.is_local && is_comparable && peer.log_order() > now.own.log_order();
  };
  if (!own.is_front || now.peers.newest(is_ahead) != nullptr)
    return try_later("this member is not the front, or another one has a longer log");
  if (!is_drill && facts.is_checking_bucket)
    return try_later("the bucket is being searched for later recovery points");
  return {};
}

// Two primaries must never have the same rank, and NameServers must prefer the later one's terms.
// Let n be the latest era that this member has heard of, and t its highest term. Unseen, the other
// site can have begun
//   era n + 1 by a switch, with terms from t + kTermsAhead on, or
//   era n + 2 by a promotion, with terms from t + 3 * kTermsAhead on.
// The second matters only if it has fenced this member, which then knows that it happened. So
//   number > n + unseen, and first term = term + kTermsAhead > t + 2 * unseen * kTermsAhead,
// which leaves the unseen era kTermsAhead elections.
raft::Era promotion_era(const SitePicture& now, const CommandFacts& facts, bool is_drill) {
  const std::int64_t unseen = now.store.was_replaced ? 2 : 1;
  const raft::Era& last = now.own.membership.era();
  raft::Era era{
      .number = now.own.member.era + unseen + 1,
      .id = facts.era_id,
      .kind = is_drill ? raft::Era::Kind::kDrill : raft::Era::Kind::kPromotion,
      .site = now.own.member.site,
      .fork = now.store.log_end,
      .term = std::max(now.store.log_term, last.term) + 2 * unseen * replog::SiteRole::kTermsAhead,
      .wall_ms = now.now_ms};
  assert(era.number > last.number + unseen);
  return era;
}

}  // namespace

PlannedChange plan_switch(const SitePicture& now, const CommandFacts& facts,
                          const protocol::ChangeSiteHeader& wanted) {
  const protocol::SiteMember& own = now.own.member;
  const raft::Handover& pending = now.store.raft_membership.handover;
  if ((pending ? pending.era.site : own.primary_site) == wanted.to && !wanted.to.empty())
    return std::nullopt;
  if (!now.store.is_accepting) return try_later("the primary has no reachable leader");
  const SitePeer* const standby = now.front(false);
  if (standby == nullptr)
    return try_later("the primary does not reach a standby: " + facts.peers_problem);
  const protocol::SiteMember& member = standby->member;
  if (member.site != wanted.to)
    return keeps_role("the sites are {} and {}, and not '{}'", own.site, member.site, wanted.to);
  if (standby->supported_level < facts.feature_level)
    return keeps_role("site {} runs an older release: upgrade it first", member.site);
  if (member.state != SiteState::kFollowing || standby->rank() != now.own.rank())
    return try_later(fmt::format("site {} is {}, and must be following. {}", member.site,
                                 state_name(member.state), member.problem));
  if (!facts.corruption.empty()) return keeps_role("{}", facts.corruption);
  if (member.lag_bytes > kSwitchLagBytesMax)
    return try_later(fmt::format("site {} is {} bytes behind", member.site, member.lag_bytes));
  if (facts.is_staging) return try_later("restored segments are still being uploaded");
  GANTRY_TRY(check_access_parity(now.own, *standby));
  GANTRY_TRY(check_takeover(now, facts, *standby, wanted));
  GANTRY_TRY(check_ready(now, *standby));
  auto successors = GANTRY_TRY(raft::Membership::decode(standby->team));
  if (!facts.raft_obstacle.empty()) return try_later(facts.raft_obstacle);
  if (wanted.only_checks) return std::nullopt;
  raft::Membership last = now.store.raft_membership;
  last.handover = {{.number = now.own.membership.era().number + 1,
                    .id = facts.era_id,
                    .kind = raft::Era::Kind::kSwitch,
                    .site = member.site,
                    .wall_ms = now.now_ms},
                   std::move(successors.members)};
  return last;
}

PlannedChange plan_promotion(const SitePicture& now, const CommandFacts& facts,
                             const protocol::ChangeSiteHeader& wanted) {
  const bool is_drill = wanted.action == "drill";
  if (!now.store.is_standby) {
    if (is_drill == now.own.membership.is_drill()) return std::nullopt;
    return is_drill ? keeps_role("this site is the primary")
                    : keeps_role("a drill cannot become the primary");
  }
  // A drill site gets its own refusal, whatever else is wrong.
  if (now.own.member.is_for_drill) GANTRY_TRY(check_takeover(now, facts, now.own, wanted));
  GANTRY_TRY(check_site_promotion(now, facts, is_drill));
  GANTRY_TRY(check_takeover(now, facts, now.own, wanted));
  if (wanted.only_checks) return std::nullopt;
  if (!is_drill && !wanted.accepts_loss) return keeps_role("a promotion needs --accept-loss");
  return now.own.membership.followed_by(promotion_era(now, facts, is_drill), now.team().members);
}

Result<std::string> plan_rejoin(const SitePicture& now, const CommandFacts& facts) {
  if (now.own.membership.is_drill())
    return keeps_role("a drill cannot rejoin: empty its stores instead");
  const SitePeer* const leader = now.own.is_leading ? &now.own : now.leader();
  if (leader == nullptr)
    return try_later("the primary has no reachable leader: " + facts.link_problem);
  return leader->membership.era().id;
}

}  // namespace gantry::broker
