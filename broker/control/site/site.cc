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
constexpr std::int64_t kQuietStartUs = 2'000'000, kRouteLastsUs = 30'000'000;
// An election at the primary, or a switch, ends sooner. gRPC clients stay meanwhile.
constexpr std::int64_t kUnservedUs = 5'000'000;
// A standby checks permissions itself, so its table of users must be this recent.
constexpr std::int64_t kServingLagMsMax = 60'000;

}  // namespace

Site::Site(BrokerContext& context, runtime::Shard& shard, storage::Storage& storage,
           const RaftPeers& raft_peers, NamesrvRegistrar& registrar, Buckets& buckets,
           std::function<void(bool)> serve_grpc)
    : LifecycleListener(context.lifecycle, Stage::kFrontend),
      context_(context),
      storage_(storage),
      raft_peers_(raft_peers),
      registrar_(registrar),
      staged_(buckets.staged),
      serve_grpc_(std::move(serve_grpc)),
      peers_(context, shard, registrar, own_, [this] { step_soon(); }),
      follower_(context, shard, storage, feeds_, surplus_, fresh_, [this] { step_soon(); }),
      repair_(context, shard, own_),
      readiness_(context, buckets) {}

void Site::on_started() {
  if (context_.config.site_name.empty()) return;
  started_us_ = served_us_ = context_.clock.steady_us();
  machine_ = SiteMachine(started_us_);
  is_for_drill_ = storage::is_for_drill(context_.files, context_.config);
  repair_.start();
  if (is_standby()) fresh_.as_of_ms = storage_.log().last_store_time_ms();
  timer_ = context_.loop.every(kSitePeriod, [this] {
    step();
    // Only the timer may campaign, because each attempt causes another step.
    if (machine_.should_campaign(now_) && storage_.raft().role() != raft::Role::kCandidate)
      role().campaign();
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
  describe();
  if (!is_standby() && machine_.state() != SiteState::kDrill) {
    role().finish_handover();
    if (is_standby()) describe(note_left());
  }
  const auto act = [this](const auto& action) { return carry_out(action); };
  describe(std::visit(act, machine_.step(now_)));
  publish();
  repair_.set_source(now_.front(false), follower_);
  note_access_checks();
}

SiteEvent Site::carry_out(SiteMachine::Idle /*action*/) {
  follower_.close();
  return SiteEvent::kNone;
}

SiteEvent Site::carry_out(SiteMachine::Lead /*action*/) {
  name_era();
  readiness_.record_retention(now_);
  return SiteEvent::kNone;
}

SiteEvent Site::carry_out(SiteMachine::Yield action) {
  role().yield_to(action.to->membership);
  return note_left();
}

SiteEvent Site::carry_out(SiteMachine::Enter /*action*/) {
  enter(own_.membership);
  return SiteEvent::kCalled;
}

SiteEvent Site::carry_out(SiteMachine::Release /*action*/) {
  follower_.reset();
  role().release(now_.store.starts_alone);
  return SiteEvent::kReleased;
}

SiteEvent Site::carry_out(SiteMachine::Follow action) {
  follower_.follow(*action.source, action.consent);
  return SiteEvent::kNone;
}

SiteEvent Site::note_left() {
  fresh_ = {storage_.log().end(), storage_.log().last_store_time_ms()};
  feeds_.send();
  return SiteEvent::kLeft;
}

void Site::name_era() {
  const std::string& site = context_.config.site_name;
  raft::Membership named = now_.store.raft_membership;
  if (named.era().site == site || storage_.is_importing()) return;
  if (named.eras.empty()) {
    named = named.followed_by(
        {.number = 1, .id = replog::make_member_uuid(), .wall_ms = now_.now_ms}, named.members);
  }
  named.eras.back().site = site;
  storage_.replica().change_membership(named, [](const Result<void>&) {});  // the next step retries
}

void Site::enter(const raft::Membership& next) {
  follower_.reset();
  role().enter(next);
  feeds_.send();
}

// Remembers the primary's access control, so that a standby cannot restart with less.
void Site::note_access_checks() {
  const SitePeer* const primary = is_standby() ? now_.leader() : &own_;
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
  const SitePeer* const leading = is_standby() ? now_.leader() : nullptr;
  const bool is_front = machine_.claims_front();
  const bool forwards =
      leading != nullptr && !is_fenced() && has_current_state() && !has_weaker_access();
  leader_address_ = forwards ? leading->address : "";
  if (!is_standby() || forwards) served_us_ = now_us;
  serve_grpc_(!is_fenced() && now_us - served_us_ < kUnservedUs);
  replog::StandbyView view{forwards ? leading->member.id : "", Term(forwards ? leading->term : 0)};
  if (const SitePeer* const speaker = is_front ? &own_ : now_.front(true);
      is_front || (is_standby() && speaker != nullptr)) {
    view.front = speaker->member.id;
    view.front_term = Term(machine_.front_term());
  }
  storage_.replica().set_standby_view(view);

  if (leading != nullptr) leader_seen_us_ = now_us;
  if (!is_standby() || !is_front || now_us - leader_seen_us_ > kRouteLastsUs ||
      storage_.state().membership().membership.origin.empty()) {
    registrar_.set_other_site({});
  } else if (leading != nullptr && !leading->is_local) {
    registrar_.set_other_site(
        {{leading->address, Term(leading->term), static_cast<std::int32_t>(leading->permission)}});
  }

  if (!context_.config.site_peer.empty()) {
    const SitePeer* const standby = now_.front(false);
    const bool is_current = standby != nullptr && standby->member.state == SiteState::kFollowing &&
                            standby->rank() == own_.rank();
    storage_.set_standby_end(LogPosition(is_current ? standby->durable : 0));
  }

  std::string news =
      fmt::format("state={} front={} leading={} era={} primary={}", state_name(own.state),
                  own.is_front, own_.is_leading, own.era, own.primary_site);
  const bool has_news = news != announced_;
  if (has_news) kSiteLog.info("{}", announced_ = std::move(news));
  if (!has_news &&
      now_us - polled_us_ < (now_us - era_changed_us_ < kHurryForUs ? kHurriedPollUs : kPollUs))
    return;
  polled_us_ = now_us;
  own_.member.surplus_files = surplus_.files();
  if (now_us - started_us_ > kQuietStartUs &&
      std::exchange(logged_problem_, own.problem) != own.problem && !own.problem.empty())
    kSiteLog.warn("{}", own.problem);
  peers_.poll();
}

const protocol::SiteStatus& Site::exchange(protocol::SiteStatus theirs) {
  peers_.hear(std::move(theirs));
  return own_;
}

}  // namespace gantry::broker
