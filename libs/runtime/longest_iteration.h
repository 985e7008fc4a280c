// SPDX-License-Identifier: Apache-2.0
// The longest recent iteration of an event loop. An iteration that serves requests counts from the
// first request to its last hook. A timer counts from when it was due until its task returns, which
// includes whatever else has held up the loop. Each thread has its own.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace gantry::runtime {

class LongestIteration {
 public:
  using Clock = std::chrono::steady_clock;
  // An iteration is remembered for one to two of these.
  static constexpr std::chrono::minutes kWindow{1};

  static LongestIteration& of_this_thread() {
    static constinit thread_local LongestIteration own;
    return own;
  }

  void note(Clock::time_point began, Clock::time_point ended) {
    advance(ended);
    current_ = std::max(current_, ended - began);
  }
  // These two enclose the handling of one connection's requests.
  void begin_requests(Clock::time_point now) { requests_began_ = now; }
  void end_requests(Clock::time_point now) {
    if (const auto began = std::exchange(requests_began_, std::nullopt)) note(*began, now);
  }
  // A hook has been scheduled, so end_iteration() follows in this iteration.
  void expect_end() {
    if (!began_) began_ = requests_began_;
  }
  // After the last hook. Reads the clock only if a request has scheduled one.
  void end_iteration() {
    if (const auto began = std::exchange(began_, std::nullopt)) note(*began, Clock::now());
  }

  Clock::duration longest(Clock::time_point now) {
    advance(now);
    return std::max(current_, previous_);
  }

 private:
  void advance(Clock::time_point now) {
    if (now < window_end_) return;
    previous_ = now < window_end_ + kWindow ? current_ : Clock::duration();
    current_ = {};
    window_end_ = now + kWindow;
  }

  std::optional<Clock::time_point> requests_began_, began_;
  Clock::time_point window_end_{};
  Clock::duration current_{}, previous_{};
};

}  // namespace gantry::runtime
