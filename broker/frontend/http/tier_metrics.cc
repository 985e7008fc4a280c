// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/tier_metrics.h"

namespace gantry::broker {

void collect_tier_metrics(const Tiering& tiering, metrics::Sink& sink) {
  using metrics::MetricSpec;
  using metrics::MetricType;
  static constexpr MetricSpec kFailing{
      .name = "gantry_tier_failing",
      .help = "1 while uploads, deletions or reads of the bucket fail"};
  static constexpr MetricSpec kPending{
      .name = "gantry_tier_pending_bytes",
      .help = "Size of the complete log files that are not offloaded yet"};
  static constexpr MetricSpec kStored{.name = "gantry_tier_stored_bytes",
                                      .help = "Size of all segments in the bucket"};
  static constexpr MetricSpec kSegments{.name = "gantry_tier_segments",
                                        .help = "Segments in the catalog"};
  static constexpr MetricSpec kGarbage{.name = "gantry_tier_garbage_uploads",
                                       .help = "Unused uploads that wait for their deletion"};
  static constexpr MetricSpec kRecovery{
      .name = "gantry_tier_recovery_point_timestamp_seconds",
      .help = "When the leader last had an up-to-date recovery point; otherwise 0"};
  static constexpr MetricSpec kOverdue{
      .name = "gantry_tier_recovery_point_overdue",
      .help = "1 while the leader has had no new recovery point for five intervals"};
  static constexpr MetricSpec kRequests{.name = "gantry_tier_requests_total",
                                        .type = MetricType::kCounter,
                                        .help = "Requests to S3, with retries"};
  static constexpr MetricSpec kFailures{
      .name = "gantry_tier_request_failures_total",
      .type = MetricType::kCounter,
      .help = "Requests to S3 that failed, also if a retry succeeded"};
  static constexpr MetricSpec kBytes{.name = "gantry_tier_transferred_bytes_total",
                                     .type = MetricType::kCounter,
                                     .help = "Bytes transferred to and from S3"};
  const protocol::TierStatus status = tiering.status();
  const bucket::Traffic& traffic = tiering.traffic();
  const auto value = [](std::int64_t count) { return static_cast<double>(count); };
  sink.sample(kFailing, {}, status.error.empty() ? 0 : 1);
  sink.sample(kPending, {}, value(status.pending_bytes));
  sink.sample(kStored, {}, value(status.stored_bytes));
  sink.sample(kSegments, {}, value(status.segment_count));
  sink.sample(kGarbage, {}, value(status.garbage_count));
  sink.sample(kRecovery, {}, value(status.recovery_point_ms / 1000));
  sink.sample(kOverdue, {}, status.recovery_overdue ? 1 : 0);
  sink.sample(kRequests, {{"method", "put"}}, value(traffic.puts));
  sink.sample(kRequests, {{"method", "get"}}, value(traffic.gets));
  sink.sample(kRequests, {{"method", "other"}}, value(traffic.others));
  sink.sample(kFailures, {}, value(traffic.failures));
  sink.sample(kBytes, {{"direction", "out"}}, value(traffic.uploaded_bytes));
  sink.sample(kBytes, {{"direction", "in"}}, value(traffic.downloaded_bytes));
}

}  // namespace gantry::broker
