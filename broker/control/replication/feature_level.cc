// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/feature_level.h"

#include <algorithm>

#include "broker/control/replication/raft_peers.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {
constexpr Logger kLog("group");
}  // namespace

FeatureLevel::FeatureLevel(const BrokerContext& context, RaftPeers& peers)
    : LifecycleListener(context.lifecycle, Stage::kReplication),
      storage_(context.storage),
      peers_(peers) {
  peers_.watch(this, [this] { raise_if_possible(); });
}

FeatureLevel::~FeatureLevel() { peers_.unwatch(this); }

void FeatureLevel::on_leading(Term /*term*/) { raise_if_possible(); }
void FeatureLevel::on_raft_changed() { raise_if_possible(); }

std::int32_t FeatureLevel::supported_by_all() const {
  const raft::Core& core = storage_.replica().core();
  std::int32_t level = storage_.state().supported_level();
  for (const raft::Member& member : core.membership().members) {
    if (member.id == core.self()) continue;
    const auto hello = peers_.hello_of(member.id);
    if (!hello) return 0;
    level = std::min(level, static_cast<std::int32_t>(hello->feature_level));
  }
  return level;
}

void FeatureLevel::raise_if_possible() {
  if (raising_ || !storage_.leading()) return;
  const std::int32_t level = supported_by_all();
  if (level <= storage_.state().feature_level()) return;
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

}  // namespace gantry::broker
