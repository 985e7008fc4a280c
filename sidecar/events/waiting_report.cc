// SPDX-License-Identifier: Apache-2.0
#include "sidecar/events/waiting_report.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace gantry::sidecar {
namespace {

using std::chrono::microseconds;
constexpr std::chrono::milliseconds kPostAgainAfter{15'000};

}  // namespace

WaitingReport::WaitingReport(kube::ApiClient client, kube::ObjectReference pod, std::string reason,
                             Cause cause, std::function<std::string()> uid, EventOptions options,
                             metrics::Registry& registry)
    : client_(std::move(client)),
      pod_(std::move(pod)),
      reason_(std::move(reason)),
      cause_(cause),
      uid_(std::move(uid)),
      options_(options),
      events_(client_, pod_.name_space, {.component = kReporter, .pod = pod_.name}),
      metrics_(registry) {
  client_.observe([this](const kube::Attempt& attempt) { metrics_.attempted(attempt); });
}

void WaitingReport::note(const std::string& waiting) {
  const std::int64_t now_us = system_clock().steady_us();
  if (waiting.empty()) {
    since_us_ = 0;
    return;
  }
  if (since_us_ == 0) since_us_ = now_us;
  const std::int64_t delay_us = microseconds(options_.delay).count();
  const bool has_changed =
      waiting != said_ && now_us - said_us_ >= microseconds(kPostAgainAfter).count();
  if (now_us - since_us_ < delay_us || (now_us < not_before_us_ && !has_changed)) return;
  pod_.uid = uid_();
  if (pod_.uid.empty()) return;
  said_ = waiting;
  said_us_ = now_us;
  const auto posted = events_.post(
      pod_,
      {.type = kube::EventType::kWarning, .reason = reason_, .message = numbered(cause_, waiting)},
      system_clock().wall_ms());
  if (posted) {
    metrics_.posted(*posted);
  } else {
    metrics_.failed(posted.error().failure);
  }
  const auto pause = posted ? options_.interval : std::min(kPostAgainAfter, options_.interval);
  not_before_us_ = now_us + microseconds(pause).count();
}

}  // namespace gantry::sidecar
