// SPDX-License-Identifier: Apache-2.0
#include "operator/sites/switchover_reconciler.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "json/fields.h"
#include "logging/log.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr Logger kLog("operator");
constexpr std::int64_t kSwitchoverSeconds = 600;

constexpr const char *kPhasePending = "Pending", *kPhaseRunning = "Running",
                     *kPhaseCompleted = "Completed", *kPhaseFailed = "Failed",
                     *kPhaseSkipped = "Skipped";

bool is_final_phase(const std::string& phase) {
  return phase == kPhaseCompleted || phase == kPhaseFailed || phase == kPhaseSkipped;
}

std::optional<client::SiteAction> action_of(const CustomResource& resource) {
  constexpr std::array<std::string_view, 4> kActions{"Switch", "Promote", "Drill", "Rejoin"};
  const auto* const found = std::ranges::find(kActions, text_at(resource.spec, "/action"));
  if (found == kActions.end()) return std::nullopt;
  return static_cast<client::SiteAction>(found - kActions.begin());
}

// A forgotten resource must not change the roles days later.
bool is_overdue(const CustomResource& resource) {
  const std::int64_t now_ms = system_clock().wall_ms();
  return (now_ms - kube::parse_kube_time(resource.created).value_or(now_ms)) / 1000 >=
         number_at(resource.spec, "/timeoutSeconds").value_or(kSwitchoverSeconds);
}

// Whether someone else has moved a set away from the target since the resource started.
bool is_overtaken(const CustomResource& resource, const SiteView& site) {
  return std::ranges::any_of(array_at(resource.status, "/brokerSets"), [&](const Json& start) {
    const protocol::SiteMember* const now = site.speaker(text_at(start, "/name"));
    return now != nullptr && now->era > number_at(start, "/era") &&
           now->primary_site != text_at(resource.spec, "/to");
  });
}

Json starting_points(const client::SiteProgress& progress) {
  Json sets = Json::array();
  for (const client::SetProgress& set : progress.sets) {
    if (!set.front) continue;
    Json entry{{"name", set.set}, {"era", set.front->era}};
    if (set.front->as_of_ms > 0) entry["copiedUntil"] = kube::kube_time(set.front->as_of_ms);
    if (!set.front->groups_to_reset.empty()) entry["groupsToReset"] = set.front->groups_to_reset;
    sets.push_back(std::move(entry));
  }
  return sets;
}

// The brokers' messages name CLI flags. Replaces those with the spec's fields.
std::string with_spec_fields(std::string text) {
  using Words = std::pair<std::string_view, std::string_view>;
  for (const auto& [flag, field] : {Words("--accept-loss", "spec.acceptLoss"),
                                    Words("--give-up-missing", "spec.giveUpMissing")}) {
    while (text.contains(flag)) text.replace(text.find(flag), flag.size(), field);
  }
  return text;
}

}  // namespace

const kube::ObjectKind& switchover_kind() {
  static const kube::ObjectKind kind = gantry_kind("GantrySwitchover", "gantryswitchovers");
  return kind;
}

SwitchoverReconciler::SwitchoverReconciler(const config::OperatorConfig& config,
                                           kube::ApiClient& client, kube::Events& events,
                                           client::Connections& connections,
                                           const std::string& name_space)
    : config_(config),
      events_(events),
      connections_(connections),
      switchovers_(client, switchover_kind(), name_space) {}

bool SwitchoverReconciler::pass(const kube::CopyView& resources, const ClusterView& cluster,
                                const std::stop_token& stop) {
  const auto is_open = [&](const Result<CustomResource>& resource) {
    return resource && cluster.serves(*resource) &&
           !is_final_phase(text_at(resource->status, "/phase"));
  };
  bool settled = true;
  for (const auto& [name, object] : resources.objects) {
    if (!is_open(parse_custom_resource(*object))) continue;
    settled = false;
    const auto stored = switchovers_.get(name, stop);  // the cached copy may lack the last step
    if (!stored) continue;
    const auto resource = parse_custom_resource(*stored);
    if (!is_open(resource)) continue;
    const bool was_overdue = is_overdue(*resource);
    Step step = next_step(*resource, cluster);
    if (was_overdue && !is_final_phase(step.phase))
      step = {kPhaseFailed, "spec.timeoutSeconds has passed: " + step.message};
    publish(*resource, step, stop);
  }
  return settled;
}

std::optional<SwitchoverReconciler::Step> SwitchoverReconciler::screen(
    const CustomResource& resource, const ClusterView& cluster) const {
  const SiteView& site = cluster.site;
  const auto action = action_of(resource);
  const auto from_era = number_at(resource.spec, "/fromEra");
  const std::string to = text_at(resource.spec, "/to");
  if (!action || !from_era || to.empty())
    return Step{
        kPhaseFailed,
        "expected spec.to, spec.fromEra, and Switch, Promote, Drill or Rejoin in spec.action"};
  if (cluster.is_ambiguous(resource))
    return Step{kPhaseFailed,
                "this namespace has several clusters: create a resource with spec.cluster"};
  if (site.role == SiteRole::kNone)
    return Step{kPhaseFailed, "this cluster has no other site: set site.name and site.peer"};
  const bool rejoins = action == client::SiteAction::kRejoin;
  if (action != client::SiteAction::kSwitch && rejoins == (to == site.name))
    return Step{kPhaseSkipped, fmt::format("this is site {}, and the action is for {} {}",
                                           site.name, rejoins ? "the peer of site" : "site", to)};

  std::string set = text_at(resource.spec, "/brokerSet");
  if (set.empty()) set = config_.broker_names.front();
  const protocol::SiteMember* const speaker = site.speaker(set);
  if (speaker == nullptr || speaker->era == 0)
    return Step{kPhasePending, fmt::format("no member of {} reports its era", set)};
  if (speaker->era == *from_era && (!rejoins || speaker->primary_site == to)) return std::nullopt;
  const std::string found =
      fmt::format("spec.fromEra is {}, and {} is in era {} with the primary {}", *from_era, set,
                  speaker->era, speaker->primary_site);
  if (speaker->era > *from_era) return Step{kPhaseSkipped, found + ", so nothing was changed"};
  // A former primary may not have learned of the promotion yet.
  return Step{rejoins && speaker->era < *from_era ? kPhasePending : kPhaseFailed, found};
}

client::SiteChange SwitchoverReconciler::change_for(const CustomResource& resource) {
  return {connections_,
          config_.namesrv_addr,
          {.action = action_of(resource).value_or(client::SiteAction::kSwitch),
           .to = text_at(resource.spec, "/to"),
           .accepts_loss = flag_at(resource.spec, "/acceptLoss").value_or(false),
           .gives_up_missing = flag_at(resource.spec, "/giveUpMissing").value_or(false),
           .cluster = config_.broker_cluster_name,
           .only_set = text_at(resource.spec, "/brokerSet"),
           .expected_sets = {config_.broker_names.begin(), config_.broker_names.end()}}};
}

// Nothing is changed before the phase Running is stored, so a restarted operator can tell its own
// change from an earlier one.
SwitchoverReconciler::Step SwitchoverReconciler::next_step(const CustomResource& resource,
                                                           const ClusterView& cluster) {
  using State = client::SetProgress::State;
  const bool has_started = text_at(resource.status, "/phase") == kPhaseRunning;
  const char* const unchanged = has_started ? kPhaseRunning : kPhasePending;
  if (auto verdict = has_started ? std::nullopt : screen(resource, cluster))
    return *std::move(verdict);
  if (cluster.site.role == SiteRole::kUnknown) return {unchanged, cluster.site.why_idle()};
  if (is_overtaken(resource, cluster.site))
    return {kPhaseFailed, "a later switch or promotion has overtaken this one"};

  const bool is_held = resource.paused || resource.dry_run || cluster.paused || cluster.dry_run;
  client::SiteChange change = change_for(resource);
  const auto progress =
      has_started && !is_held && !is_overdue(resource) ? change.advance() : change.check();
  if (!progress) return {unchanged, progress.error().message};
  const State state = progress->state();
  if (state == State::kDone) {
    return {
        kPhaseCompleted,
        fmt::format("site {} is {}", text_at(resource.spec, "/to"),
                    action_of(resource) == client::SiteAction::kDrill ? "a drill" : "the primary")};
  }
  if (state != State::kReady)
    return {state == State::kFailed ? kPhaseFailed : unchanged,
            with_spec_fields(progress->summary())};
  return {is_held ? unchanged : kPhaseRunning,
          is_held ? "all broker sets would accept the change, but it is paused or a dry run"
                  : "all broker sets accept the change",
          has_started ? Json() : starting_points(*progress)};
}

void SwitchoverReconciler::publish(const CustomResource& resource, const Step& step,
                                   const std::stop_token& stop) {
  const std::int64_t now_ms = system_clock().wall_ms();
  const bool has_failed = step.phase == kPhaseFailed;
  Json more = resource.status;
  more["phase"] = step.phase;
  more["message"] = step.message;
  if (!step.sets.is_null()) more["brokerSets"] = step.sets;
  if (is_final_phase(step.phase)) more["completionTime"] = kube::kube_time(now_ms);
  // Without a Ready condition, a skipped resource neither blocks a sync nor looks like a success.
  std::vector<Condition> conditions;
  if (step.phase != kPhaseSkipped)
    conditions.push_back({"Ready", step.phase == kPhaseCompleted ? Truth::kYes : Truth::kNo,
                          step.phase, step.message});
  if (has_failed) conditions.push_back({"Stalled", Truth::kYes, step.phase, step.message});
  const auto status = new_status(resource, conditions, more, now_ms);
  if (!status) return;
  const auto written = switchovers_.apply_status(
      resource.name, status_patch(switchover_kind(), resource.name, *status), kFieldManager, stop);
  if (!written) {
    kLog.warn("the status of GantrySwitchover {} cannot be updated: {}", resource.name,
              written.error().describe());
  } else if (step.phase != text_at(resource.status, "/phase")) {
    kLog.info("GantrySwitchover {} is {}: {}", resource.name, step.phase, step.message);
    const auto type = has_failed ? kube::EventType::kWarning : kube::EventType::kNormal;
    post_event(events_, switchover_kind(), resource, {type, step.phase, step.message}, stop);
  }
}

}  // namespace gantry::ops
