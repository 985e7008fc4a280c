// SPDX-License-Identifier: Apache-2.0
// The part of Site that carries out an operator's commands. Each of them can be repeated.
#include "broker/control/site/site.h"
#include "protocol/request_fields.h"

namespace gantry::broker {
namespace {

constexpr std::size_t kGroupsToResetMax = 100;

}  // namespace

void Site::change(const protocol::ChangeSiteHeader& wanted, const Changed& done) {
  describe();
  protocol::SiteMember before = own_.member;
  if (const SitePeer* const leader = now_.leader(); wanted.action == "switch" && is_standby() &&
                                                    leader != nullptr &&
                                                    leader->member.site != wanted.to) {
    return peers_.call(*leader, make_request(protocol::RequestCode::kChangeSite, wanted),
                       [done, before](const Result<protocol::Command>& response) {
                         const auto relayed = successful(response);
                         relayed ? done(before) : done(std::unexpected(relayed.error()));
                       });
  }
  if (wanted.action == "promote" || wanted.action == "drill") {
    before.groups_to_reset = state::groups_with_own_offsets(storage_.state());
    before.groups_to_reset.resize(std::min(before.groups_to_reset.size(), kGroupsToResetMax));
  }
  const Result<void> begun = begin_change(wanted);
  step_soon();
  begun ? done(before) : done(std::unexpected(begun.error()));
}

CommandFacts Site::command_facts() const {
  const raft::Core& core = storage_.replica().core();
  const auto may_change =
      storage_.accepting() ? core.may_change(core.membership()) : Result<void>();
  return {.era_id = replog::make_member_uuid(),
          .feature_level = storage_.state().feature_level(),
          .is_tiered = storage_.state().tier().is_enabled(),
          .is_staging = !staged_.is_done(),
          .has_weaker_access = has_weaker_access(),
          .is_checking_bucket = readiness_.is_searching_bucket(),
          .peers_problem = peers_.link_problem(),
          .link_problem = link_problem(),
          .corruption = corruption_problem(),
          .raft_obstacle = may_change ? "" : may_change.error().message};
}

Result<void> Site::begin_change(const protocol::ChangeSiteHeader& wanted) {
  if (wanted.action == "switch") {
    const PlannedChange last = plan_switch(now_, command_facts(), wanted);
    if (!last) return std::unexpected(last.error());
    if (!*last) return {};
    storage_.offsets().flush([](const Result<void>&) {});
    // If the record is lost with this term, the roles stay, and the caller repeats its request.
    storage_.replica().change_membership(**last, [](const Result<void>&) {});
  } else if (wanted.action == "promote" || wanted.action == "drill") {
    const PlannedChange next = plan_promotion(now_, command_facts(), wanted);
    if (!next) return std::unexpected(next.error());
    if (!*next) return {};
    enter(**next);
    describe(SiteEvent::kPromoted);
  } else if (wanted.action == "rejoin") {
    const auto era = GANTRY_TRY(plan_rejoin(now_, command_facts()));
    if (!wanted.only_checks) machine_.allow_rejoin(era, now_.now_ms, wanted.accepts_loss);
  } else {
    return make_error(ErrorCode::kInvalidArgument,
                      "action must be switch, promote, drill or rejoin");
  }
  return {};
}

}  // namespace gantry::broker
