// SPDX-License-Identifier: Apache-2.0
// The lite topics of a broker set, as committed (docs/internals/adr/0020-lite-topics.md). There may
// be millions, so this table holds as little of each as it can: where its newest message lies in
// the log, and every 64th. From there, records lead back to the messages before them. Changed only
// by StateMachine; readers use it on the log shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"
#include "state/source_topics.h"

namespace gantry::state {

// What the record of a lite topic's message says.
struct LiteMessage {
  std::string_view topic, lite;
  QueueOffset offset;  // in the queue of the lite topic
  LogPosition position;
  // Of the message before, if the record leads there.
  LogPosition previous = kNoPrevious;
  std::int64_t store_ms = 0;
  std::string_view source{};  // for a light message queue, the topic of the record

  static constexpr LogPosition kNoPrevious{-1};
};

class LiteTopic {
 public:
  struct Place {
    QueueOffset offset;
    LogPosition position;
    bool operator==(const Place&) const = default;
  };

  QueueOffset begin() const { return begin_; }
  QueueOffset end() const { return end_; }
  LogPosition last() const { return last_; }  // of the newest message's record
  std::int64_t last_ms() const { return last_ms_; }
  SourceTopics sources() const { return sources_; }
  // The nearest message at or behind `offset`, which lies in [begin(), end()), whose place is
  // known. All records from there down to `offset` lead to the one before.
  Place place_behind(QueueOffset offset) const;
  // The offset after the last known place before `position`, which is exact for that of a Fork.
  QueueOffset end_before(LogPosition position) const;
  const std::vector<Place>& places() const { return places_; }  // ascending

 private:
  friend class LiteTable;
  static constexpr std::int64_t kPlaceEvery = 64;

  QueueOffset begin_, end_;
  LogPosition last_;
  std::int64_t last_ms_ = 0;
  SourceTopics sources_;
  std::vector<Place> places_;
};

class LiteTable {
 public:
  using Topics = std::map<std::string, LiteTopic, std::less<>>;
  // Light message queues are kept by their full names, as the lite topics of this topic.
  static constexpr std::string_view kLightQueues{};

  const LiteTopic* find(std::string_view topic, std::string_view lite) const;
  // By the name of a lite topic's queue (protocol::lite_queue()), or of a light message queue.
  const LiteTopic* find_queue(std::string_view queue) const;
  // Those of one topic; null: it has none.
  const Topics* of(std::string_view topic) const;
  const std::map<std::string, Topics, std::less<>>& all() const { return topics_; }
  std::size_t size() const { return size_; }
  // Where a new light message queue begins: no removed one has given out this offset.
  QueueOffset first_light_offset() const { return first_light_offset_; }

 private:
  friend class StateMachine;
  // Without effect if the queue has that offset already.
  void add(const LiteMessage& message);
  // False: there is no such lite topic, or it has got a message at or behind `before`.
  bool erase(std::string_view topic, std::string_view lite, LogPosition before);
  void erase_topic(std::string_view topic);
  void clear() {
    topics_.clear();
    size_ = 0;
  }
  // To the ends of the light message queues that trim(position) would remove.
  void raise_first_light_offset(LogPosition position);
  // The log begins at `position` now. Returns the queues of those that have no message left; they
  // are gone.
  std::vector<std::string> trim(LogPosition position);
  // The same for the lite topics of one topic.
  std::vector<std::string> trim(const std::string& topic, LogPosition position);
  // The same for the light message queues with messages of `source`. `starts` has the position from
  // which each existing topic is retained. Topics are named by their SourceTopics::hash().
  using SourceStarts = std::map<std::uint32_t, LogPosition>;
  std::vector<std::string> trim_light_queues(std::uint32_t source, const SourceStarts& starts);
  bool may_have_source(std::uint32_t source) const { return sources_.contains(source); }
  template <class StartOf>
  std::vector<std::string> trim_each(const std::string& topic, StartOf start_of);
  // False: the parts do not fit together.
  bool restore(std::string topic, std::string lite, LiteTopic::Place last, QueueOffset begin,
               std::int64_t last_ms, std::vector<LiteTopic::Place> places, SourceTopics sources);

  std::map<std::string, Topics, std::less<>> topics_;
  std::size_t size_ = 0;
  QueueOffset first_light_offset_;
  std::set<std::uint32_t> sources_;  // of all queues and of some removed ones; only saves scans
};

}  // namespace gantry::state
