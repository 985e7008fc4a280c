// SPDX-License-Identifier: Apache-2.0
#include "broker/pull/backlog_pulls.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace gantry::broker {
namespace {

// For clients that read their answers without asking for more. A new pull ends the wait as well.
constexpr std::chrono::milliseconds kCongestedPeriod{5};

}  // namespace

void BacklogPulls::add(HeldPull pull) {
  const SessionId session = pull.request.session;
  room::Pool::Claim claim = pool_.claim(pull.memory());
  if (has(session) && (!claim || lines_.at(session).pulls.size() >= kPerSessionMax)) {
    run_oldest(session);
    if (!claim) claim = pool_.claim(pull.memory());
  }
  if (!claim) return run_(std::move(pull));
  Line& line = lines_[session];
  line.pulls.push_back({std::move(pull), std::move(claim)});
  give_turn(session, line);
  post_slice();
}

void BacklogPulls::give_turn(SessionId session, Line& line) {
  if (!std::exchange(line.has_turn, true)) turns_.push_back(session);
}

void BacklogPulls::post_slice() {
  if (turns_.empty() || std::exchange(is_posted_, true)) return;
  posted_us_ = clock_.steady_us();
  loop_.post(lifetime_.guard([this] { run_slice(); }));
}

void BacklogPulls::run_slice() {
  const std::int64_t now_us = clock_.steady_us();
  const std::int64_t end_us = now_us + std::clamp(now_us - posted_us_, kSliceUsMin, kSliceUsMax);
  while (!turns_.empty()) {
    const SessionId session = turns_.front();
    turns_.pop_front();
    run_one(session);
    if (clock_.steady_us() >= end_us) break;
  }
  is_posted_ = false;
  post_slice();
}

void BacklogPulls::run_one(SessionId session) {
  const auto found = lines_.find(session);
  if (found == lines_.end()) return;
  Line& line = found->second;
  line.has_turn = false;
  if (line.pulls.front().pull.is_congested()) {
    if (congested_timer_) return;
    congested_timer_ = loop_.after(kCongestedPeriod, [this] { look_at_congested(); });
    return;
  }
  if (line.pulls.size() > 1) give_turn(session, line);
  run_oldest(session);
}

void BacklogPulls::run_oldest(SessionId session) {
  std::list<Waiting>& pulls = lines_.at(session).pulls;
  HeldPull pull = std::move(pulls.front().pull);
  pulls.pop_front();
  if (pulls.empty()) lines_.erase(session);
  run_(std::move(pull));
}

void BacklogPulls::look_at_congested() {
  congested_timer_.reset();
  for (auto& [session, line] : lines_) give_turn(session, line);
  post_slice();
}

}  // namespace gantry::broker
