// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/transaction/check_service.h"

#include <chrono>
#include <iterator>
#include <utility>

#include "broker/messaging/append/destination.h"
#include "broker/messaging/queue/retention_hold.h"
#include "logging/log.h"
#include "protocol/properties.h"
#include "state/system_topics.h"
#include "storage/transaction_records.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("transaction");
// The most transactions in a Slice, a batch that is checked together. Its half messages are all in
// memory at once, and one replicated command increments their check counts.
constexpr std::size_t kSliceMax = 64;
constexpr std::size_t kLooksMax = 10000;  // the most open transactions that one run() scans

// gRPC producers have no group, so unrelated services can produce to one topic, and one of them
// would roll back a transaction that it does not know. The sender is known by its address.
enum class Closeness : std::uint8_t { kAny, kSameHost, kSameConnection };

Closeness closeness_of(const ClientChannel& producer, std::string_view born_at) {
  if (producer.protocol != "grpc") return Closeness::kAny;
  if (producer.address == born_at) return Closeness::kSameConnection;
  return producer.address.starts_with(born_at.substr(0, born_at.rfind(':') + 1))
             ? Closeness::kSameHost
             : Closeness::kAny;
}

}  // namespace

CheckLimits CheckService::limits() const {
  const config::BrokerConfig& c = context_.config;
  return {c.transaction_time_out_ms, c.transaction_check_max};
}

Scheduler::Source::Next CheckService::begin() { return end_round(); }

// Returns the delay until the next scan of the open transactions. Scans start at multiples of the
// check interval, so that frequent leader changes cannot keep postponing them.
Scheduler::Source::Next CheckService::end_round() {
  next_ = LogPosition(0);
  ++rounds_;
  const std::int64_t interval_ms = context_.config.transaction_check_interval_ms;
  const std::int64_t now_ms = context_.storage.log().store_time_ms();
  return std::chrono::milliseconds(interval_ms - now_ms % interval_ms);
}

Scheduler::Source::Next CheckService::run() {
  // Send no checks while the broker refuses writes, as in maintenance. On a full disk, their
  // commands would use up the space that is reserved for state.
  if (context_.refuses_messages || !context_.storage.accepting() ||
      context_.storage.log().disk_full()) {
    return end_round();
  }
  const auto& open = context_.storage.state().transactions().all();
  const CheckLimits limits = this->limits();
  Slice slice;
  std::size_t looks = 0;
  auto it = open.lower_bound(next_);
  for (; it != open.end() && looks < kLooksMax && slice.size() < kSliceMax; ++it, ++looks) {
    next_ = it->first + 1;
    const std::int64_t now_ms = context_.storage.store_time().now_ms(it->first);
    const CheckVerdict verdict =
        check_verdict(it->second, ender_.last_check(it->second), now_ms, limits);
    if (verdict == CheckVerdict::kLeave || ender_.find(it->first) == nullptr) continue;
    slice.push_back({it->first, verdict, {}});
  }
  if (slice.empty()) return it == open.end() ? end_round() : kAtOnce;
  const std::size_t wanted = slice.size();
  read(std::move(slice), guard([this, wanted](const std::shared_ptr<Slice>& due) {
         if (due->size() < wanted) next_ = due->back().half + 1;
         act(due);
       }));
  return kWhenWoken;
}

void CheckService::read(Slice slice,
                        std::move_only_function<void(const std::shared_ptr<Slice>&)> then) {
  look_up(context_.storage.log(), [slice = std::make_shared<Slice>(std::move(slice)),
                                   then = std::move(then)](LogLookup& lookup) mutable {
    std::size_t count = 0;
    for (std::size_t read_bytes = 0; count < slice->size() && read_bytes < kLookupBytesMax;) {
      Due& due = (*slice)[count++];
      auto bytes = lookup.record(due.half);
      if (bytes) read_bytes += bytes->size();
      if (!lookup.complete()) continue;
      if (bytes) {
        due.bytes = *std::move(bytes);
      } else {
        kLog.warn("the half message at {} cannot be read: {}", due.half.v, bytes.error().message);
      }
    }
    slice->resize(count);
    if (lookup.complete()) then(slice);
  });
}

void CheckService::relocate(LogPosition limit, std::move_only_function<void()> done) {
  relocate_from(LogPosition(0), limit, std::move(done));
}

void CheckService::relocate_from(LogPosition from, LogPosition limit,
                                 std::move_only_function<void()> done) {
  const auto& open = context_.storage.state().transactions().all();
  Slice slice;
  for (auto it = open.lower_bound(from);
       it != open.end() && it->first < limit && slice.size() < kSliceMax; ++it) {
    if (ender_.find(it->first) != nullptr) slice.push_back({it->first, CheckVerdict::kLeave, {}});
  }
  if (slice.empty()) {
    const replog::Log& log = context_.storage.log();
    if (!context_.storage.leading() || log.committed() == log.end()) return done();
    // The half messages were copied to the end of the log. Wait until the copies are committed,
    // because until then the open transactions still refer to the old positions.
    return appender_.when_committed(
        log.end(), [done = std::move(done)](MessageAppender::Outcome) mutable { done(); });
  }
  read(std::move(slice), lifetime_.guard([this, limit, done = std::move(done)](
                                             const std::shared_ptr<Slice>& due) mutable {
    std::size_t bytes = 0;
    for (const Due& each : *due) {
      bytes += each.bytes.size();
      const auto half = protocol::decode_record(each.bytes);
      if (!half || ender_.find(each.half) == nullptr) continue;
      if (!ender_.relocate(*half)) return done();
    }
    relocation_timer_ = context_.loop.after(
        pause_after(bytes),
        [this, next = due->back().half + 1, limit, done = std::move(done)]() mutable {
          relocate_from(next, limit, std::move(done));
        });
  }));
}

void CheckService::act(const std::shared_ptr<Slice>& slice) {
  std::vector<LogPosition> numbered;
  bool asks_any = false;
  for (Due& due : *slice) {
    const CheckVerdict verdict = std::exchange(due.verdict, CheckVerdict::kLeave);
    // The transaction may have ended while its half message was being read.
    const state::OpenTransaction* const open = ender_.find(due.half);
    const auto half = protocol::decode_record(due.bytes);
    if (open == nullptr || !half || ender_.awaits_retry(due.half)) continue;
    if (verdict == CheckVerdict::kGiveUp || ender_.has_lost_its_topic(*open)) {
      give_up(*half);
    } else if (producer_for(*half) != nullptr) {
      due.verdict = CheckVerdict::kAsk;
      asks_any = true;
      // A check keeps its number until a producer has responded to it.
      if (open->checks == 0 || ender_.last_check(*open) == LastCheck::kAnswered)
        numbered.push_back(due.half);
      ender_.note_check(*open, LastCheck::kUnanswered);
    }
  }
  if (!asks_any) return wake(*kAtOnce);
  context_.storage.proposals().count_checks(
      numbered, guard([this, slice](const Result<void>& counted) {
        if (counted) return ask(slice, 0);
        kLog.warn("checks of open transactions are postponed: {}", counted.error().message);
        wake(*end_round());
      }));
}

// Sends the checks, starting at index `first`. Converting messages for gRPC producers is slow, so
// after kIterationUs the rest is left for a later loop iteration.
void CheckService::ask(const std::shared_ptr<Slice>& slice, std::size_t first) {
  constexpr std::int64_t kIterationUs = 5000;
  const std::int64_t end_us = context_.clock.steady_us() + kIterationUs;
  for (std::size_t i = first; i < slice->size(); ++i) {
    if (i > first && context_.clock.steady_us() >= end_us) {
      return context_.loop.post(guard([this, slice, i] { ask(slice, i); }));
    }
    const Due& due = (*slice)[i];
    const state::OpenTransaction* open = ender_.find(due.half);
    const auto half = protocol::decode_record(due.bytes);
    if (due.verdict != CheckVerdict::kAsk || open == nullptr || !half) continue;
    // The producer might have resent the half message since this batch was chosen. Its local
    // transaction would then still be running, and a check could roll the message back.
    if (ender_.awaits_retry(due.half)) continue;
    if (ClientSession* const session = producer_for(*half))
      session->ask_outcome(*half, open->checks);
  }
  wake(*kAtOnce);
}

// Chooses the producer that receives a transaction check, by round robin among the group's closest
// ones. A check reveals the message, so producers without permission to send to its topic are
// skipped.
ClientSession* CheckService::producer_for(const protocol::RecordView& half) const {
  const auto value_of = [&](std::string_view name) {
    return protocol::find_property(half.properties, name).value_or("");
  };
  const std::string_view group = value_of(protocol::property::kProducerGroup);
  const std::string_view topic = value_of(protocol::property::kRealTopic);
  const ProducerGroup* const producers = clients_.producers(group);
  const std::string born_at = half.born_host.text();
  const ClientChannel* chosen = nullptr;
  if (const std::size_t count = producers == nullptr ? 0 : producers->channels.size()) {
    const std::size_t turn = static_cast<std::size_t>(half.queue_offset.v) + rounds_;
    auto it = std::next(producers->channels.begin(), static_cast<std::ptrdiff_t>(turn % count));
    for (std::size_t i = 0; i < count; ++i) {
      const ClientChannel& one = it->second;
      const bool is_closer =
          chosen == nullptr || closeness_of(one, born_at) > closeness_of(*chosen, born_at);
      if (is_closer && one.session->is_open() && (!one.may || one.may(topic, access::kPub)))
        chosen = &one;
      if (++it == producers->channels.end()) it = producers->channels.begin();
    }
  }
  if (chosen != nullptr) return chosen->session.get();
  static RateLimit limit(10000);
  kLog.warn(limit, "no producer of group {} is online to check the half message at {}", group,
            half.position.v);
  return nullptr;
}

void CheckService::give_up(const protocol::RecordView& half) {
  if (const state::OpenTransaction& open = *ender_.find(half.position);
      ender_.has_lost_its_topic(open)) {
    const std::string topic = open.topic;
    if (ender_.end(half, TransactionEnd::kRollback)) count_dropped(context_, topic);
    return;
  }
  const auto done = ender_.end(half, TransactionEnd::kGiveUp);
  static RateLimit limit(10000);
  if (done) {
    kLog.warn(limit,
              "unresolved transactions are discarded, including the half message at {}: it was "
              "moved to {}",
              half.position.v, state::kTransCheckMaxTimeTopic);
  } else {
    kLog.warn(limit, "discarding the half message at {} failed: {}", half.position.v,
              done.error().message);
  }
}

}  // namespace gantry::broker
