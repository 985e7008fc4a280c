// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/leases.h"

#include <algorithm>

#include "broker/common/memory_budgets.h"
#include "broker/frontend/grpc/handles.h"
#include "broker/frontend/grpc/service.h"
#include "logging/log.h"
#include "runtime/process_limits.h"

namespace gantry::broker::grpc {
namespace {

constexpr Logger kLog("grpc");
constexpr std::size_t kLeaseBytes = 768;
constexpr std::chrono::milliseconds kPeriod{250};
// A stopping consumer's messages stay invisible this long, so that it can ack those in progress.
constexpr std::int64_t kAfterFarewellMs = 1000;
// Messages are redelivered after this time if nothing shows that their consumer has received them.
constexpr std::int64_t kUnconfirmedMaxUs = 120'000'000;
// The assumed travel time of a response. If a client calls again at least this long after a
// response was sent, the client was alive to receive it.
constexpr std::int64_t kArrivalUs = 500'000;
// Subtracted from a call's deadline to estimate when the client gives up. The client's timeout
// starts when it sends the call, but the broker's only when the call arrives.
constexpr std::int64_t kDeadlineMarginUs = 250'000;

std::string queue_of(const wire::ReceiveRequest& request) {
  constexpr std::size_t kNameBytesMax = 256;
  return request.queue().broker().name().substr(0, kNameBytesMax) + ' ' +
         std::to_string(request.queue().id());
}

std::string consumer_of(const Caller& caller, const std::string& group) {
  return group + ' ' + caller.key();
}

// For a response that another broker has encoded.
StringMap<std::string> messages_in(std::string_view frames) {
  StringMap<std::string> messages;
  wire::ReceiveResponse response;
  while (const auto frame = grpc_server::take_frame(frames)) {
    if (parse(*frame, response) && response.has_message())
      note_receipt(messages, response.message().system());
  }
  return messages;
}

}  // namespace

void note_receipt(StringMap<std::string>& messages, const wire::SystemProperties& message) {
  constexpr std::size_t kIdBytesMax = 128;
  messages.emplace(message.receipt(), message.message_id().substr(0, kIdBytesMax));
}

Leases::Leases(Service& service)
    : service_(service),
      count_max_(grpc_budget_bytes(runtime::process_limits().memory_bytes) / kLeaseBytes) {}

void Leases::watch(Call& call, const wire::ReceiveRequest& request) {
  if (std::exchange(call.is_watched, true)) return;
  const std::string &group = request.group().name(), &topic = request.queue().topic().name();
  // A push consumer polls a queue again only after reading the previous response. So this poll is
  // evidence that the client was alive to receive the queue's earlier batches.
  std::string queue = queue_of(request);
  confirm_if(call, [&](const Batch& batch) {
    return batch.queue == queue && batch.topic == topic && batch.group == group;
  });
  call.on_answer = lifetime_.guard(
      [this, send = std::move(call.on_answer), group = std::string(group),
       topic = std::string(topic), queue = std::move(queue), renews = request.auto_renew()](
          Call& answered, wire::Code status, std::string frames) mutable {
        // Do not track the messages of a forwarded call (one without a stream). The forwarding
        // broker renews their invisible time.
        if (status == wire::OK && (answered.stream != nullptr || answered.is_cancelled())) {
          const std::int64_t now_us = service_.context.clock.steady_us();
          const auto batch = std::make_shared<Batch>(Batch{
              .caller = answered.caller,
              .group = std::move(group),
              .topic = std::move(topic),
              .queue = std::move(queue),
              .began_us = now_us,
              .renewed_us = now_us,
              .held_us = now_us,
              .deadline_us = answered.deadline_us - kDeadlineMarginUs,
              .messages = answered.received ? std::move(*answered.received) : messages_in(frames)});
          if (answered.is_cancelled()) return keep(batch, 0);
          if (!answered.has_own_deadline) {
            batch->deadline_us = INT64_MAX;
            batch->was_client_running = true;
          }
          if (renews) {
            answered.stream->on_arrived = lifetime_.guard([this, sent = std::weak_ptr(batch)] {
              const BatchPtr held = sent.lock();
              if (held && service_.context.clock.steady_us() < held->deadline_us)
                held->has_arrived = true;
            });
          }
          answered.stream->on_end =
              lifetime_.guard([this, batch, renews, asked_us = answered.began_us](bool complete) {
                if (!complete) return keep(batch, 0);
                if (renews) add(batch, asked_us);
              });
        }
        send(answered, status, std::move(frames));
      });
}

void Leases::note_heard(const Call& call) {
  confirm_if(call,
             [&](const Batch& batch) { return call.began_us >= batch.began_us + kArrivalUs; });
}

// A new call can prove that its client was alive to receive earlier batches of messages. Marks the
// batches for which `is_proof` holds. Skips those whose ReceiveMessage deadline has passed, because
// the client might have given up on them.
void Leases::confirm_if(const Call& call, const std::function<bool(const Batch&)>& is_proof) {
  if (count_ == 0 || call.stream == nullptr) return;
  const auto found = holders_.find(call.caller.key());
  const auto holder = found == holders_.end() ? nullptr : found->second.lock();
  if (holder == nullptr) return;
  holder->heard_us = std::max(holder->heard_us, call.began_us);
  std::erase_if(holder->unconfirmed, [&](const std::weak_ptr<Batch>& each) {
    const BatchPtr batch = each.lock();
    if (batch == nullptr || call.began_us >= batch->deadline_us) return true;
    if (call.began_us >= batch->began_us && is_proof(*batch)) batch->was_client_running = true;
    return batch->was_client_running;
  });
}

void Leases::add(const BatchPtr& batch, std::int64_t asked_us) {
  if (!pressure_limit_.has_capacity(count_max_, count_)) {
    static RateLimit limit(10000);
    kLog.warn(limit,
              "push consumers hold {} messages; further messages are not renewed and are "
              "redelivered after defaultInvisibleTimeMills",
              count_);
    return;
  }
  std::weak_ptr<Holder>& known = holders_[batch->caller.key()];
  batch->holder = known.lock();
  if (batch->holder == nullptr) known = batch->holder = std::make_shared<Holder>();
  batch->holder->heard_us = std::max(batch->holder->heard_us, asked_us);
  if (!batch->was_client_running) batch->holder->unconfirmed.push_back(batch);
  const std::string consumer = consumer_of(batch->caller, batch->group);
  for (const auto& [receipt, id] : batch->messages) {
    if (consumers_[consumer].emplace(receipt, batch).second) ++count_;
  }
  if (!timer_) timer_ = service_.context.loop.every(kPeriod, [this] { renew_due(); });
}

void Leases::forget(const Call& call, const std::string& group, const std::string& receipt) {
  if (count_ == 0) return;
  const std::string consumer = consumer_of(call.caller, group);
  if (const auto held = consumers_.find(consumer);
      held != consumers_.end() && call.stream != nullptr) {
    const auto lease = held->second.find(receipt);
    if (lease != held->second.end())
      lease->second->has_arrived = lease->second->was_client_running = true;
  }
  forget(consumer, receipt);
}

void Leases::forget(const std::string& consumer, const std::string& receipt) {
  const auto held = consumers_.find(consumer);
  if (held == consumers_.end()) return;
  const auto lease = held->second.extract(receipt);
  if (!lease) return;
  --count_;
  lease.mapped()->messages.erase(lease.key());
  if (held->second.empty()) consumers_.erase(held);
}

void Leases::forget_all(const Batch& batch) {
  const std::string consumer = consumer_of(batch.caller, batch.group);
  for (const auto& [receipt, id] : StringMap<std::string>(batch.messages))
    forget(consumer, receipt);
}

std::string Leases::receipt_of(const Call& call, const std::string& group,
                               std::string_view message_id) const {
  const auto held = consumers_.find(consumer_of(call.caller, group));
  if (held == consumers_.end()) return {};
  for (const auto& [receipt, batch] : held->second) {
    if (batch->messages.at(receipt) == message_id) return receipt;
  }
  return {};
}

void Leases::release(const Call& call, const std::string& group) {
  const std::string consumer = consumer_of(call.caller, group);
  while (consumers_.contains(consumer)) {
    const BatchPtr batch = consumers_.at(consumer).begin()->second;
    // The leader refuses to extend the invisible time for a client that has left. It does not check
    // this for a batch without a holder.
    batch->holder = nullptr;
    keep(batch, kAfterFarewellMs);
    forget_all(*batch);
  }
}

void Leases::give_back(const Caller& caller, const std::string& group, const std::string& topic,
                       const std::vector<std::string>& receipts) {
  const auto batch =
      std::make_shared<Batch>(Batch{.caller = caller, .group = group, .topic = topic, .queue = {}});
  for (const std::string& receipt : receipts) batch->messages.try_emplace(receipt);
  keep(batch, 0);
}

// Renews after a third of the invisible time, so that there is time to retry a failed renewal.
void Leases::renew_due() {
  const config::BrokerConfig& config = service_.context.config;
  const std::int64_t now_us = service_.context.clock.steady_us();
  const std::int64_t third_us = config.default_invisible_time_ms * 1000 / 3;
  std::vector<BatchPtr> due;
  for (const auto& [consumer, held] : consumers_) {
    for (const auto& [receipt, batch] : held) {
      const std::int64_t period_us =
          batch->is_confirmed() ? third_us : std::min(third_us, kUnconfirmedMaxUs / 3);
      if (now_us < batch->renewed_us + period_us) continue;
      batch->renewed_us = now_us;
      due.push_back(batch);
    }
  }
  for (const BatchPtr& batch : due) renew(batch, now_us);
  due.clear();
  std::erase_if(holders_, [](const auto& entry) { return entry.second.expired(); });
  if (count_ == 0) timer_.reset();
}

// Extends the invisible time of the batch's messages, unless the client seems gone. The client
// might still reconnect, so the batch is remembered until its invisible time ends.
void Leases::renew(const BatchPtr& batch, std::int64_t now_us) {
  const config::BrokerConfig& config = service_.context.config;
  const std::int64_t invisible_ms =
      batch->is_confirmed() ? config.default_invisible_time_ms
                            : std::min(config.default_invisible_time_ms,
                                       (batch->began_us + kUnconfirmedMaxUs - now_us) / 1000);
  const bool has_lapsed =
      batch->is_client_gone && now_us >= batch->held_us + config.default_invisible_time_ms * 1000;
  if (invisible_ms <= 0 || has_lapsed ||
      now_us >= batch->began_us + config.renew_max_time_ms * 1000)
    return forget_all(*batch);
  if (service_.clients.has_left(batch->caller.key(), batch->holder->heard_us)) {
    batch->is_client_gone = true;
    return;
  }
  keep(batch, invisible_ms);
}

void Leases::keep(const BatchPtr& batch, std::int64_t invisible_ms) {
  const auto any =
      batch->messages.empty() ? std::nullopt : Receipt::parse(batch->messages.begin()->first);
  if (!any) return;
  wire::KeepRequest request;
  request.mutable_group()->set_name(batch->group);
  request.mutable_topic()->set_name(batch->topic);
  request.set_invisible_ms(invisible_ms);
  if (batch->holder != nullptr) {
    request.set_silent_ms((service_.context.clock.steady_us() - batch->holder->heard_us) / 1000);
  }
  for (const auto& [receipt, id] : batch->messages) request.add_receipts(receipt);
  const CallPtr call = service_.make_own_call("Keep", any->set, batch->caller, request);
  // The response lists receipts that need no more renewal, for example because the consumer has
  // acked the messages through another broker.
  call->on_answer = lifetime_.guard(
      [this, batch, group = batch->group](Call& kept, wire::Code status, std::string_view frames) {
        if (status != wire::OK) {
          static RateLimit limit(10000);
          kLog.warn(limit,
                    "renewing the invisible time of messages failed, so they may be redelivered to "
                    "other consumers group={} client={} status={}",
                    group, kept.caller.client_id, static_cast<int>(status));
        }
        wire::KeepResponse response;
        if (!parse(grpc_server::take_frame(frames).value_or(""), response)) return;
        batch->is_client_gone = response.is_client_gone();
        if (status == wire::OK && !batch->is_client_gone) batch->held_us = kept.began_us;
        for (const std::string& receipt : response.over()) forget(kept, group, receipt);
      });
  service_.serve(call);
}

}  // namespace gantry::broker::grpc
