// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/feature_level.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/control/replication/raft_peers.h"
#include "logging/log.h"
#include "storage/level_limit.h"

namespace gantry::broker {
namespace {
constexpr Logger kLog("group");
constexpr std::chrono::milliseconds kLimitFilePeriod{1000};
}  // namespace

FeatureLevel::FeatureLevel(const BrokerContext& context, RaftPeers& peers,
                           CheckStandby check_standby)
    : LifecycleListener(context.lifecycle, Stage::kReplication),
      context_(context),
      storage_(context.storage),
      peers_(peers),
      check_standby_(std::move(check_standby)) {
  peers_.watch(this, [this] { raise_if_possible(); });
}

FeatureLevel::~FeatureLevel() { peers_.unwatch(this); }

void FeatureLevel::on_started() {
  if (context_.config.max_feature_level_file.empty()) return;
  file_timer_ = context_.loop.every(kLimitFilePeriod, [this] { read_limit_and_raise(); });
}

void FeatureLevel::on_leading(Term /*term*/) { read_limit_and_raise(); }
void FeatureLevel::on_raft_changed() { raise_if_possible(); }

void FeatureLevel::read_limit_and_raise() {
  const state::StateMachine& state = storage_.state();
  limit_ = 0;
  if (!storage_.leading() || state.feature_level() == state.supported_level()) return;
  limit_ = storage::level_limit(context_.files, context_.config, state.feature_level());
  raise_if_possible();
}

std::int32_t FeatureLevel::allowed_by_all() const {
  const raft::Core& core = storage_.replica().core();
  std::int32_t level = std::min(storage_.state().supported_level(), limit_);
  for (const raft::Member& member : core.membership().members) {
    if (member.id == core.self()) continue;
    const auto hello = peers_.hello_of(member.id);
    if (!hello) return 0;
    level = std::min({level, static_cast<std::int32_t>(hello->feature_level),
                      storage::limit_of_setting(hello->max_feature_level)});
  }
  return level;
}

void FeatureLevel::raise_if_possible() {
  if (raising_ || !storage_.leading()) return;
  const std::int32_t level = allowed_by_all();
  if (level <= storage_.proposals().feature_level()) return;
  // Lifting the limit in the file finalizes an upgrade, which waits for the standby.
  if (!context_.config.max_feature_level_file.empty() && !check_standby_(level)) return;
  raising_ = true;
  storage_.proposals().set_feature_level(
      level, lifetime_.guard([this, level](const Result<void>& done) {
        raising_ = false;
        if (done) {
          kLog.info("every member supports feature level {}: it is used from now on", level);
        } else {
          kLog.info("feature level {} is not used yet: {}", level, done.error().message);
        }
      }));
}

Result<void> FeatureLevel::check_finalization() const {
  const raft::Core& core = storage_.replica().core();
  const std::int32_t level = storage_.state().supported_level();
  if (storage_.state().feature_level() == level) return {};
  for (const raft::Member& member : core.membership().members) {
    if (member.id == core.self()) continue;
    const auto hello = peers_.hello_of(member.id);
    if (!hello) {
      return make_error(ErrorCode::kConflict,
                        fmt::format("member {} is not connected, so its release is unknown: start "
                                    "it, or remove it if it is permanently lost",
                                    member.address));
    }
    if (std::cmp_less(hello->feature_level, level)) {
      return make_error(
          ErrorCode::kConflict,
          fmt::format("member {} runs an older release: upgrade it first", member.address));
    }
  }
  return check_standby_(level);
}

void FeatureLevel::finalize(Done done) {
  if (auto possible = check_finalization(); !possible) return done(std::move(possible));
  const std::int32_t level = storage_.state().supported_level();
  if (storage_.state().feature_level() == level) return done({});
  storage_.proposals().set_feature_level(
      level, [level, done = std::move(done)](Result<void> raised) mutable {
        if (raised) kLog.info("the upgrade is finalized feature_level={}", level);
        done(std::move(raised));
      });
}

}  // namespace gantry::broker
