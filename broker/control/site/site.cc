// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/site.h"

#include <fmt/core.h>

#include "logging/log.h"
#include "storage/standby_store.h"

namespace gantry::broker {
namespace {

constexpr Logger kSiteLog("site");
constexpr std::chrono::milliseconds kSitePeriod{100};
constexpr std::int64_t kPollUs = 1'000'000, kHurriedPollUs = 90'000, kHurryForUs = 3'000'000;
// A member that has just started waits this long for its peers to appear.
constexpr std::int64_t kDiscoveryUs = 2'000'000, kUnreachableSiteUs = 8'000'000;
constexpr std::int64_t kUnfitFrontUs = 5'000'000, kRouteLastsUs = 30'000'000;
// A standby checks permissions itself, so its table of users must be this recent.
constexpr std::int64_t kServingLagMsMax = 60'000;

auto fitness(const SitePeer& peer) {
  const std::string& state = peer.member.state;
  return std::tuple(!peer.is_passive, state != site_state::kEmpty && state != site_state::kCopying,
                    !peer.member.peer_state.empty());
}

auto log_order(const SitePeer& peer) {
  return std::tuple(peer.rank(), peer.last_term, peer.member.end);
}

}  // namespace

Site::Site(BrokerContext& context, runtime::Shard& shard, storage::Storage& storage,
           const RaftPeers& raft_peers, NamesrvRegistrar& registrar, const StagedUpload& staged)
    : LifecycleListener(context.lifecycle, Stage::kFrontend),
      context_(context),
      storage_(storage),
      raft_peers_(raft_peers),
      registrar_(registrar),
      staged_(staged),
      peers_(context, shard, registrar, own_, [this] { step_soon(); }),
      follower_(context, shard, storage, feeds_, surplus_, fresh_, [this] { step_soon(); }),
      repair_(context, shard, own_) {}

void Site::on_started() {
  if (context_.config.site_name.empty()) return;
  started_us_ = context_.clock.steady_us();
  repair_.start();
  if (is_standby()) fresh_.as_of_ms = storage_.log().last_store_time_ms();
  timer_ = context_.loop.every(kSitePeriod, [this] {
    step();
    campaign();
  });
  describe();
  step_soon();
}

void Site::on_stopping() {
  timer_.reset();
  follower_.reset();
}

void Site::step_soon() {
  if (!is_running() || std::exchange(is_step_posted_, true)) return;
  context_.loop.post(lifetime_.guard([this] {
    is_step_posted_ = false;
    if (is_running()) step();
  }));
}

void Site::step() {
  adopt_consent();
  is_standby() ? act_as_standby() : act_as_primary();
  describe();
  publish();
  repair_.set_source(front(false), follower_);
  note_access_checks();
}

const SitePeer* Site::leader() const {
  return peers_.newest([&](const SitePeer& peer) {
    return peer.is_leading && !peer.address.empty() && peer.rank() >= lineage().era().rank();
  });
}

const SitePeer* Site::front(bool is_local) const {
  return peers_.newest([&](const SitePeer& peer) {
    return peer.is_local == is_local && peer.member.is_front && !peer.address.empty();
  });
}

void Site::act_as_primary() {
  const replog::RaftStatus raft = storage_.raft();
  const bool was_elected = raft.is_elected(),
             is_member = raft.membership().find(raft.self()) != nullptr;
  front_term_ = std::max(front_term_, raft.term().v);
  if (storage_.leading() || (!was_elected && !raft.leader().empty())) is_front_ = false;
  // Without an origin, only this site's members are known to belong to the same set.
  const SitePeer* const newest = peers_.newest([&](const SitePeer& peer) {
    if (!lineage().origin.empty()) return peer.membership.origin == lineage().origin;
    return peer.is_local && (!is_member || raft.membership().find(peer.member.id) != nullptr);
  });
  // A member that has joined this site's era meets earlier eras while it catches up.
  const bool is_replaced = newest != nullptr && newest->rank() > lineage().era().rank() &&
                           (newest->membership.era().site != own_.member.site ||
                            (is_member && newest->membership.era().number > 1 &&
                             newest->rank() > raft.membership().era().rank()));
  role().finish_handover();
  if (is_replaced && !is_standby()) role().yield_to(newest->membership);
  if (is_standby()) {
    is_front_ = was_elected;
    was_fittest_us_ = context_.clock.steady_us();
    fresh_ = {storage_.log().end(), storage_.log().last_store_time_ms()};
    return feeds_.send();
  }
  if (storage_.accepting()) name_era();
}

// The front of a new era does not wait for an election timeout. Only the timer may call this,
// because each attempt causes another step.
void Site::campaign() {
  const replog::RaftStatus raft = storage_.raft();
  if (is_front_ && !is_standby() && raft.leader().empty() &&
      raft.role() != raft::Role::kCandidate && context_.clock.steady_us() < campaign_until_us_)
    role().campaign();
}

void Site::name_era() {
  const raft::Core& core = storage_.replica().core();
  const std::string& site = context_.config.site_name;
  if (core.membership().era().site == site ||
      storage_.state().feature_level() < state::kSitesLevel || storage_.is_importing())
    return;
  raft::Membership named = core.membership();
  if (named.eras.empty())
    named = named.followed_by(next_era(raft::Era::Kind::kFirst, site), named.members);
  named.eras.back().site = site;
  storage_.replica().change_membership(named, [](const Result<void>&) {});  // the next step retries
}

void Site::act_as_standby() {
  const SitePeer* const newest = peers_.newest([](const SitePeer&) { return true; });
  const bool is_outranked = newest != nullptr && newest->rank() > lineage().era().rank();
  if (role().is_called() && !is_outranked && !is_fenced() && has_whole_copy())
    return enter(raft::Membership(lineage()));
  if (storage_.log().end().v == 0 && lineage().members.empty()) {
    const bool is_alone = context_.config.raft_initial_members.empty();
    const bool joins = !is_alone && peers_.newest([&](const SitePeer& peer) {
      return peer.is_local && peer.member.is_primary() && peer.rank() == newest->rank();
    }) != nullptr;
    if (joins || should_found_set()) {
      follower_.reset();
      is_front_ = false;
      return role().release(is_alone);
    }
  }
  choose_front();
  if (const SitePeer* const source = choose_source())
    return follower_.follow(*source, consent_for(*source));
  follower_.close();
}

// An empty set takes its role from the data at both sites. siteRole counts only if there is none.
bool Site::should_found_set() const {
  const std::int64_t age_us = context_.clock.steady_us() - started_us_;
  if (!peers_.local_listing() ||
      age_us < (peers_.remote_listing() ? kDiscoveryUs : kUnreachableSiteUs))
    return false;
  std::int64_t present = 1;
  for (const auto& [id, peer] : peers_.all()) {
    if (peer.member.end > 0 || peer.member.is_primary()) return false;
    present += peer.is_local ? 1 : 0;
  }
  bool is_primary_site = context_.config.site_role == config::SiteRole::kPrimary;
  for (const auto* listing : {&peers_.local_listing(), &peers_.remote_listing()}) {
    for (const protocol::SiteMember& member : listing->value_or(SitePeers::Listing())) {
      if (member.primary_site.empty()) continue;
      if (member.set == own_.member.set || member.primary_site != own_.member.site) return false;
      is_primary_site = true;
    }
  }
  return is_primary_site && present >= own_.member.members_expected;
}

void Site::enter(const raft::Membership& membership) {
  follower_.reset();
  role().enter(membership);
  feeds_.send();
  campaign_until_us_ = context_.clock.steady_us() + kHurryForUs;
}

// The front keeps its role while it is fit, because external addresses follow it. Two fronts at
// once are harmless, and the later claim wins.
void Site::choose_front() {
  const std::int64_t now_us = context_.clock.steady_us();
  const auto order = [](const SitePeer& peer) {
    return std::tuple(fitness(peer), log_order(peer), peer.member.id);
  };
  const SitePeer* const rival = peers_.best(
      [](const SitePeer& peer) { return peer.is_local && peer.member.is_standby(); }, order);
  // Fenced members copy nothing from each other, so the one with the longest log must speak.
  const bool has_less = rival != nullptr && is_fenced() &&
                        rival->member.state == site_state::kFenced &&
                        fitness(*rival) == fitness(own_) && log_order(*rival) > log_order(own_);
  if (rival == nullptr || (fitness(*rival) <= fitness(own_) && !has_less)) was_fittest_us_ = now_us;
  if (const SitePeer* const other = front(true)) {
    if (other->member.is_primary()
            ? other->rank() >= own_.rank()
            : std::tie(other->term, other->member.id) > std::tie(front_term_, own_.member.id))
      is_front_ = false;
    if (!is_front_) front_term_ = std::max(front_term_, other->term);
  } else if (is_front_) {
    is_front_ = now_us - was_fittest_us_ <= (own_.is_passive ? 0 : kUnfitFrontUs);
  } else if ((now_us - started_us_ >= kDiscoveryUs || own_.member.members_expected == 1) &&
             (rival == nullptr || order(own_) > order(*rival))) {
    is_front_ = true;
    front_term_ =
        1 + std::max({front_term_, storage_.log().term().v, rival == nullptr ? 0 : rival->term});
  }
}

const SitePeer* Site::choose_source() const {
  const auto can_serve = [&](const SitePeer& peer) {
    const std::string& state = peer.member.state;
    return !peer.address.empty() && !peer.membership.origin.empty() &&
           peer.rank() >= lineage().era().rank() && state != site_state::kFenced &&
           state != site_state::kRejoining && state != site_state::kJoining &&
           check_access_parity(own_, peer).has_value();
  };
  // Only the front fetches from the other site, so that each byte crosses once.
  if (!is_front_) {
    const SitePeer* const local = front(true);
    if (local == nullptr || local->member.state == site_state::kEmpty) return nullptr;
    if (can_serve(*local) && !follower_.has_failed_lately(local->member.id)) return local;
  }
  if (const SitePeer* const leading = leader(); leading != nullptr && can_serve(*leading))
    return leading;
  const SitePeer* const longest = peers_.best(can_serve, [&](const SitePeer& peer) {
    return std::pair(log_order(peer), peer.member.id == follower_.source());
  });
  return longest != nullptr &&
                 (log_order(*longest) > log_order(own_) || longest->member.id == follower_.source())
             ? longest
             : nullptr;
}

// A consent to rejoin spreads to the site's members for ten minutes, and covers no later fork.
void Site::adopt_consent() {
  constexpr std::int64_t kSpreadsForMs = 600'000;
  if (fresh_.is_following && own_.member.as_of_ms > own_.rejoin_ms)
    spent_consent_ms_ = own_.rejoin_ms;
  for (const auto& [id, peer] : peers_.all()) {
    if (!peer.is_local ||
        peer.rejoin_ms <= std::max(own_.rejoin_ms, context_.clock.wall_ms() - kSpreadsForMs))
      continue;
    own_.rejoin_era = peer.rejoin_era;
    own_.rejoin_ms = peer.rejoin_ms;
    own_.rejoin_accepts_loss = peer.rejoin_accepts_loss;
  }
}

FeedFollower::Consent Site::consent_for(const SitePeer& source) const {
  using enum FeedFollower::Consent;
  if (source.membership.era().id != own_.rejoin_era || own_.rejoin_ms == spent_consent_ms_)
    return kNone;
  return own_.rejoin_accepts_loss ? kRejoinWithLoss : kRejoin;
}

// Remembers the primary's access control, so that a standby cannot restart with less.
void Site::note_access_checks() {
  const SitePeer* const primary = is_standby() ? leader() : &own_;
  if (primary == nullptr || primary->access_checks == noted_access_checks_) return;
  noted_access_checks_ = primary->access_checks;
  if (const auto saved =
          storage::require_access_checks(context_.files, context_.config, noted_access_checks_);
      !saved)
    kSiteLog.warn("the primary's access control is not recorded: {}", saved.error().message);
}

bool Site::has_weaker_access() const {
  return noted_access_checks_ > 0 && (noted_access_checks_ & ~own_.access_checks) != 0;
}

bool Site::has_current_state() const {
  return !role().is_outdated() && has_whole_copy() &&
         context_.clock.wall_ms() - fresh_.as_of_ms < kServingLagMsMax;
}

Verdict Site::admit(protocol::RequestCode code) const {
  using enum protocol::RequestCode;
  // A forwarded gRPC call is served only by a leader.
  static constexpr std::array kWithoutData = {kExchangeSiteStatus,
                                              kOpenFeed,
                                              kReadFeed,
                                              kChangeSite,
                                              kGetBrokerConfig,
                                              kUpdateBrokerConfig,
                                              kGetBrokerRuntimeInfo,
                                              kHeartBeat,
                                              kUnregisterClient,
                                              kGrpcCall};
  static constexpr std::array kRescues = {kReadSurplus, kReadLog, kReadState, kReadSegment};
  if (!is_standby() || std::ranges::count(kWithoutData, code) > 0) return {};
  const auto closed = [](Cause cause, const std::string& why) {
    return refuse(protocol::ResponseCode::kServiceNotAvailable, cause,
                  "service not available now: " + why);
  };
  if (has_weaker_access())
    return closed(Cause::kSiteLink, "this standby has weaker access control than its primary");
  if (std::ranges::count(kRescues, code) > 0) return {};
  // Consumers must not see offsets that the primary gives to other messages.
  if (is_fenced()) return closed(Cause::kFenced, "another site is the primary");
  if (!has_current_state())
    return closed(Cause::kSiteLink, "this standby is too far behind its primary");
  return {};
}

// Passes the step's results on to forwarding, registration, tiered storage and the peers.
void Site::publish() {
  const std::int64_t now_us = context_.clock.steady_us();
  const protocol::SiteMember& own = own_.member;
  const SitePeer* const leading = is_standby() ? leader() : nullptr;
  const bool forwards =
      leading != nullptr && !is_fenced() && has_current_state() && !has_weaker_access();
  leader_address_ = forwards ? leading->address : "";
  replog::StandbyView view{forwards ? leading->member.id : "", Term(forwards ? leading->term : 0)};
  if (const SitePeer* const speaker = is_front_ ? &own_ : front(true);
      is_front_ || (is_standby() && speaker != nullptr)) {
    view.front = speaker->member.id;
    view.front_term = Term(front_term_);
  }
  storage_.replica().set_standby_view(view);

  if (leading != nullptr) leader_seen_us_ = now_us;
  if (!is_standby() || !is_front_ || now_us - leader_seen_us_ > kRouteLastsUs ||
      storage_.state().membership().membership.origin.empty()) {
    registrar_.set_other_site({});
  } else if (leading != nullptr && !leading->is_local) {
    registrar_.set_other_site(
        {{leading->address, Term(leading->term), static_cast<std::int32_t>(leading->permission)}});
  }

  if (!context_.config.site_peer.empty()) {
    const SitePeer* const standby = front(false);
    const bool is_current = standby != nullptr && standby->member.state == site_state::kFollowing &&
                            standby->rank() == own_.rank();
    storage_.set_standby_end(LogPosition(is_current ? standby->durable : 0));
  }

  std::string news = fmt::format("state={} front={} leading={} era={} primary={}", own.state,
                                 own.is_front, own_.is_leading, own.era, own.primary_site);
  const bool has_news = news != announced_;
  if (has_news) kSiteLog.info("{}", announced_ = std::move(news));
  if (!has_news &&
      now_us - polled_us_ < (now_us - era_changed_us_ < kHurryForUs ? kHurriedPollUs : kPollUs))
    return;
  polled_us_ = now_us;
  own_.member.surplus_files = surplus_.files();
  if (now_us - started_us_ > kDiscoveryUs &&
      std::exchange(logged_problem_, own.problem) != own.problem && !own.problem.empty())
    kSiteLog.warn("{}", own.problem);
  peers_.poll();
}

const protocol::SiteStatus& Site::exchange(protocol::SiteStatus theirs) {
  peers_.hear(std::move(theirs));
  return own_;
}

}  // namespace gantry::broker
