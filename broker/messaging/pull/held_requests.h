// SPDX-License-Identifier: Apache-2.0
// The base class of the containers for long-polling requests (HeldPulls, HeldPops). It keeps them
// in lines by topic and in a schedule by time, and limits their memory and their filtering work.
// Log shard only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "base/string_hash.h"
#include "broker/messaging/pull/consumer_place.h"
#include "broker/messaging/read/filter_budget.h"
#include "memory/memory_pressure.h"

namespace gantry::broker {

// A topic has one line of requests for each `LineKey`.
template <class Place, class LineKey>
class HeldRequests {
 public:
  using Held = PlacePtr<Place>;
  static constexpr std::int64_t kTickMs = 100;
  static constexpr std::size_t kLooksAtOnce = 1000;

  // `bytes_max`: the memory budget of all requests together. take_due() looks at each request at
  // its deadline, and every `look_period_ms` before that.
  HeldRequests(std::size_t bytes_max, std::int64_t look_period_ms)
      : bytes_max_(bytes_max), look_period_ms_(look_period_ms) {}
  ~HeldRequests() {
    for (auto& [tick, places] : schedule_) {
      while (!places.empty()) remove(places.front());
    }
  }

  // Whether the memory budget has room for another long-polling request.
  bool has_capacity() const { return pressure_limit_.has_capacity(bytes_max_, bytes_); }
  void renew_budget() { budget_ = FilterBudget::for_commit(); }
  std::size_t size() const { return size_; }

  Held remove(Place& place) {
    place.InLine::unlink();
    place.InSchedule::unlink();
    --size_;
    bytes_ -= place.counted_bytes;
    return Held(&place);
  }
  // Call this every kTickMs. Moves to `out` the requests that have timed out, and those that are
  // due for a look and have news. Returns true if it stopped after kLooksAtOnce requests.
  bool take_due(std::int64_t now_ms, const auto& has_news, std::vector<Held>& out) {
    cancelled_.clear();
    const std::int64_t tick = now_ms / kTickMs;
    for (std::size_t looks = 0; !schedule_.empty() && schedule_.begin()->first <= tick;) {
      auto& due = schedule_.begin()->second;
      if (due.empty()) {
        schedule_.erase(schedule_.begin());
        continue;
      }
      if (looks++ == kLooksAtOnce) return true;
      Place& place = due.front();
      if (drop_if_cancelled(place)) continue;
      if (place.deadline_ms <= now_ms || has_news(place)) {
        out.push_back(remove(place));
      } else {
        due.pop_front();
        schedule(place, std::max(tick + 1, next_look(place, now_ms)));
      }
    }
    return false;
  }
  // Looks at all requests, so it is only for rare events.
  void take_if(const auto& is_taken, std::vector<Held>& out) {
    for (auto& [tick, places] : schedule_) {
      for (auto it = places.begin(); it != places.end();) {
        Place& place = *it++;
        if (!drop_if_cancelled(place) && is_taken(place)) out.push_back(remove(place));
      }
    }
  }
  void take_all(std::vector<Held>& out) {
    take_if([](const Place&) { return true; }, out);
  }

 protected:
  using Line = PlaceList<Place, InLine>;
  struct SharedLine {
    Line waiting;
    std::weak_ptr<Line> handle;
  };
  using Lines = std::map<LineKey, SharedLine, std::less<>>;

  // Returns a handle for ConsumerPlace::line. A line exists while a place has its handle.
  std::shared_ptr<Line> join_line(const std::string& topic, const LineKey& key) {
    auto& of_topic = *topics_.try_emplace(topic).first;
    const auto line = of_topic.second.try_emplace(key).first;
    if (auto known = line->second.handle.lock()) return known;
    const auto erase = [this, &of_topic, line](Line* /*waiting*/) {
      of_topic.second.erase(line);
      if (of_topic.second.empty()) topics_.erase(topics_.find(of_topic.first));
    };
    std::shared_ptr<Line> handle(&line->second.waiting, lifetime_.guard(erase));
    line->second.handle = handle;
    return handle;
  }
  Lines* lines_of(std::string_view topic) {
    const auto found = topics_.find(topic);
    return found == topics_.end() ? nullptr : &found->second;
  }
  Line* find_line(std::string_view topic, const auto& key) {
    Lines* const lines = lines_of(topic);
    if (lines == nullptr) return nullptr;
    const auto found = lines->find(key);
    return found == lines->end() ? nullptr : &found->second.waiting;
  }
  // Inserts the request into its place's line.
  void add(Held request, typename Line::iterator before, std::int64_t now_ms) {
    Place& place = *request.release();
    ++size_;
    bytes_ += place.counted_bytes = place.memory();
    place.line->insert(before, place);
    schedule(place, next_look(place, now_ms));
  }
  // A cancelled request ends at the next tick. Ending it now could erase a line that is in use.
  bool drop_if_cancelled(Place& place) {
    if (!place.is_cancelled()) return false;
    cancelled_.push_back(remove(place));
    return true;
  }
  FilterBudget& budget() { return budget_; }

 private:
  std::int64_t next_look(const Place& place, std::int64_t now_ms) const {
    return std::min(place.deadline_ms, now_ms + look_period_ms_) / kTickMs;
  }
  void schedule(Place& place, std::int64_t tick) {
    const bool is_last = !schedule_.empty() && schedule_.rbegin()->first == tick;
    (is_last ? schedule_.rbegin()->second : schedule_[tick]).push_back(place);
  }

  const std::size_t bytes_max_;
  const std::int64_t look_period_ms_;
  memory::PressureLimit pressure_limit_{memory::Holds::kOfConnections};
  std::size_t bytes_ = 0, size_ = 0;
  FilterBudget budget_ = FilterBudget::for_commit();
  StringMap<Lines> topics_;
  std::map<std::int64_t, PlaceList<Place, InSchedule>> schedule_;  // by tick
  std::vector<Held> cancelled_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
