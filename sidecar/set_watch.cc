// SPDX-License-Identifier: Apache-2.0
#include "sidecar/set_watch.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "base/decimal.h"
#include "sidecar/shutdown/stop_permit_waiter.h"

namespace gantry::sidecar {
namespace {

constexpr const char* kSetWaits = "BrokerSetWaits";
constexpr const char* kPodWaits = "BrokerPodWaits";
constexpr std::array<std::string_view, 3> kLoopback{"127.0.0.1", "::1", "::ffff:127.0.0.1"};

// Returns options for API requests that the preStop hook waits for: short timeouts and no retries.
kube::ApiClientOptions hasty(kube::ApiClientOptions options) {
  options.connect_timeout = std::chrono::milliseconds(1000);
  options.answer_timeout = std::chrono::milliseconds(3000);
  options.retry = {.attempts_max = 1, .retry_after_max = std::chrono::milliseconds(0)};
  return options;
}

std::string query_value(const http::Request& request, const std::string& name) {
  const auto found = request.query.find(name);
  return found == request.query.end() ? std::string() : found->second;
}

std::optional<std::chrono::seconds> parse_seconds(const std::string& text) {
  const int seconds = parse_integer<int>(text).value_or(-1);
  if (seconds < 0) return std::nullopt;
  return std::chrono::seconds(seconds);
}

}  // namespace

SetWatch::SetWatch(const kube::ServiceAccount& account, const kube::ApiClientOptions& api,
                   const kube::ObjectReference& pod, const kube::PodOrdinal& place,
                   const std::string& broker, const std::function<std::string()>& uid,
                   EventOptions events, metrics::Registry& registry)
    : wanted_(kube::ApiClient(account, hasty(api)), pod.name_space, place, registry),
      set_report_(kube::ApiClient(account, api), pod, kSetWaits, Cause::kChangePending, uid, events,
                  registry),
      shutdown_report_(kube::ApiClient(account, hasty(api)), pod, kPodWaits, Cause::kPodWaits, uid,
                       events, registry),
      reconciler_(kube::ApiClient(account, api), pod.name_space, wanted_, broker, set_report_,
                  registry),
      coordinator_(wanted_, SetClient(broker), shutdown_report_) {}

void SetWatch::mount(http::HttpServer& server) {
  server.get("/v1/departure", [this](const http::Request& request) -> http::Response {
    // Accept requests only from inside this pod, because they can remove the broker from its set.
    if (std::ranges::find(kLoopback, request.remote_address) == kLoopback.end()) {
      return {.status = 403, .body = R"({"error":"only the own pod may ask"})"};
    }
    const std::string broker = query_value(request, "broker");
    const auto left = parse_seconds(query_value(request, "leftSeconds"));
    const bool drains = broker == to_string(Leaving::kDrains);
    if (!left || (!drains && broker != to_string(Leaving::kStops))) {
      return {.status = 400,
              .body = R"({"error":"expected ?broker=drains or stops, and leftSeconds=N"})"};
    }
    return {.body = to_json(coordinator_.ask(drains ? Leaving::kDrains : Leaving::kStops, *left))};
  });
}

}  // namespace gantry::sidecar
