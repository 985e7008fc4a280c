// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/pop_log.h"

#include <utility>

namespace gantry::broker {
namespace {

constexpr std::size_t kStepBytes = 64;
constexpr std::size_t kMessageBytes = 20;

std::size_t bytes_of(const state::PopStep& step) {
  std::size_t messages = 1, attempt = 0;
  if (const auto* take = std::get_if<state::PopTake>(&step.what)) {
    messages = take->fresh.size() + take->again.size();
    attempt = take->attempt.size();
  } else if (const auto* finish = std::get_if<state::PopFinish>(&step.what)) {
    messages = finish->deliveries.size();
  }
  return kStepBytes + step.of.group.size() + step.of.topic.size() + attempt +
         messages * kMessageBytes;
}

// Merges `next` into `last` if both acknowledge messages of the same queue. This saves log space,
// because most clients acknowledge messages one by one.
bool merge_acks(state::PopStep& last, const state::PopStep& next) {
  auto* const earlier = std::get_if<state::PopFinish>(&last.what);
  const auto* const later = std::get_if<state::PopFinish>(&next.what);
  if (earlier == nullptr || later == nullptr || last.of != next.of) return false;
  earlier->deliveries.insert(earlier->deliveries.end(), later->deliveries.begin(),
                             later->deliveries.end());
  return true;
}

}  // namespace

void PopLog::add(std::vector<state::PopStep> steps, Done done) {
  std::size_t bytes = 0;
  for (const state::PopStep& step : steps) bytes += bytes_of(step);
  if (!done_.empty() && bytes_ + bytes > state::kCommandBytesMax) write();
  bytes_ += bytes;
  for (state::PopStep& step : steps) {
    if (steps_.empty() || !merge_acks(steps_.back(), step)) steps_.push_back(std::move(step));
  }
  done_.push_back(std::move(done));
  context_.loop.schedule(*this);
}

void PopLog::write() {
  if (done_.empty()) return;
  bytes_ = 0;
  context_.storage.proposals().pop(
      std::exchange(steps_, {}),
      [done = std::exchange(done_, {})](const Result<void>& applied) mutable {
        for (Done& of_one : done) of_one(applied);
      });
}

}  // namespace gantry::broker
