// SPDX-License-Identifier: Apache-2.0
#include "sidecar/shutdown/drain.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "membership_client/set_client.h"
#include "sidecar/common/broker_client.h"
#include "sidecar/common/pause.h"

namespace gantry::sidecar {
namespace {

using membership_client::SetClient;
using membership_client::SetMember;

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr milliseconds kDrainQuestionMax{2000};
constexpr milliseconds kWaitMax{500};

class Drain {
 public:
  Drain(const DrainOptions& options, const Clock& clock)
      : options_(options),
        client_(options.host_port),
        set_(options.host_port),
        clock_(clock),
        until_us_(clock.steady_us() + microseconds(options.timeout).count()) {}

  DrainOutcome run() {
    // The only voter rejects new messages during maintenance, so it lingers before that.
    const bool leads =
        client_.leadership({}, milliseconds(0), question_timeout()).seen == Seen::kLeads;
    if (leads && is_only_voter()) pause(std::min(options_.linger, left() / 2));
    const DrainOutcome outcome = transfer_leadership();
    if (outcome.drained == Drained::kMoved) pause(std::min(options_.linger, left()));
    return outcome;
  }

 private:
  bool is_only_voter() {
    const auto set = set_.own_state(question_timeout());
    return set && std::ranges::count_if(set->members, &SetMember::voter) <= 1;
  }

  DrainOutcome transfer_leadership() {
    bool begun = false;
    std::string why = "no request was sent";
    while (left().count() > 0) {
      const auto answer = client_.maintenance(begun ? "GET" : "PUT", question_timeout());
      begun = begun || answer.http_status == 200;
      if (auto end = judge(answer)) return *std::move(end);
      why = !answer.detail.empty()     ? answer.detail
            : !answer.obstacle.empty() ? answer.obstacle
                                       : "the leadership transfer is in progress";
      wait_for_change();
    }
    return {Drained::kTimedOut,
            (begun ? "the broker still leads: " : "the broker cannot be drained: ") + why};
  }

  milliseconds left() const {
    const std::int64_t left_us = until_us_ - clock_.steady_us();
    return milliseconds(std::max<std::int64_t>(0, left_us / 1000));
  }
  milliseconds question_timeout() const {
    return std::clamp(left(), milliseconds(1), kDrainQuestionMax);
  }

  // Returns nullopt while the drain must keep waiting.
  std::optional<DrainOutcome> judge(const MaintenanceAnswer& answer) {
    switch (answer.seen) {
      case Seen::kFollows:
        return DrainOutcome{Drained::kMoved, "the broker does not lead"};
      case Seen::kGone:
        return DrainOutcome{Drained::kGone, answer.detail};
      case Seen::kLeads:
        return judge_leader(answer);
      case Seen::kSilent:
        break;
    }
    if (answer.http_status == 200 || (answer.http_status >= 400 && answer.http_status < 500)) {
      return DrainOutcome{Drained::kImpossible, answer.detail};
    }
    if (answer.http_status == 0) return std::nullopt;
    // A broker that is starting or stopping may have no leadership to transfer.
    const auto leadership = client_.leadership({}, milliseconds(0), question_timeout());
    if (leadership.seen != Seen::kFollows) return std::nullopt;
    return DrainOutcome{Drained::kMoved, "the broker does not lead: " + answer.detail};
  }

  // A leader without a successor may still find one, unless it is the only voter.
  std::optional<DrainOutcome> judge_leader(const MaintenanceAnswer& answer) {
    if (answer.obstacle.empty() || !answer.finished || !is_only_voter()) return std::nullopt;
    return DrainOutcome{
        Drained::kAlone,
        "no other member can become leader, the broker rejects new messages: " + answer.obstacle};
  }

  // Long-polls for a leadership change, and sleeps if the broker responds early without one.
  void wait_for_change() {
    const std::int64_t began = clock_.steady_us();
    const auto now = client_.leadership(state_, std::min(kWaitMax, left()), question_timeout());
    const bool changed = now.state != state_;
    state_ = now.state;
    if (changed && !state_.empty()) return;
    const milliseconds took =
        std::chrono::duration_cast<milliseconds>(microseconds(clock_.steady_us() - began));
    pause(std::min(options_.poll_interval - std::min(options_.poll_interval, took), left()));
  }

  const DrainOptions& options_;
  const BrokerClient client_;
  const SetClient set_;
  const Clock& clock_;
  const std::int64_t until_us_;
  std::string state_;
};

}  // namespace

DrainOutcome drain(const DrainOptions& options, const Clock& clock) {
  return Drain(options, clock).run();
}

}  // namespace gantry::sidecar
