// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/shared_settings.h"

#include "broker/messaging/queue/site_settings.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");

}  // namespace

state::TierSettings tier_settings_of(const config::BrokerConfig& config) {
  return {.retention_hours = config.tier_hours(),
          .delete_after_s = config.tier_delete_after_s,
          .erase_within_s = config.tier_erase_within_s,
          .recovery_interval_s = config.tier_recovery_interval_s,
          .spares_inherited = !config.tier_take_over,
          .keeps_unread = config.keeps_unread(true)};
}

std::optional<state::TierSettings> SharedSettings::effective() const {
  const replog::RaftStatus status = context_.storage.raft();
  state::TierSettings settings = tier_settings_of(context_.config);
  const state::SiteRetention kept = retention_in_force(context_);
  settings.retention_hours = kept_value(kept, site_key::kTierHours, settings.retention_hours);
  settings.keeps_unread = kept_value(kept, site_key::kUnread, settings.keeps_unread ? 1 : 0) != 0;
  settings.delete_after_s = kept_value(kept, site_key::kDeleteAfter, settings.delete_after_s);
  if (const auto& stored = context_.storage.state().tier().settings();
      stored && kept.inherited.contains(site_key::kRecoveryPoints))
    settings.recovery_interval_s = stored->recovery_interval_s;
  for (const raft::Member& member : status.membership().members) {
    if (!member.voter || member.id == status.self()) continue;
    auto theirs = ask_(member.id);
    if (!theirs) theirs = context_.storage.state().tier().settings();
    if (!theirs) return std::nullopt;
    settings.raise_to(*theirs);
  }
  return settings;
}

void SharedSettings::replicate() {
  const state::StateMachine& state = context_.storage.state();
  if (is_proposing_ || !context_.storage.accepting() || !state.tier().is_enabled()) return;
  auto settings = effective();
  if (settings && state.feature_level() < state::kSafeDefaultsLevel) settings->keeps_unread = false;
  if (!settings || settings == state.tier().settings()) return;
  kLog.info("changing the tier settings retention_hours={} delete_after_s={} erase_within_s={}",
            settings->retention_hours, settings->delete_after_s, settings->erase_within_s);
  is_proposing_ = true;
  context_.storage.proposals().change_tier(
      {.kind = state::TierChange::Kind::kConfigure, .settings = settings},
      lifetime_.guard([this](const Result<void>&) { is_proposing_ = false; }));
}

}  // namespace gantry::broker
