// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/quota_metrics.h"

#include "broker/frontend/http/samples.h"
#include "broker/messaging/quota/quotas.h"

namespace gantry::broker {

void collect_quota_metrics(const HandlerContext& context, metrics::Sink& sink) {
  using metrics::MetricSpec;
  using enum protocol::QuotaKind;
  constexpr auto kCounter = metrics::MetricType::kCounter;
  static constexpr MetricSpec kLimit{.name = "gantry_quota_limit", .help = "The value of a limit"};
  static constexpr MetricSpec kUsed{.name = "gantry_quota_used_total",
                                    .type = kCounter,
                                    .help = "Messages or bytes counted against a limit"};
  static constexpr MetricSpec kDelayed{.name = "gantry_quota_delayed_total",
                                       .type = kCounter,
                                       .help = "Requests that a quota has delayed"};
  static constexpr MetricSpec kRefused{.name = "gantry_quota_refused_total",
                                       .type = kCounter,
                                       .help = "Requests that a quota has refused"};
  static constexpr MetricSpec kThrottled{
      .name = "gantry_quota_throttled_groups",
      .help = "Consumer groups that have lately waited for a quota"};
  sink.sample(kThrottled, {}, number(context.messaging.quotas.reads.throttled().size()));
  for (const protocol::QuotaKind kind : {kUser, kTopic, kGroup}) {
    for (const auto& [name, quota] : context.storage.state().quotas().all(kind)) {
      const QuotaUsage usage = context.messaging.quotas.accounts.usage(quota);
      const std::string subject = quota.subject();
      sink.sample(kDelayed, {{"subject", subject}}, number(usage.delayed));
      sink.sample(kRefused, {{"subject", subject}}, number(usage.refused));
      for (std::size_t i = 0; i < quota.limits.size(); ++i) {
        if (quota.limits[i] == 0) continue;
        const metrics::Labels labels = {{"subject", subject},
                                        {"limit", std::string(protocol::kQuotaLimits[i].name)}};
        sink.sample(kLimit, labels, number(quota.limits[i]));
        if (i < usage.used.size()) sink.sample(kUsed, labels, number(usage.used[i]));
      }
    }
  }
}

}  // namespace gantry::broker
