// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/messaging.h"

#include "broker/common/memory_budgets.h"
#include "broker/common/stats.h"
#include "protocol/light_queue.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

void limit_tables(storage::StoreView& storage) {
  const std::int64_t memory = runtime::process_limits().memory_bytes;
  storage.proposals().limit(
      {.topics = topic_bytes(memory),
       .groups = group_bytes(memory),
       .subscriptions = group_bytes(memory),
       .settings = setting_bytes(memory),
       .stored_queues = [&storage] { return storage.queues().place_count(); }});
  storage.offsets().limit({.bytes = offset_bytes(memory), .of_lites = lites_max(memory)});
}

}  // namespace

Messaging::Messaging(MessagingContext& context, replog::LogAppender log)
    : context_(context), appender_(context, log) {
  context_.appender = &appender_;
  context_.quotas = &quotas_;
  context_.locks = &locks_;
  context_.clients = &clients_;
  context_.sender = &sender_;
  context_.returns = &returns_;
  context_.pulls = &pulls_;
  context_.pops = &pops_;
  context_.lag = &lag_;
  context_.lites = &lites_;
  context_.delays = &delays_;
  context_.timers = &timers_;
  context_.transactions = &transactions_;
  context_.stale_offsets = &stale_offsets_;
  context_.retention = &retention_;
  lites_.news.set_wake([this](const LiteConsumer& consumer) { return pops_.wake(consumer); });
  context_.tags = &tags_;
  context_.history = &tiering_.history();
  context_.tiering = &tiering_;
  context_.expiry = &expiry_;
  context_.stats.set_system_topics([&storage = context_.storage](std::string_view topic) {
    return storage.system_topics().is_system_topic(topic);
  });
  context_.storage.add_role_observer(*this);
}

Messaging::~Messaging() { context_.storage.remove_role_observer(*this); }

void Messaging::start() {
  retention_.start();
  tiering_.start();
}

void Messaging::forget_deleted() {
  storage::StoreView& storage = context_.storage;
  const auto topic_exists = [&](std::string_view topic) {
    return storage.proposals().find_topic(topic) != nullptr ||
           storage.system_topics().is_system_topic(topic) || topic == protocol::kLightPrefix;
  };
  context_.stats.keep_only(topic_exists, [&](std::string_view group) {
    return storage.proposals().find_group(group) != nullptr;
  });
  lag_.expire();
  timers_.keep_counts_only(topic_exists);
  transactions_.keep_counts_only(topic_exists);
}

void Messaging::on_leading(Term /*term*/) {
  limit_tables(context_.storage);
  locks_.load(context_.storage.state().locks(), context_.clock.steady_us() / 1000);
  transactions_.forget_pending();
  lites_.begin_term();
  pops_.begin();
  scheduler_.start();
  tiering_.begin_term();
  retention_.run(false);  // a follower leaves the trim to its leader
}

void Messaging::on_following() {
  tiering_.end_term();
  scheduler_.stop();
  transactions_.forget_pending();
  appender_.stop();
  quotas_.reads.time_out_all();
  pulls_.stop();
  pops_.stop();
  lag_.filters().clear();  // requests go to the leader, so these would become stale
  lites_.begin_term();     // nobody asks a follower
}

void Messaging::leave() {
  scheduler_.stop();
  retention_.stop();
  expiry_.stop();
  tiering_.stop();
  quotas_.sends.stop();
  quotas_.reads.time_out_all();
  pulls_.stop();
  pops_.stop();
  transactions_.leave();
  timers_.leave();
}

void Messaging::stop() { appender_.stop(); }

}  // namespace gantry::broker
