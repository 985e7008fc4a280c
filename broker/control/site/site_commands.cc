// SPDX-License-Identifier: Apache-2.0
// The part of Site that carries out an operator's commands. Each of them can be repeated.
#include <fmt/core.h>

#include "broker/control/site/site.h"
#include "errors/cause.h"
#include "protocol/request_fields.h"

namespace gantry::broker {
namespace {

// Clients wait while the standby copies the rest.
constexpr std::int64_t kSwitchLagBytesMax = 64 << 20;
constexpr std::size_t kGroupsToResetMax = 100;

template <class... Args>
std::unexpected<Error> keeps_role(fmt::format_string<Args...> why, Args&&... arguments) {
  return make_error(ErrorCode::kConflict, Cause::kSiteChangeRefused,
                    fmt::format(why, std::forward<Args>(arguments)...));
}

std::unexpected<Error> try_later(std::string why) {
  return make_error(ErrorCode::kBusy, Cause::kSiteChangeRefused, std::move(why));
}

}  // namespace

void Site::change(const protocol::ChangeSiteHeader& wanted, const Changed& done) {
  describe();
  protocol::SiteMember before = own_.member;
  Result<void> begun;
  if (wanted.action == "switch") {
    if (const SitePeer* const leading = leader();
        is_standby() && leading != nullptr && leading->member.site != wanted.to) {
      return peers_.call(*leading, make_request(protocol::RequestCode::kChangeSite, wanted),
                         [done, before](const Result<protocol::Command>& response) {
                           const auto relayed = successful(response);
                           relayed ? done(before) : done(std::unexpected(relayed.error()));
                         });
    }
    begun = hand_over(wanted);
  } else if (wanted.action == "promote" || wanted.action == "drill") {
    for (const auto& group : state::groups_with_own_offsets(storage_.state())) {
      if (before.groups_to_reset.size() < kGroupsToResetMax)
        before.groups_to_reset.push_back(group);
    }
    begun = promote(wanted);
  } else if (wanted.action == "rejoin") {
    begun = rejoin(wanted);
  } else {
    begun =
        make_error(ErrorCode::kInvalidArgument, "action must be switch, promote, drill or rejoin");
  }
  step_soon();
  begun ? done(before) : done(std::unexpected(begun.error()));
}

raft::Era Site::next_era(raft::Era::Kind kind, std::string site) const {
  return {.number = lineage().era().number + 1,
          .id = replog::make_member_uuid(),
          .kind = kind,
          .site = std::move(site),
          .wall_ms = context_.clock.wall_ms()};
}

Result<void> Site::check_takeover(const SitePeer& front, bool gives_up_missing) const {
  const protocol::SiteMember& member = front.member;
  if (member.members < member.members_expected && !gives_up_missing) {
    auto refusal = keeps_role(
        "only {} of the {} members at site {} can take over: start or upgrade the others, or add "
        "--give-up-missing",
        member.members, member.members_expected, member.site);
    // The primary hears of a restarted member later than its site does, so a switch waits.
    return is_standby() ? refusal : try_later(refusal.error().message);
  }
  if (storage_.state().tier().is_enabled() && !front.has_tier_place)
    return keeps_role("site {} needs tierPlace, because this broker set offloads messages",
                      member.site);
  return {};
}

Result<void> Site::hand_over(const protocol::ChangeSiteHeader& wanted) {
  const raft::Core& core = storage_.replica().core();
  const auto& pending = core.membership().handover;
  if ((pending ? pending.era.site : own_.member.primary_site) == wanted.to && !wanted.to.empty())
    return {};
  if (!storage_.accepting()) return try_later("the primary has no reachable leader");
  const SitePeer* const standby = front(false);
  if (standby == nullptr)
    return try_later("the primary does not reach a standby: " + peers_.link_problem());
  const protocol::SiteMember& member = standby->member;
  if (member.site != wanted.to)
    return keeps_role("the sites are {} and {}, and not '{}'", own_.member.site, member.site,
                      wanted.to);
  if (standby->supported_level < storage_.state().feature_level())
    return keeps_role("site {} runs an older release: upgrade it first", member.site);
  if (member.state != site_state::kFollowing || standby->rank() != own_.rank())
    return try_later(fmt::format("site {} is {}, and must be following. {}", member.site,
                                 member.state, member.problem));
  if (const std::string text = corruption_problem(); !text.empty()) return keeps_role("{}", text);
  if (member.lag_bytes > kSwitchLagBytesMax)
    return try_later(fmt::format("site {} is {} bytes behind", member.site, member.lag_bytes));
  if (!staged_.is_done()) return try_later("restored segments are still being uploaded");
  GANTRY_TRY(check_access_parity(own_, *standby));
  GANTRY_TRY(check_takeover(*standby, wanted.gives_up_missing));
  auto successors = raft::Membership::decode(standby->team);
  if (!successors) return std::unexpected(successors.error());
  raft::Membership last = core.membership();
  if (const auto may = core.may_change(last); !may) return try_later(may.error().message);
  if (wanted.only_checks) return {};
  last.handover = {next_era(raft::Era::Kind::kSwitch, member.site), std::move(successors->members)};
  storage_.offsets().flush([](const Result<void>&) {});
  // If the record is lost with this term, the roles stay, and the caller repeats its request.
  storage_.replica().change_membership(last, [](const Result<void>&) {});
  return {};
}

Result<void> Site::check_promotion(bool is_drill) const {
  if (role().is_outdated()) return keeps_role("{}", link_problem());
  if (!has_whole_copy()) return keeps_role("this site has no complete copy of the broker set");
  const SitePeer* const leading = leader();
  if (has_weaker_access())
    return keeps_role("this site has weaker access control than its primary");
  if (leading != nullptr && is_fenced())
    return keeps_role("site {} is the primary: use `gantry standby rejoin`", leading->member.site);
  if (!is_drill && leading != nullptr)
    return keeps_role(
        "site {} is still the primary: use `gantry standby switch`, which loses nothing",
        leading->member.site);
  if (leading == nullptr && own_.member.peer_state == site_state::kFollowing)
    return try_later(link_problem());
  if (is_drill && leading == nullptr)
    return keeps_role(
        "a drill needs a reachable primary, to confirm that this site is not its standby");
  if (is_drill && leading->member.peer_site == own_.member.site) {
    return keeps_role(
        "this site is the primary's standby, so clients may use its NameServers: run the drill on "
        "a further standby");
  }
  const auto is_ahead = [&](const SitePeer& peer) {
    const bool is_comparable = (peer.member.state == site_state::kFenced) == is_fenced();
    return peer.is_local && is_comparable &&
           std::tuple(peer.rank(), peer.last_term, peer.member.end) >
               std::tuple(own_.rank(), own_.last_term, own_.member.end);
  };
  if (!is_front_ || peers_.newest(is_ahead) != nullptr)
    return try_later("this member is not the front, or another one has a longer log");
  return {};
}

Result<void> Site::promote(const protocol::ChangeSiteHeader& wanted) {
  const bool is_drill = wanted.action == "drill";
  if (!is_standby()) {
    if (is_drill == lineage().is_drill()) return {};
    return is_drill ? keeps_role("this site is the primary")
                    : keeps_role("a drill cannot become the primary");
  }
  GANTRY_TRY(check_promotion(is_drill));
  GANTRY_TRY(check_takeover(own_, wanted.gives_up_missing));
  if (wanted.only_checks) return {};
  if (!is_drill && !wanted.accepts_loss) return keeps_role("a promotion needs --accept-loss");
  raft::Era era =
      next_era(is_drill ? raft::Era::Kind::kDrill : raft::Era::Kind::kPromotion, own_.member.site);
  // This outranks what the other site may have begun unseen: a switch, or a promotion that fenced
  // this site.
  const std::int64_t unseen = role().is_fenced() ? 2 : 1;
  era.number = own_.member.era + unseen + 1;
  era.fork = storage_.log().end();
  era.term =
      std::max({storage_.log().epochs().last_term(), storage_.log().term(), lineage().era().term}) +
      2 * unseen * replog::SiteRole::kTermsAhead;
  enter(lineage().followed_by(std::move(era), voters_of(team()).members));
  return {};
}

Result<void> Site::rejoin(const protocol::ChangeSiteHeader& wanted) {
  if (lineage().is_drill()) return keeps_role("a drill cannot rejoin: empty its stores instead");
  const SitePeer* const leading = own_.is_leading ? &own_ : leader();
  if (leading == nullptr)
    return try_later("the primary has no reachable leader: " + link_problem());
  if (wanted.only_checks) return {};
  own_.rejoin_era = leading->membership.era().id;
  own_.rejoin_ms = context_.clock.wall_ms();
  own_.rejoin_accepts_loss = wanted.accepts_loss;
  return {};
}

}  // namespace gantry::broker
