// SPDX-License-Identifier: Apache-2.0
// What clients have sent and received. It learns nothing from the inside of a broker.
#pragma once

#include <map>

#include "protocol/record.h"
#include "tests/sim/features/workload.h"

namespace gantry::featuresim {

struct Message {
  struct Delivery {
    bool is_consumed = false;
    int failures = 0;
    std::int64_t hidden_until_ms = 0;
    std::vector<std::int64_t> received_wall_ms{};
    int from_leaders = 0, from_followers = 0;  // both without dead letters
    std::set<std::string> places{};            // at which the leaders had it; a retry has a new one
  };

  int id = 0;
  const Topic* topic = nullptr;
  std::string body{}, key{};
  char tag = 'A';
  int number = 0;
  std::vector<std::string> light_queues{};
  // The properties of a consumed message, which a framework has copied into this one.
  std::map<std::string, std::string> inherited{};
  const Message* previous = nullptr;  // with the same key

  int attempts = 0;
  std::string set{};  // that has acknowledged it; gRPC does not tell
  bool is_acknowledged = false;
  bool is_staged = false;  // it enters its queue later
  bool has_delay_level = false;
  std::int64_t sent_ms = 0, due_ms = 0;
  std::int64_t written_ms = 0;  // when a client last made the broker store something for it
  std::string forbidden{};      // why nobody may get it
  bool may_expire = false, may_repeat = false, is_on_removed_set = false;
  std::set<std::string> excused{};  // the queues and groups that may lack it
  std::set<std::string> removed{};  // the queues that must lack it
  std::set<std::int64_t> positions{};
  std::map<const Group*, Delivery> deliveries{};
  std::vector<std::string> history{};

  std::string unique_id() const;
  void note(const std::string& text) { history.push_back(timestamp() + text); }
  void excuse(const std::string& why);
  void forbid(const std::string& why);
  [[noreturn]] void violates(std::string_view promise, const std::string& what) const;

  bool is_steady() const { return sent_ms >= topic->steady_since_ms; }
  bool is_sent_to(const std::string& queue) const;
  bool must_be_in(const std::string& queue) const;
  bool is_for(const Group& group) const;
  bool is_owed_to(const Group& group) const;  // and not consumed yet
};

enum class Source : std::uint8_t { kLeader, kFollower, kDeadLetters };

class Ledger {
 public:
  Message& create(const Topic& topic, Dice& dice);
  // Before and after each attempt to store it.
  void note_write(Message& message) const;
  Message& find(std::string_view body);
  Message& find(const protocol::RecordView& record);

  // The group's consumer has got it, and has then processed it.
  static void receive(const Group& group, Message& message, const std::string& where,
                      Source source = Source::kLeader);
  static void consume(const Group& group, Message& message);

  // The first one that was due at that time, and that a group has not consumed.
  std::pair<const Message*, const Group*> undelivered(const Workload& workload,
                                                      std::int64_t due_ms) const;
  // Checks order and deduplication by the positions that readers have seen.
  void check_copies() const;

  std::deque<Message> messages;
  std::string vanishing;             // the queue that is being purged or deleted
  std::string secret_recall_handle;  // the newest, which has leaked to the intruder
  // The topic and properties of the records that remoting consumers have received last.
  std::deque<std::pair<const Topic*, std::string>> consumed;
  int forks = 0;  // restores and recoveries
};

}  // namespace gantry::featuresim
