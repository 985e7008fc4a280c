// SPDX-License-Identifier: Apache-2.0
// The topics and consumer groups that a seed draws. Every name contains kNameMark.
#pragma once

#include <deque>
#include <vector>

#include "tests/sim/features/run.h"

namespace gantry::featuresim {

inline constexpr std::string_view kNameMark = "sim-";

struct Topic {
  enum class Kind : std::uint8_t { kPlain, kFifo, kStatic, kPriority, kLite };

  std::string name;
  Kind kind = Kind::kPlain;
  int queues = 1;
  bool deduplicates = false, is_secret = false, has_short_retention = false;
  std::vector<std::string> light_queues{};
  std::set<std::string> sets{kFirstSet};  // on which it is to be open
  // Order and deduplication do not hold for messages from before this time, because it has moved.
  std::int64_t steady_since_ms = 0;

  // Whether other queues would move its keys.
  bool is_fixed() const {
    return is_ordered() || kind == Kind::kStatic || deduplicates || queues * std::ssize(sets) == 1;
  }
  bool is_ordered() const { return kind == Kind::kFifo || kind == Kind::kLite; }
  // The id by which remoting clients send to a queue and pull from it.
  int client_id(int queue) const { return kind == Kind::kStatic ? queues - 1 - queue : queue; }
};

// With several sets, this group may read no topic, and its request mode is POP for all of them.
inline constexpr const char* kBannedGroup = "sim-banned";

// The FIFO keys of a topic, which are also the names of its lite topics.
inline constexpr std::array<std::string_view, 3> kOrderKeys = {"red", "green", "blue"};

struct Filter {
  std::string type, expression;
  bool (*matches)(char tag, int number);  // number 0: the property is missing
};

struct Group {
  std::string name, source;
  const Topic* topic = nullptr;  // null: the source is a light message queue
  Feature style = kPull;         // or kBroadcast, kPop, kGrpcSimple, kGrpcPush
  Filter filter{};
  int deployment = 0;  // rises when the running consumers stop, or others replace them
  bool is_stopped = false;
  int batch = 32;
  int work_ms = 0;       // for each message
  int offset_epoch = 0;  // rises when an operator restarts a pull consumer without its offsets
  std::int64_t unknown_until_ms = 0;  // after its deletion, until a heartbeat has arrived

  bool is_ordered() const { return topic != nullptr && topic->is_ordered(); }
  bool is_lite() const { return topic != nullptr && topic->kind == Topic::Kind::kLite; }
  bool allows(Feature other) const {
    if (other == kPull || other == kBroadcast) return !is_lite();
    return other == kPop || topic != nullptr;
  }
};

struct Workload {
  Workload();

  std::deque<Topic> topics;
  std::vector<std::string> light_queues;
  std::deque<Group> groups;

  // The scenario steers the clients with these.
  bool is_producing = false, is_consuming = true, is_over = false;
  bool waits_hours = false;  // clients may postpone messages for kLongWaitMs
  bool is_hurried = false;   // consumers neither fail nor take their time
  bool fails_often = false;  // consumers fail even though they are hurried
  int sends_in_flight = 0;
  std::int64_t send_period_ms = 0;  // of one producer
  // Placement waits this long for clients. They refresh routes after half of it, and rebalance
  // after a third.
  std::int64_t settle_ms = 60'000;
  std::vector<std::string> grpc_endpoints;  // of the cluster's Service

 private:
  void add_groups(const std::string& source, const Topic* topic);
};

// The time for which a client runs. A consumer stops when its group stops or changes its style.
struct Tenure {
  Tenure(const Workload& of) : workload(&of) {}  // NOLINT: implicit by design
  Tenure(const Workload& of, const Group& member_of)
      : workload(&of), group(&member_of), deployment(member_of.deployment) {}

  bool is_replaced() const { return group != nullptr && group->deployment != deployment; }
  bool is_over() const { return workload->is_over || is_replaced(); }
  std::string suffix() const { return deployment == 0 ? "" : "-v" + std::to_string(deployment); }

  const Workload* workload;
  const Group* group = nullptr;
  int deployment = 0;
};

inline constexpr std::int64_t kLongWaitMs = 7'200'000;

}  // namespace gantry::featuresim
