// SPDX-License-Identifier: Apache-2.0
// Schedules the pulls or pops of consumers with a backlog. Their responses are large and not
// urgent, so they run in short time slices between other requests. Sessions take turns. A session
// is skipped while its client has many unread responses. Log shard only.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/lifetime.h"
#include "broker/common/session_id.h"
#include "memory/pool.h"
#include "runtime/loop.h"

namespace gantry::broker {

// Whether the client has many unread response bytes. An empty function means false.
using Congested = std::function<bool()>;

// `Held` is a pull or pop request that awaits its response: HeldPull or HeldPop.
template <class Held>
class BacklogScheduler {
 public:
  // Bounds on the time slice for serving consumers. The longer a slice was delayed by other work,
  // the longer it runs. Consumers thus catch up even on a busy shard.
  static constexpr std::int64_t kSliceUsMin = 250, kSliceUsMax = 5000;
  static constexpr std::size_t kPerSessionMax = 256;
  static constexpr std::size_t kBytesMax = 2U << 20;

  BacklogScheduler(runtime::Loop& loop, const Clock& clock,
                   std::function<bool(const Held&)> must_wait, std::function<void(Held)> run)
      : loop_(loop), clock_(clock), must_wait_(std::move(must_wait)), run_(std::move(run)) {}

  // Queues `held`. If there is no room, first serves the session's oldest request. If there is
  // still no room, serves `held` at once.
  void add(Held held);
  void take_all(std::vector<Held>& out);
  // Checks at once whether the session's requests must still wait.
  void resume(SessionId session) {
    if (has(session)) give_turn(session, lines_.at(session));
    post_slice();
  }
  void drop_session(SessionId session) { lines_.erase(session); }
  bool has(SessionId session) const { return lines_.contains(session); }

 private:
  // How often to check whether clients with many unread responses can be served again. A new
  // request also triggers a check.
  static constexpr std::chrono::milliseconds kCongestedPeriod{5};

  struct Waiting {
    Held held;
    memory::Pool::Claim claim;
  };
  struct Line {
    std::list<Waiting> waiting;  // never empty
    bool has_turn = false;       // whether the session is in turns_
  };

  void give_turn(SessionId session, Line& line);
  void post_slice();
  void run_slice();
  void run_one(SessionId session);
  void run_oldest(SessionId session);
  void look_at_congested();

  runtime::Loop& loop_;
  const Clock& clock_;
  const std::function<bool(const Held&)> must_wait_;
  const std::function<void(Held)> run_;
  memory::Pool pool_{kBytesMax};
  std::map<SessionId, Line> lines_;
  // The sessions to serve, in round-robin order. It may include sessions that have ended.
  std::deque<SessionId> turns_;
  bool is_posted_ = false;
  std::int64_t posted_us_ = 0;
  std::unique_ptr<runtime::Timer> congested_timer_;
  Lifetime lifetime_;
};

template <class Held>
void BacklogScheduler<Held>::add(Held held) {
  const SessionId session = held->request.session;
  memory::Pool::Claim claim = pool_.claim(held->memory());
  if (has(session) && (!claim || lines_.at(session).waiting.size() >= kPerSessionMax)) {
    run_oldest(session);
    if (!claim) claim = pool_.claim(held->memory());
  }
  if (!claim) return run_(std::move(held));
  Line& line = lines_[session];
  line.waiting.push_back({std::move(held), std::move(claim)});
  give_turn(session, line);
  post_slice();
}

template <class Held>
void BacklogScheduler<Held>::take_all(std::vector<Held>& out) {
  for (auto& [session, line] : std::exchange(lines_, {})) {
    for (Waiting& waiting : line.waiting) out.push_back(std::move(waiting.held));
  }
  turns_.clear();
}

template <class Held>
void BacklogScheduler<Held>::give_turn(SessionId session, Line& line) {
  if (!std::exchange(line.has_turn, true)) turns_.push_back(session);
}

template <class Held>
void BacklogScheduler<Held>::post_slice() {
  if (turns_.empty() || std::exchange(is_posted_, true)) return;
  posted_us_ = clock_.steady_us();
  loop_.post(lifetime_.guard([this] { run_slice(); }));
}

template <class Held>
void BacklogScheduler<Held>::run_slice() {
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

template <class Held>
void BacklogScheduler<Held>::run_one(SessionId session) {
  const auto found = lines_.find(session);
  if (found == lines_.end()) return;
  Line& line = found->second;
  line.has_turn = false;
  if (must_wait_(line.waiting.front().held)) {
    if (congested_timer_) return;
    congested_timer_ = loop_.after(kCongestedPeriod, [this] { look_at_congested(); });
    return;
  }
  if (line.waiting.size() > 1) give_turn(session, line);
  run_oldest(session);
}

template <class Held>
void BacklogScheduler<Held>::run_oldest(SessionId session) {
  std::list<Waiting>& waiting = lines_.at(session).waiting;
  Held held = std::move(waiting.front().held);
  waiting.pop_front();
  if (waiting.empty()) lines_.erase(session);
  run_(std::move(held));
}

template <class Held>
void BacklogScheduler<Held>::look_at_congested() {
  congested_timer_.reset();
  for (auto& [session, line] : lines_) give_turn(session, line);
  post_slice();
}

}  // namespace gantry::broker
