// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/ledger.h"

#include <fmt/core.h>

#include <charconv>

#include "base/clock.h"
#include "tests/sim/features/platform/process.h"

namespace gantry::featuresim {

std::string Message::unique_id() const { return fmt::format("{:032X}", id); }

void Message::excuse(const std::string& why) {
  note("may be lost: " + why);
  excused.insert(topic->name);
}

void Message::forbid(const std::string& why) {
  note(forbidden = why);
  if (!deliveries.empty()) violates("exactly the right ones", "was delivered, and then " + why);
}

void Message::violates(std::string_view promise, const std::string& what) const {
  violate(promise, fmt::format("message {} of {} {}", id, topic->name, what), history);
}

bool Message::is_sent_to(const std::string& queue) const {
  return topic->name == queue || std::ranges::count(light_queues, queue) > 0;
}

bool Message::must_be_in(const std::string& queue) const {
  return is_acknowledged && forbidden.empty() && is_sent_to(queue) &&
         !excused.contains(topic->name) && !excused.contains(queue);
}

bool Message::is_for(const Group& group) const {
  return is_sent_to(group.source) && group.filter.matches(tag, number);
}

bool Message::is_owed_to(const Group& group) const {
  const auto delivery = deliveries.find(&group);
  if (delivery != deliveries.end() && delivery->second.is_consumed) return false;
  return is_for(group) && must_be_in(group.source) && !excused.contains(group.name);
}

Message& Ledger::create(const Topic& topic, Dice& dice) {
  Message& message = messages.emplace_back(Message{static_cast<int>(messages.size()), &topic});
  message.body =
      fmt::format("{} ", message.id) + std::string(dice.pick({1U, 200U, 1000U, 6000U}), 'x');
  message.tag = dice.pick({'A', 'B', 'C'});
  message.number = dice.below(5);
  message.sent_ms = message.due_ms = now_ms();
  for (const std::string& queue : topic.light_queues) {
    if (dice.one_in(3)) message.light_queues.push_back(queue);
  }
  return message;
}

void Ledger::note_write(Message& message) const {
  message.written_ms = now_ms();
  if (!vanishing.empty()) message.excused.insert(vanishing);
}

Message& Ledger::find(std::string_view body) {
  std::size_t id = messages.size();
  std::from_chars(body.data(), body.data() + body.size(), id);
  if (id >= messages.size() || messages[id].body != body)
    violate("exactly the right ones", fmt::format("nobody has sent '{}'", body.substr(0, 40)));
  return messages[id];
}

Message& Ledger::find(const protocol::RecordView& record) {
  Message& message = find(record.body);
  if (record.topic == message.topic->name && message.positions.insert(record.position.v).second)
    message.note(fmt::format("is at position {}, queue {}, offset {}", record.position.v,
                             record.queue_id, record.queue_offset.v));
  constexpr std::size_t kConsumedMax = 16;
  if (consumed.size() == kConsumedMax) consumed.pop_front();
  consumed.emplace_back(message.topic, record.properties);
  return message;
}

void Ledger::receive(const Group& group, Message& message, const std::string& where,
                     Source source) {
  constexpr std::string_view kPromise = "exactly the right ones";
  message.note(fmt::format("{} receives it from {}", group.name, where));
  Message::Delivery& delivery = message.deliveries[&group];
  delivery.received_wall_ms.push_back(system_clock().wall_ms());
  if (source == Source::kFollower) ++delivery.from_followers;
  if (source == Source::kLeader) {
    ++delivery.from_leaders;
    delivery.places.insert(where);
  }
  if (!message.is_for(group))
    message.violates(kPromise,
                     fmt::format("is not for {} ({})", group.name, group.filter.expression));
  if (!message.forbidden.empty()) message.violates(kPromise, "arrives, but " + message.forbidden);
  if (now_ms() < message.due_ms - kSecond) message.violates(kPromise, "arrives before its time");
}

void Ledger::consume(const Group& group, Message& message) {
  if (std::exchange(message.deliveries[&group].is_consumed, true)) return;
  message.note(group.name + " consumes it");
  for (const Message* earlier = message.previous; earlier != nullptr && group.is_ordered();
       earlier = earlier->previous) {
    if (earlier->is_owed_to(group) && earlier->is_steady())
      earlier->violates("order", fmt::format("is overtaken by {} in {}", message.id, group.name));
  }
}

std::pair<const Message*, const Group*> Ledger::undelivered(const Workload& workload,
                                                            std::int64_t due_ms) const {
  for (const Message& message : messages) {
    for (const Group& group : workload.groups) {
      if (message.due_ms > due_ms || !message.is_owed_to(group)) continue;
      const auto delivery = message.deliveries.find(&group);
      if (delivery == message.deliveries.end() || delivery->second.hidden_until_ms <= due_ms)
        return {&message, &group};
    }
  }
  return {};
}

void Ledger::check_copies() const {
  const auto is_exact = [](const Message* message) {
    return message != nullptr && !message->positions.empty() && !message->may_repeat &&
           message->excused.empty() && message->is_steady();
  };
  for (const Message& message : messages) {
    if (!is_exact(&message)) continue;
    if (message.topic->deduplicates && message.positions.size() > 1)
      message.violates("exactly the right ones", "is stored twice despite deduplication");
    // Only a producer's own retry may be stored after its next message.
    const Message* const earlier = message.previous;
    if (is_exact(earlier) && earlier->attempts == 1 &&
        *earlier->positions.rbegin() > *message.positions.begin())
      earlier->violates("order", fmt::format("was sent once, and is stored after {}", message.id));
  }
}

}  // namespace gantry::featuresim
