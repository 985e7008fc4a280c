// SPDX-License-Identifier: Apache-2.0
// The lite topics of a broker set, as committed (docs/internals/adr/0020-lite-topics.md). There may
// be millions, so this table holds only the log positions of each one's newest message and of every
// 64th. From there, each record links to the previous message. Changed only by StateMachine;
// readers use it on the log shard.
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

// A lite topic's message, as described by its record.
struct LiteMessage {
  std::string_view topic, lite;
  QueueOffset offset;  // in the queue of the lite topic
  LogPosition position;
  // The position of the previous message, if the record links to it.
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
  // Returns the nearest known place at or after `offset`, which must be in [begin(), end()). Every
  // record from there down to `offset` links to its predecessor.
  Place place_behind(QueueOffset offset) const;
  // Returns the offset after the last known place before `position`. Exact for a Fork's position.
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
  // Takes the name of a lite topic's queue (protocol::lite_queue()), or of a light message queue.
  const LiteTopic* find_queue(std::string_view queue) const;
  // Returns the lite topics of `topic`, or null if it has none.
  const Topics* of(std::string_view topic) const;
  const std::map<std::string, Topics, std::less<>>& all() const { return topics_; }
  std::size_t size() const { return size_; }
  // The first offset of a new light message queue. No removed queue has assigned this offset.
  QueueOffset first_light_offset() const { return first_light_offset_; }

 private:
  friend class StateMachine;
  // Does nothing if the queue already has that offset.
  void add(const LiteMessage& message);
  // Returns false if there is no such lite topic, or if it has a message at or after `before`.
  bool erase(std::string_view topic, std::string_view lite, LogPosition before);
  void erase_topic(std::string_view topic);
  void clear() {
    topics_.clear();
    size_ = 0;
  }
  // Raises first_light_offset() to the ends of the light queues that trim(position) would remove.
  void raise_first_light_offset(LogPosition position);
  // Drops the messages before `position`, where the log begins. Removes the lite topics that become
  // empty, and returns their queue names.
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
  // Returns false if the arguments are inconsistent.
  bool restore(std::string topic, std::string lite, LiteTopic::Place last, QueueOffset begin,
               std::int64_t last_ms, std::vector<LiteTopic::Place> places, SourceTopics sources);

  std::map<std::string, Topics, std::less<>> topics_;
  std::size_t size_ = 0;
  QueueOffset first_light_offset_;
  std::set<std::uint32_t> sources_;  // of all queues and of some removed ones; only saves scans
};

}  // namespace gantry::state
