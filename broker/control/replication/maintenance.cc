// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/maintenance.h"

#include <chrono>
#include <utility>

#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("group");

constexpr std::chrono::seconds kDrivePeriod{1};
// How long a draining leader tries to transfer leadership. After that, it rejects messages and
// makes its routes read-only. This is a last resort: producers need up to 30 s to notice that a
// route is writable again.
constexpr std::chrono::microseconds kSuccessorWaitMax{std::chrono::seconds(10)};

}  // namespace

Maintenance::Maintenance(BrokerContext& context, NamesrvRegistrar& registrar,
                         MembershipManager& members)
    : LifecycleListener(context.lifecycle, Stage::kReplication),
      context_(context),
      registrar_(registrar),
      members_(members),
      disk_timer_(context.loop.every(kDrivePeriod, [this] { watch_disk(); })) {}

// Another member may have room. Only the change counts, so that full members do not take turns.
void Maintenance::watch_disk() {
  const bool is_full = context_.storage.log().disk_full();
  if (!std::exchange(was_disk_full_, is_full) && is_full && members_.transfer({}))
    kLog.warn("the disk is full, so this member transfers its leadership");
}

void Maintenance::begin() {
  if (std::exchange(on_, true)) return;
  kLog.info("maintenance: started, transferring leadership if this member leads");
  members_.set_passive(true);
  drive_timer_ = context_.loop.every(kDrivePeriod, [this] { drive(); });
  drive();
}

void Maintenance::end() {
  if (!std::exchange(on_, false)) return;
  kLog.info("maintenance is over");
  drive_timer_.reset();
  obstacle_.clear();
  members_.set_passive(false);
  refuse_messages(false);
}

bool Maintenance::finished() const {
  if (!on_) return false;
  if (!context_.storage.leading()) return true;
  const replog::Log& log = context_.storage.log();
  return context_.refuses_messages && log.committed() == log.end();
}

void Maintenance::drive() {
  if (!on_ || !context_.storage.leading()) return;
  if (const auto begun = members_.transfer({}); !begun) on_transfer_failed(begun.error().message);
}

void Maintenance::on_transfer_failed(const std::string& why) {
  const std::int64_t now_us = context_.clock.steady_us();
  if (obstacle_.empty()) obstacle_since_us_ = now_us;
  if (obstacle_ != why) {
    obstacle_ = why;
    kLog.warn("maintenance: still the leader, cannot transfer leadership reason={}", obstacle_);
  }
  const bool alone = context_.storage.replica().core().membership().voter_count() == 1;
  const bool lasts = now_us - obstacle_since_us_ >= kSuccessorWaitMax.count();
  if (alone || lasts) refuse_messages(true);
  // Read-only routes make producers hash ordered messages to other queues, which breaks the order.
  // So even a sole voter delays this, in case it restarts quickly.
  if (lasts) registrar_.set_read_only(true);
}

void Maintenance::refuse_messages(bool refuse) {
  if (std::exchange(context_.refuses_messages, refuse) == refuse) return;
  if (refuse) return kLog.warn("maintenance: messages are rejected");
  registrar_.set_read_only(false);
}

void Maintenance::on_following() {
  if (!on_) return;
  obstacle_.clear();
  refuse_messages(false);
}

}  // namespace gantry::broker
