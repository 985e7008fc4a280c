// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/lease_relocator.h"

#include <limits>
#include <utility>

#include "base/rare_branch.h"
#include "protocol/group_topics.h"
#include "protocol/light_queue.h"

namespace gantry::broker {
namespace {

// The longest delay level that ends within the lease, or else the shortest.
std::int32_t level_within(const MessagingContext& context, const state::PopLease& lease) {
  const auto& levels = context.storage.delay_levels();
  const std::int64_t left_ms = lease.visible_ms - context.storage.store_time().passed_ms();
  std::int32_t level = 1;
  while (level < levels.max_level() && levels.delay_ms(level + 1) <= left_ms) ++level;
  return level;
}

// Whether the group subscribes to %RETRY%<group>. Clients that support both pull and POP do so.
bool reads_retry_topic(const MessagingContext& context, const ClientManager& clients,
                       const std::string& group) {
  const std::string topic = protocol::retry_topic(group);
  const auto* const config = context.storage.proposals().find_group(group);
  if (config != nullptr && config->retry_queue_nums <= 0) return false;
  const ConsumerGroup* const online = clients.consumers(group);
  if (online != nullptr && online->subscription(topic) != nullptr) return true;
  const auto* const known = context.storage.state().subscriptions().find(group);
  return known != nullptr && known->find(topic) != nullptr;
}

bool is_consumed_in_order(const MessagingContext& context, const state::QueueKey& of) {
  const auto* const group = context.storage.proposals().find_group(of.group);
  const auto* const window = context.storage.state().pops().find(of.group, of.topic, of.queue_id);
  return protocol::is_lite_queue(of.topic) ||
         (group != nullptr && group->consume_message_orderly) ||
         (window != nullptr && !window->attempt().empty());
}

}  // namespace

void LeaseRelocator::relocate(const state::QueueKey& of, LogPosition position,
                              const state::PopLease& lease, WhenDone done) {
  note_rare<"retention reaches a leased message">();
  const bool is_light = protocol::has_light_prefix(of.topic);
  if (is_consumed_in_order(context_, of))
    return retries_.dead_letter_old(of.group, position, std::move(done));
  SendBackRequest message{.group = of.group,
                          .position = position,
                          .delay_level = level_within(context_, lease),
                          .max_reconsume_times = std::numeric_limits<std::int32_t>::max(),
                          .relocates = true,
                          .returns = lease.returns,
                          .light_queue = is_light ? of.topic : std::string()};
  const std::string_view topic = protocol::popped_topic(of.group, of.topic);
  if (!reads_retry_topic(context_, clients_, of.group) && !protocol::is_retry_topic(topic)) {
    message.popped_topic = topic;
  }
  retries_.take(std::move(message), std::move(done));
}

}  // namespace gantry::broker
