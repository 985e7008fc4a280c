// SPDX-License-Identifier: Apache-2.0
#include "sidecar/shutdown/stop_permit_waiter.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "http/http_client.h"
#include "json/parse.h"
#include "sidecar/common/pause.h"

namespace gantry::sidecar {
namespace {

using Json = nlohmann::json;
using std::chrono::milliseconds;

// The timeout is long because the sidecar queries the API server and the leader before it responds.
constexpr milliseconds kAnswerMax{30'000};
constexpr milliseconds kAskAgain{500};
// The preStop hook gives up on the sidecar when failures in a row add up to kFailuresMax points. A
// failed connection costs kGoneCosts. A timeout costs only kSilenceCosts, so a slow sidecar gets
// more retries.
constexpr int kGoneCosts = 10, kSilenceCosts = 5;
constexpr int kFailuresMax = 60;

std::optional<ShutdownDecision> parse(const Result<http::Response>& answer) {
  if (!answer || answer->status != 200) return std::nullopt;
  const Json json = parse_json(answer->body);
  if (!json.is_object() || !json.value("go", Json()).is_boolean()) return std::nullopt;
  const Json why = json.value("why", Json());
  return ShutdownDecision{.go = json["go"],
                          .drain = json.value("drain", Json()) != false,
                          .linger = json.value("linger", Json()) == true,
                          .why = why.is_string() ? why.get<std::string>() : std::string()};
}

}  // namespace

StopPermitWaiter::StopPermitWaiter(std::string host_port, SetClient broker,
                                   std::chrono::seconds wait, const Clock& clock)
    : host_port_(std::move(host_port)),
      broker_(std::move(broker)),
      rules_({}, broker_, clock),
      clock_(clock),
      until_us_(clock.steady_us() + std::chrono::microseconds(wait).count()) {}

ShutdownDecision StopPermitWaiter::wait_for(Leaving leaving) {
  if (host_port_.empty()) return {.why = "no sidecar is configured"};
  ShutdownDecision last{.why = "the sidecar is unreachable"};
  for (int failures = 0; failures < kFailuresMax;) {
    const auto sent =
        http::send({.host_port = host_port_,
                    .path = "/v1/departure?broker=" + std::string(to_string(leaving)) +
                            "&leftSeconds=" + std::to_string(left().count()),
                    .timeout = kAnswerMax});
    if (sent && sent->status == 404) return {.why = "the sidecar does not manage the members"};
    const auto answer = parse(sent);
    const bool gone = !sent && sent.error().code == ErrorCode::kUnavailable;
    failures = answer ? 0 : failures + (gone ? kGoneCosts : kSilenceCosts);
    if (answer) {
      last = *answer;
      set_goes_on_ = answer->drain;
    }
    if ((answer && answer->go) || left().count() <= 0) return last;
    pause(kAskAgain);
  }
  return wait_without_sidecar(leaving);
}

ShutdownDecision StopPermitWaiter::wait_without_sidecar(Leaving leaving) {
  for (;;) {
    ShutdownDecision answer = set_goes_on_ ? rules_.judge_restart(leaving, left())
                                           : rules_.judge_in_doubt(leaving, left());
    if (answer.go || left().count() <= 0) return answer;
    pause(kAskAgain);
  }
}

std::chrono::seconds StopPermitWaiter::left() const {
  return std::chrono::seconds(
      std::max<std::int64_t>(0, (until_us_ - clock_.steady_us()) / 1'000'000));
}

std::string to_json(const ShutdownDecision& answer) {
  const Json json{
      {"go", answer.go}, {"drain", answer.drain}, {"linger", answer.linger}, {"why", answer.why}};
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

std::string_view to_string(Leaving leaving) {
  return leaving == Leaving::kDrains ? "drains" : "stops";
}

}  // namespace gantry::sidecar
