// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/dedup_metrics.h"

#include "broker/frontend/http/samples.h"
#include "broker/messaging/send/message_sender.h"

namespace gantry::broker {

void collect_dedup_metrics(const HandlerContext& context, metrics::Sink& sink) {
  using metrics::MetricSpec;
  static constexpr MetricSpec kDuplicates{
      .name = "gantry_dedup_duplicates_total",
      .type = metrics::MetricType::kCounter,
      .help = "Messages that were sent again and not stored again"};
  static constexpr MetricSpec kMessages{.name = "gantry_dedup_messages",
                                        .help = "Messages in the deduplication window"};
  static constexpr MetricSpec kWindow{
      .name = "gantry_dedup_window_seconds",
      .help = "How long messages are recognised; less than configured while the window is full"};
  static constexpr MetricSpec kConfigured{.name = "gantry_dedup_configured_window_seconds",
                                          .help = "The value of dedupWindow"};
  const Deduplicator& deduplicator = context.messaging.sender.deduplicator();
  sink.sample(kDuplicates, {}, number(deduplicator.duplicates()));
  sink.sample(kMessages, {}, number(context.storage.dedup().window().size()));
  sink.sample(kWindow, {}, number(deduplicator.real_window_ms()) / 1000);
  sink.sample(kConfigured, {}, number(context.config.dedup_window_s));
}

}  // namespace gantry::broker
