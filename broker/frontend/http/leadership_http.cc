// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/leadership_http.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/decimal.h"
#include "broker/frontend/http/answers.h"

namespace gantry::broker {
namespace {

constexpr int kWaitMillisMax = 10'000;
constexpr std::chrono::milliseconds kLoopTimeout{1000};

std::optional<int> parse_wait(const std::string& text) {
  const auto value = parse_integer<int>(text);
  return value >= 0 && value <= kWaitMillisMax ? value : std::nullopt;
}

}  // namespace

LeadershipHttp::LeadershipHttp(runtime::Shard& shard, http::HttpServer& server) : shard_(shard) {
  server.get("/v1/leadership", [this](const http::Request& request) { return answer(request); });
}

LeadershipHttp::~LeadershipHttp() { close(); }

void LeadershipHttp::attach(storage::StoreView& storage) {
  storage_ = &storage;
  storage.add_role_observer(*this);
  publish();
}

void LeadershipHttp::detach() {
  if (storage_ == nullptr) return;
  std::exchange(storage_, nullptr)->remove_role_observer(*this);
  Leadership gone = cache_.now();
  gone.leading = false;
  gone.leader.clear();
  cache_.publish(std::move(gone));
}

void LeadershipHttp::publish() {
  const replog::RaftStatus status = storage_->raft();
  // A standby's front takes the leader's place, so that the set's addresses lead to it.
  if (const replog::StandbyView& view = status.standby_view();
      status.is_standby() || (!view.front.empty() && !storage_->leading())) {
    return cache_.publish(
        {.leading = view.front == status.self(), .term = view.front_term.v, .leader = view.front});
  }
  cache_.publish(
      {.leading = storage_->leading(), .term = status.term().v, .leader = status.leader()});
}

http::Response LeadershipHttp::answer(const http::Request& request) {
  const auto known = request.query.find("known");
  const auto wait = request.query.find("waitMillis");
  const auto wait_ms = wait == request.query.end() ? std::optional(0) : parse_wait(wait->second);
  if (!wait_ms) {
    return http_error(
        400, Cause::kMalformedRequest,
        "waitMillis: expected a whole number from 0 to " + std::to_string(kWaitMillisMax));
  }
  Leadership now = known == request.query.end()
                       ? cache_.now()
                       : cache_.wait(known->second, std::chrono::milliseconds(*wait_ms));
  if (now.leading && !shard_.call([] {}, kLoopTimeout)) {
    now = cache_.now();
    if (now.leading) return http_error(503, Cause::kNotReady, "the event loop does not respond");
  }
  return {200,
          "application/json",
          nlohmann::json{{"leading", now.leading},
                         {"term", now.term},
                         {"leader", now.leader},
                         {"state", now.state()}}
              .dump(),
          {}};
}

}  // namespace gantry::broker
