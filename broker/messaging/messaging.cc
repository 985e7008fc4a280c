// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/messaging.h"

#include "broker/common/memory_budgets.h"
#include "broker/common/stats.h"
#include "broker/messaging/pop/gone_leases.h"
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

Messaging::Messaging(MessagingContext& context, storage::StoreWriter& writer,
                     replog::LogAppender log, index::QueueStore& queues, Buckets& buckets,
                     SharedSettings::AskVoter ask_voter)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      writer_(writer),
      appender(context, lite_places, log, queues),
      tiering(context, writer, buckets, std::move(ask_voter), [this] { retention.run(false); }) {
  context_.stats.set_system_topics([&storage = context_.storage](std::string_view topic) {
    return storage.system_topics().is_system_topic(topic);
  });
}

void Messaging::release_gone_leases() {
  broker::release_gone_leases(context_, pops);
  lite_leases.release_gone();
}

void Messaging::on_leading(Term /*term*/) {
  limit_tables(context_.storage);
  scheduler.start();
}

}  // namespace gantry::broker
