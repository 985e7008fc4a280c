// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/upgrade_plan.h"

#include <fmt/core.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "json/fields.h"
#include "kube/events.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using Phase = UpgradePlan::Phase;

constexpr std::int64_t kFinalizeAfterMs = 24LL * 3600 * 1000, kDefaultWaveSeconds = 60;
constexpr std::array kPhaseNames{"", "Rolling", "Halted", "Observing", "Reversible"};

// The chart value managedUpgrade. A level of 0 means unknown.
struct UpgradeState {
  std::string origin;          // the version to roll back to; empty if there is none
  std::int64_t level = 0;      // the feature level under that version
  Json held = Json::object();  // by StatefulSet: the manifests that a waiting set keeps
  std::map<std::string, std::int64_t> finalized;  // the origins of past upgrades, and their levels

  explicit UpgradeState(const Json& value)
      : origin(text_at(value, "/from")), level(number_at(value, "/featureLevel").value_or(0)) {
    if (const Json& sets = value_at(value, "/heldSets"); sets.is_object()) held = sets;
    for (const auto& [version, its_level] : value_at(value, "/finalized").items())
      finalized[version] = number_at(its_level, "").value_or(0);
  }
  Json value() const {
    Json json;
    if (!origin.empty()) json["from"] = origin;
    if (!origin.empty() && level > 0) json["featureLevel"] = level;
    if (!held.empty()) json["heldSets"] = held;
    if (!finalized.empty()) json["finalized"] = finalized;
    return json;
  }
};

// The digest or tag of the brokers' image, as in the chart's gantry.upgrade.version.
std::string version_in(const Json& values, const Release& release) {
  for (const char* pointer : {"/broker/image/digest", "/broker/image/tag", "/image/tag"}) {
    if (std::string version = text_at(values, pointer); !version.empty()) return version;
  }
  return text_at(release.chart, "/metadata/appVersion");
}

std::int64_t highest_reported(const Json& broker_sets, const char* field) {
  std::int64_t highest = 0;
  for (const Json& set : array_at(broker_sets, ""))
    highest = std::max(highest, number_at(set, field).value_or(0));
  return highest;
}

Result<void> check_way_back(const UpgradeState& state, const std::string& wanted,
                            const std::string& running, const Json& broker_sets) {
  const std::int64_t used = highest_reported(broker_sets, "/featureLevel");
  std::int64_t level = state.level, needed = used;
  if (const auto past = state.finalized.find(wanted); past != state.finalized.end()) {
    level = past->second;
    // The brokers learn of a finalization up to two minutes later.
    if (state.origin.empty()) needed = highest_reported(broker_sets, "/supportedFeatureLevel");
    if (needed > 0 && needed <= level) return {};
  } else if (wanted != state.origin || level == 0 || needed <= level) {
    return {};
  }
  const std::string levels =
      level > 0 && needed > 0
          ? fmt::format("the data has feature level {}, and that version ran at {}", needed, level)
          : "the data may have a feature level that it cannot read";
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format(
          "the brokers' image cannot return to {0}, because the upgrade from it is finalized: "
          "{1}. Set it back to {2}, or restore a backup from before the finalization into "
          "a new cluster of {0}",
          wanted, levels, running));
}

class UpgradePlanner {
 public:
  explicit UpgradePlanner(const UpgradeInput& input)
      : input_(input),
        state_(value_at(input.installed.values, "/managedUpgrade")),
        running_(version_in(input.installed.values, input.installed)),
        wanted_(version_in(input.values, input.installed)) {
    Json held = Json::object();  // a drained set may be gone
    for (const ManifestObject& object : input.installed.objects) {
      if (object.kind.kind != "StatefulSet" || object.component != "broker") continue;
      sets_.push_back(&object);
      if (state_.held.contains(object.name)) held[object.name] = state_.held[object.name];
    }
    state_.held = std::move(held);
  }

  Result<UpgradePlan> plan() {
    if (wanted_ != running_ && (input_.has_run || !state_.origin.empty())) {
      GANTRY_TRY(check_way_back(state_, wanted_, running_, input_.seen.broker_sets));
      begin();
    } else if (!state_.origin.empty()) {
      go_on();
    }
    if (!state_.origin.empty()) describe();
    plan_.value = state_.value();
    plan_.holds_sets = !state_.held.empty();
    return plan_;
  }

 private:
  bool is_rollback() const { return wanted_ == state_.origin; }
  std::string subject() const {
    return fmt::format("the {} to {}", is_rollback() ? "rollback" : "upgrade", wanted_);
  }
  bool is_unready(const std::string& name) const {
    return input_.rollout != nullptr &&
           std::ranges::count(input_.rollout->unready, name, &Rollout::Unready::name) > 0;
  }
  std::vector<std::string> waiting_sets() const {
    std::vector<std::string> names;
    for (const ManifestObject* set : sets_) {
      if (state_.held.contains(set->name)) names.push_back(set->name);
    }
    return names;
  }
  // Returns a time from the previous status, if that status describes the same step.
  std::optional<std::int64_t> noted_time(const char* field) const {
    if (!is_same_step()) return std::nullopt;
    return kube::parse_kube_time(text_at(input_.seen.status, field));
  }
  bool is_same_step() const {
    return text_at(input_.seen.status, "/to") == wanted_ &&
           array_at(input_.seen.status, "/waitingSets").size() == state_.held.size();
  }

  // The first wave has the first set, and the sets that an abandoned version has left unhealthy.
  void begin() {
    const bool supersedes = !state_.origin.empty();
    if (!supersedes) state_.origin = running_;
    state_.finalized.erase(wanted_);
    Json held = Json::object();
    for (const ManifestObject* set : sets_) {
      const ManifestObject* const map =
          input_.installed.counterpart({.kind = {.kind = "ConfigMap"}, .name = set->name});
      const bool is_hurt = supersedes && !state_.held.contains(set->name) && is_unready(set->name);
      if (set == sets_.front() || is_hurt || map == nullptr) continue;
      held[set->name] = {{"statefulSet", set->yaml}, {"configMap", map->yaml}};
    }
    state_.held = std::move(held);
    plan_.phase = Phase::kRolling;
  }

  void go_on() {
    if (state_.level == 0)
      state_.level = highest_reported(input_.seen.broker_sets, "/featureLevel");
    const auto rolled_ms = noted_time("/rolledAt");
    const bool is_healthy = check_health();
    if (!state_.held.empty()) return next_wave(is_healthy);
    if (!is_healthy && (!rolled_ms || is_rollback())) return;
    if (is_rollback()) return close();
    const std::int64_t since_ms = rolled_ms.value_or(input_.seen.now_ms);
    const std::int64_t due_ms = since_ms + kFinalizeAfterMs;
    const std::string confirmed = text_at(input_.spec, "/upgrade/finalize");
    if (confirmed == wanted_ || have_all_risen() || (is_healthy && input_.seen.now_ms >= due_ms)) {
      state_.finalized[state_.origin] = state_.level;
      return close();
    }
    plan_.status["rolledAt"] = kube::kube_time(since_ms);
    plan_.status["finalizesAt"] = kube::kube_time(due_ms);
    if (!is_healthy && input_.seen.now_ms >= due_ms) return;
    plan_.phase = Phase::kReversible;
    plan_.message = fmt::format("the upgrade from {} can be undone until {}", state_.origin,
                                kube::kube_time(due_ms));
    if (!confirmed.empty())
      plan_.message += fmt::format("; spec.upgrade.finalize names {}, not {}", confirmed, wanted_);
  }

  // `gantry cluster finalize` raises the sets' levels without this operator.
  bool have_all_risen() const {
    const Json& sets = array_at(input_.seen.broker_sets, "");
    return state_.level > 0 && !sets.empty() && std::ranges::all_of(sets, [&](const Json& set) {
             return number_at(set, "/featureLevel") > state_.level;
           });
  }

  // Checks all workloads that have the wanted version. If one is not ready, sets the phase.
  bool check_health() {
    using enum Rollout::State;
    const Rollout* const rollout = input_.rollout;
    plan_.phase = Phase::kRolling;
    if (rollout == nullptr || (rollout->state != kDone && rollout->state != kWaiting)) return false;
    const Rollout::Unready* worst = nullptr;
    for (const Rollout::Unready& workload : rollout->unready) {
      if (state_.held.contains(workload.name)) continue;
      if (worst == nullptr || (worst->problem.empty() && !workload.problem.empty()))
        worst = &workload;
    }
    if (worst == nullptr) return true;
    const std::string before = is_same_step() ? text_at(input_.seen.status, "/phase") : "";
    const bool was_rolling =
        before.empty() || before == kPhaseNames[std::to_underlying(Phase::kRolling)];
    if (worst->problem.empty() && was_rolling) {
      plan_.message = fmt::format("{} waits for {}", subject(), worst->name);
      return false;
    }
    plan_.phase = Phase::kHalted;
    plan_.message = fmt::format("{} is halted until {} is healthy: {}", subject(), worst->name,
                                worst->problem.empty() ? worst->obstacle : worst->problem);
    if (!is_rollback()) plan_.message += ". To roll back, set spec.image.tag to " + state_.origin;
    return false;
  }

  // A wave has as many sets as all earlier waves, so at most half of all sets restart together.
  void next_wave(bool is_healthy) {
    const std::vector<std::string> waiting = waiting_sets();
    std::size_t size = 0;
    if (is_healthy) {
      const std::int64_t since_ms = noted_time("/healthySince").value_or(input_.seen.now_ms);
      const std::int64_t seconds =
          number_at(input_.spec, "/upgrade/waveSeconds").value_or(kDefaultWaveSeconds);
      const std::int64_t due_ms = since_ms + (is_rollback() ? 0 : seconds * 1000);
      if (input_.seen.now_ms >= due_ms) {
        size = std::max<std::size_t>(1, sets_.size() - waiting.size());
      } else {
        plan_.phase = Phase::kObserving;
        plan_.status["healthySince"] = kube::kube_time(since_ms);
        plan_.message = fmt::format("{} continues at {}, if the upgraded broker sets stay healthy",
                                    subject(), kube::kube_time(due_ms));
      }
    }
    for (std::size_t i = 0; i < waiting.size(); ++i) {
      if (i < size || (is_rollback() && is_unready(waiting[i]))) state_.held.erase(waiting[i]);
    }
  }

  void close() {
    state_.origin.clear();
    plan_ = {};
  }

  void describe() {
    const std::vector<std::string> waiting = waiting_sets();
    plan_.status["phase"] = kPhaseNames.at(std::to_underlying(plan_.phase));
    plan_.status["to"] = wanted_;
    if (!is_rollback()) plan_.status["from"] = state_.origin;
    if (plan_.message.empty()) plan_.message = subject() + " is in progress";
    if (waiting.empty()) return;
    plan_.status["waitingSets"] = waiting;
    plan_.message += fmt::format("; waiting for their wave: {}", fmt::join(waiting, ", "));
  }

  const UpgradeInput& input_;
  UpgradeState state_;
  const std::string running_, wanted_;
  std::vector<const ManifestObject*> sets_;  // the brokers' StatefulSets, in their order
  UpgradePlan plan_;
};

}  // namespace

Result<UpgradePlan> plan_upgrade(const UpgradeInput& input) { return UpgradePlanner(input).plan(); }

Condition with_upgrade(Condition reconciled, const UpgradePlan& plan) {
  if (plan.phase == Phase::kNone) return reconciled;
  const bool is_done = reconciled.status == Truth::kYes;
  if (plan.phase == Phase::kReversible) {
    if (is_done) reconciled.message += "; " + plan.message;
    return reconciled;
  }
  reconciled.message = is_done ? plan.message : plan.message + "; " + reconciled.message;
  reconciled.status = Truth::kNo;
  if (plan.phase == Phase::kHalted) {
    reconciled.reason = "UpgradeHalted";
  } else if (is_done) {
    reconciled.reason = "RollingOut";
  }
  return reconciled;
}

}  // namespace gantry::ops
