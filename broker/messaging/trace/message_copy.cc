// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/trace/message_copy.h"

#include <fmt/format.h>

#include "base/decimal.h"
#include "base/utf8.h"
#include "broker/common/retry_topics.h"
#include "protocol/message_id.h"
#include "protocol/properties.h"
#include "protocol/queue_names.h"
#include "storage/record_facts.h"
#include "storage/timer_order.h"

namespace gantry::broker {

MessageCopy::MessageCopy(const MessagingContext& context, const protocol::RecordView& record)
    : offset_id(protocol::message_id(record.store_host, record.position)),
      properties(record.properties),
      born_host(record.born_host.text()),
      position(record.position),
      send_order(record.position),
      store_ms(record.store_timestamp_ms),
      born_ms(record.born_timestamp_ms),
      body_bytes(std::ssize(record.body)),
      retries(record.reconsume_times),
      is_of_transaction(record.transaction_type() == protocol::sys_flag::kTransactionCommit) {
  namespace names = protocol::property;
  const state::StateMachine& state = context.storage.state();
  if (record.topic == state::kScheduleTopic) {
    kind = Kind::kDelayed;
    const storage::DelayLevels& levels = context.storage.delay_levels();
    due_ms = store_ms + levels.delay_ms(levels.clamp(record.queue_id + 1));
    is_pending = record.queue_offset >= state.delays().next(record.queue_id + 1);
  } else if (record.topic == state::kTimerTopic) {
    kind = property(names::kTimerRecalledKey).empty() ? Kind::kDelayed : Kind::kRecall;
    send_order = storage::send_order(record);
    is_pending = read_decimal(property(names::kTimerOutMs), due_ms) &&
                 state.timers().waits({due_ms, position});
  } else if (record.topic == state::kTransHalfTopic) {
    kind = Kind::kHalf;
    const state::OpenTransaction* const open = state.transactions().find(position);
    is_pending = open != nullptr;
    if (is_pending) checks = open->checks;
  } else if (record.topic == state::kTransCheckMaxTimeTopic) {
    kind = Kind::kDiscarded;
  } else {
    places.push_back({std::string(record.topic), record.queue_id, record.queue_offset});
    if (const auto lite = property(names::kLiteQueue); protocol::is_lite_queue(lite))
      places.push_back({std::string(lite), 0, protocol::offset_in(lite, record)});
    for (const protocol::LightQueueEntry& entry : protocol::light_queue_entries(properties))
      places.push_back({std::string(entry.queue), 0, entry.offset});
  }
  origin = destination = kind == Kind::kQueued ? record.topic : property(names::kRealTopic);
  if (protocol::is_retry_topic(destination) || protocol::is_dlq_topic(destination)) {
    for (const std::string_view name : {names::kRetryTopic, kSourceTopicProperty}) {
      if (!property(name).empty()) origin = property(name);
    }
  }
  id = property(names::kUniqKey);
  if (id.empty()) id = property(names::kOriginMessageId);
  if (id.empty()) id = offset_id;
}

std::string_view MessageCopy::property(std::string_view name) const {
  return protocol::find_property(properties, name).value_or("");
}

bool MessageCopy::has_id_or_key(std::string_view word) const {
  bool found = word == id;
  storage::for_each_key(property(protocol::property::kKeys),
                        [&](std::string_view key) { found = found || key == word; });
  return found;
}

std::string excerpt(std::string_view text) {
  const std::string start(utf8_prefix(text, 200));
  return start.size() < text.size() ? start + "..." : start;
}

std::string duration_text(std::int64_t ms) {
  if (ms < 1000) return fmt::format("{} ms", std::max<std::int64_t>(ms, 0));
  if (ms < 120'000) return fmt::format("{} s", (ms + 500) / 1000);
  if (ms < 7'200'000) return fmt::format("{} min", (ms + 30'000) / 60'000);
  return fmt::format("{} h", (ms / 1'800'000 + 1) / 2);
}

}  // namespace gantry::broker
