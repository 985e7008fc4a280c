// SPDX-License-Identifier: Apache-2.0
#include "broker/grpc/leases.h"

#include "broker/core/memory_shares.h"
#include "broker/grpc/handles.h"
#include "broker/grpc/service.h"
#include "log/log.h"
#include "runtime/process_limits.h"

namespace gantry::broker::grpc {
namespace {

constexpr Logger kLog("grpc");
constexpr std::size_t kLeaseBytes = 768;
constexpr std::chrono::milliseconds kPeriod{250};
// A consumer that stops still acknowledges what it is working on.
constexpr std::int64_t kAfterFarewellMs = 1000;

std::string consumer_of(const Caller& caller, const std::string& group) {
  return group + ' ' + caller.key();
}

StringMap<std::string> messages_in(std::string_view frames) {
  constexpr std::size_t kIdBytesMax = 128;
  StringMap<std::string> messages;
  wire::ReceiveResponse response;
  while (const auto frame = http2::take_frame(frames)) {
    if (!parse(*frame, response) || !response.has_message()) continue;
    const wire::SystemProperties& system = response.message().system();
    messages.emplace(system.receipt(), system.message_id().substr(0, kIdBytesMax));
  }
  return messages;
}

}  // namespace

Leases::Leases(Service& service)
    : service_(service),
      count_max_(grpc_share_bytes(runtime::process_limits().memory_bytes) / kLeaseBytes) {}

void Leases::watch(Call& call, const wire::ReceiveRequest& request) {
  if (call.stream == nullptr || std::exchange(call.is_watched, true)) return;
  call.on_answer =
      lifetime_.guard([this, send = std::move(call.on_answer), group = request.group().name(),
                       topic = request.queue().topic().name(), renews = request.auto_renew()](
                          Call& answered, wire::Code status, std::string frames) mutable {
        if (status == wire::OK) {
          const std::int64_t now_us = service_.context.clock.steady_us();
          const auto batch =
              std::make_shared<Batch>(Batch{answered.caller, group, topic, answered.stream->peer(),
                                            now_us, now_us, messages_in(frames)});
          if (answered.is_cancelled()) return keep(batch, 0);
          answered.stream->on_end = lifetime_.guard([this, batch, renews](bool complete) {
            if (!complete) return keep(batch, 0);
            if (renews) add(batch);
          });
        }
        send(answered, status, std::move(frames));
      });
}

void Leases::add(const BatchPtr& batch) {
  if (!ceiling_.has_room(count_max_, count_)) {
    static RateLimit limit(10000);
    kLog.warn(
        limit,
        "push consumers hold {} messages; further ones come again after defaultInvisibleTimeMills",
        count_);
    return;
  }
  const std::string consumer = consumer_of(batch->caller, batch->group);
  for (const auto& [receipt, id] : batch->messages) {
    if (consumers_[consumer].emplace(receipt, batch).second) ++count_;
  }
  if (!timer_) timer_ = service_.context.loop.every(kPeriod, [this] { renew_due(); });
}

void Leases::forget(const Call& call, const std::string& group, const std::string& receipt) {
  if (count_ > 0) forget(consumer_of(call.caller, group), receipt);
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
    keep(batch, kAfterFarewellMs);
    forget_all(*batch);
  }
}

// After a third of the time, so that one renewal may fail.
void Leases::renew_due() {
  const config::BrokerConfig& config = service_.context.config;
  const std::int64_t now_us = service_.context.clock.steady_us();
  std::vector<BatchPtr> due;
  for (const auto& [consumer, held] : consumers_) {
    for (const auto& [receipt, batch] : held) {
      if (now_us < batch->renewed_us + config.default_invisible_time_ms * 1000 / 3) continue;
      batch->renewed_us = now_us;
      due.push_back(batch);
    }
  }
  for (const BatchPtr& batch : due) {
    const bool goes_on =
        batch->peer->is_connected && now_us < batch->began_us + config.renew_max_time_ms * 1000;
    goes_on ? keep(batch, config.default_invisible_time_ms) : forget_all(*batch);
  }
  if (count_ == 0) timer_.reset();
}

void Leases::keep(const BatchPtr& batch, std::int64_t invisible_ms) {
  const auto any =
      batch->messages.empty() ? std::nullopt : Receipt::parse(batch->messages.begin()->first);
  if (!any) return;
  wire::KeepRequest request;
  request.mutable_group()->set_name(batch->group);
  request.mutable_topic()->set_name(batch->topic);
  request.set_invisible_ms(invisible_ms);
  for (const auto& [receipt, id] : batch->messages) request.add_receipts(receipt);
  const CallPtr call = service_.make_own_call("Keep", any->set, batch->caller, request);
  // The consumer may have acknowledged them through another broker.
  call->on_answer = lifetime_.guard(
      [this, group = batch->group](Call& kept, wire::Code status, std::string_view frames) {
        if (status != wire::OK) {
          static RateLimit limit(10000);
          kLog.warn(limit,
                    "messages were not renewed, so other consumers may get them too group={} "
                    "client={} status={}",
                    group, kept.caller.client_id, static_cast<int>(status));
        }
        wire::KeepResponse response;
        if (!parse(http2::take_frame(frames).value_or(""), response)) return;
        for (const std::string& receipt : response.over()) forget(kept, group, receipt);
      });
  service_.serve(call);
}

}  // namespace gantry::broker::grpc
