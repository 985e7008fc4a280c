// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/orderly_clients.h"

#include <fmt/core.h>

#include <string>
#include <vector>

#include "broker/messaging/lock/lock_service.h"
#include "tests/sim/calls.h"
#include "tests/sim/time_units.h"

namespace gantry::simtest {
namespace {

constexpr int kOrderlyClients = 3;
constexpr std::int32_t kLockedQueues = 4;
// Half of the broker's lease, as with stock clients.
constexpr std::int64_t kBelievedUs = kQueueLockMs / 2 * kMs;
constexpr std::int64_t kRenewUs = 400 * kMs;
constexpr std::int64_t kSilentUs = 8000 * kMs;  // at most

std::string name(int client) { return fmt::format("orderly-{}", client); }

}  // namespace

void OrderlyClients::begin(std::int64_t until_us) {
  for (int client = 0; client < kOrderlyClients; ++client) renew(client, until_us);
}

// Now and then one is silent for so long that its locks end.
void OrderlyClients::renew(int client, std::int64_t until_us) {
  if (cluster_.world.now_us() >= until_us) return;
  std::vector<protocol::MessageQueue> wanted;
  for (std::int32_t id = 0; id < kLockedQueues; ++id) wanted.push_back({"T", "set", id});
  ask_leader(cluster_,
             [this, client, wanted, asked_us = cluster_.world.now_us()](SimulatedBroker& broker) {
               broker.messaging.locks.lock(
                   {"orderly", name(client), wanted}, [this, client, asked_us](const auto& held) {
                     if (!held) return;
                     for (const protocol::MessageQueue& queue : *held) {
                       reply(cluster_, [this, client, asked_us, id = queue.queue_id] {
                         take(client, id, asked_us);
                       });
                     }
                   });
             });
  const std::int64_t pause_us =
      cluster_.world.one_in(10) ? cluster_.world.random(kSilentUs) : kRenewUs;
  cluster_.world.at(pause_us, [this, client, until_us] { renew(client, until_us); });
}

void OrderlyClients::take(int client, std::int32_t queue, std::int64_t asked_us) {
  const std::int64_t now_us = cluster_.world.now_us();
  const std::int64_t until_us = asked_us + kBelievedUs;
  if (until_us <= now_us) return;  // the answer came too late
  Holder& holder = holders_[queue];
  if (holder.client != client) {
    if (holder.until_us > now_us) {
      throw Violation{fmt::format("client {} got queue {}, which client {} holds for {} ms more",
                                  client, queue, holder.client, (holder.until_us - now_us) / kMs)};
    }
    ++counts_["queue lock given to another client"];
    holder = {client, 0};
  }
  holder.until_us = std::max(holder.until_us, until_us);
}

}  // namespace gantry::simtest
