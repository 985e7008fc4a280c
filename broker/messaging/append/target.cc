// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/append/target.h"

#include "protocol/properties.h"
#include "state/system_topics.h"
#include "storage/real_target.h"
#include "storage/transaction_records.h"

namespace gantry::broker {

void delay(const storage::StoreView& storage, std::int32_t level, Target& target,
           std::string& properties) {
  storage::append_real_target(properties, {target.topic, target.queue_id});
  target = {state::kScheduleTopic, storage.delay_levels().clamp(level) - 1, MessageType::kDelay};
}

void wait_for_time(std::int64_t out_ms, Target& target, std::string& properties) {
  protocol::append_property(properties, protocol::property::kTimerOutMs, std::to_string(out_ms));
  storage::append_real_target(properties, {target.topic, target.queue_id});
  target = {state::kTimerTopic, 0, MessageType::kDelay};
}

void keep_half(Target& target, std::string& properties) {
  storage::append_real_target(properties, {target.topic, target.queue_id});
  target = {state::kTransHalfTopic, storage::kTransactionQueue, MessageType::kTransaction};
}

}  // namespace gantry::broker
