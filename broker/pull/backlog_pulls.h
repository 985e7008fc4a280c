// SPDX-License-Identifier: Apache-2.0
// Pulls of consumers that are far behind. Their answers are large, and their latency matters
// little, so they run in short slices between the requests of other clients. Sessions take turns.
// A session gets nothing while it does not read its earlier answers. Log shard only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/lifetime.h"
#include "broker/pull/held_pulls.h"
#include "room/pool.h"
#include "runtime/loop.h"

namespace gantry::broker {

class BacklogPulls {
 public:
  // Within these bounds, a slice lasts as long as it has waited for other work. Consumers therefore
  // catch up even while producers keep the shard busy.
  static constexpr std::int64_t kSliceUsMin = 250, kSliceUsMax = 5000;
  static constexpr std::size_t kPerSessionMax = 256;
  static constexpr std::size_t kBytesMax = 2U << 20;

  BacklogPulls(runtime::Loop& loop, const Clock& clock, std::function<void(HeldPull)> run)
      : loop_(loop), clock_(clock), run_(std::move(run)) {}

  // If there is no room, the session's oldest pull runs at once, which may be this one.
  void add(HeldPull pull);
  void drop_session(SessionId session) { lines_.erase(session); }
  bool has(SessionId session) const { return lines_.contains(session); }

 private:
  struct Waiting {
    HeldPull pull;
    room::Pool::Claim claim;
  };
  struct Line {
    std::list<Waiting> pulls;  // never empty
    bool has_turn = false;     // it is in turns_
  };

  void give_turn(SessionId session, Line& line);
  void post_slice();
  void run_slice();
  void run_one(SessionId session);
  void run_oldest(SessionId session);
  void look_at_congested();

  runtime::Loop& loop_;
  const Clock& clock_;
  const std::function<void(HeldPull)> run_;
  room::Pool pool_{kBytesMax};
  std::map<SessionId, Line> lines_;
  std::deque<SessionId> turns_;  // some may have ended
  bool is_posted_ = false;
  std::int64_t posted_us_ = 0;
  std::unique_ptr<runtime::Timer> congested_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
