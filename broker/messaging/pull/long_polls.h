// SPDX-License-Identifier: Apache-2.0
// Long polling, for pulls and for POP: gives each request its place, holds requests within a memory
// budget, and resumes them when they are woken or time out. Log shard only.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "broker/common/memory_budgets.h"
#include "broker/common/session_id.h"
#include "broker/common/wakeup_queue.h"
#include "broker/messaging/pull/consumer_place.h"
#include "memory/pool.h"
#include "runtime/process_limits.h"

namespace gantry::broker {

// `Index` is the class HeldPulls or HeldPops. It finds the requests that a new message wakes.
template <class Place, class Index>
class LongPolls {
 public:
  using Request = PlacePtr<Place>;
  // Says whether a waiting request must resume, although no message has woken it.
  using HasNews = std::function<bool(Place&)>;

  LongPolls(runtime::Loop& loop, const Clock& clock, std::function<void(Request)> resume,
            HasNews has_news)
      : loop_(loop),
        clock_(clock),
        has_news_(std::move(has_news)),
        stalled_(stalled_pull_bytes(runtime::process_limits().memory_bytes)),
        places_(idle_place_bytes(runtime::process_limits().memory_bytes)),
        index_(held_pull_bytes(runtime::process_limits().memory_bytes)),
        woken_(loop, clock, std::move(resume)),
        tick_timer_(
            loop.every(std::chrono::milliseconds(Index::kTickMs), [this] { resume_due(); })) {}

  Request begin_request(const PlaceKey& key) { return places_.take(key); }
  // The session's waiting requests never resume.
  void end_session(SessionId session) {
    places_.end_session(session, [this](Place& place) {
      if (place.is_waiting()) index_.remove(place);
    });
  }

  const ConsumerPlaces<Place>& places() const { return places_; }
  Index& index() { return index_; }
  const Index& index() const { return index_; }

  bool has_capacity() const { return index_.has_capacity() && !woken_.backpressured(); }
  // Holds the request until it is woken or its deadline passes.
  void hold(Request request, std::int64_t now_ms) {
    if (request->has_lost_session()) return;
    request->was_held = true;
    request->stall = nullptr;
    index_.hold(std::move(request), now_ms);
  }
  // Reserves memory for a stalled request: one that waits for the disk or for buffer space. Returns
  // false if the memory budget for such requests is used up.
  bool admit_stalled(Place& place) {
    if (!place.stall) place.stall = stalled_.claim(place.memory());
    return static_cast<bool>(place.stall);
  }

  // Calls `take(index, out)`, which moves the chosen requests into the vector `out`. They resume at
  // the end of the loop iteration. Returns false if none was chosen.
  bool wake(auto&& take) {
    if (index_.size() == 0) return false;
    const std::size_t before = woken_.added().size();
    take(index_, woken_.added());
    woken_.run_after_iteration();
    return woken_.added().size() > before;
  }
  // Like wake(), but starts resuming the requests at once instead of at the end of the iteration.
  void resume_now(auto&& take) {
    take(index_, woken_.added());
    woken_.run();
  }
  void resume_all() {
    index_.take_all(woken_.added());
    woken_.run_all();
  }

 private:
  void resume_due() {
    if (index_.take_due(clock_.steady_us() / 1000, has_news_, woken_.added()))
      more_timer_ = loop_.after(std::chrono::milliseconds(0), [this] { resume_due(); });
    woken_.run_after_iteration();
  }

  runtime::Loop& loop_;
  const Clock& clock_;
  const HasNews has_news_;
  memory::Pool stalled_;
  ConsumerPlaces<Place> places_;
  Index index_;
  WakeupQueue<Request> woken_;
  const std::unique_ptr<runtime::Timer> tick_timer_;
  std::unique_ptr<runtime::Timer> more_timer_;
};

}  // namespace gantry::broker
