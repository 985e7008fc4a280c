// SPDX-License-Identifier: Apache-2.0
// A broker set in a simulated world: each node is a machine with a disk and a clock, on which a
// process runs the storage of a broker (log, Raft, state, queues) as in production. Knows what has
// been committed anywhere and checks it against every node.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/broker_config.h"
#include "replog/peer_transport.h"
#include "sim/network.h"
#include "sim/power_cut_file_system.h"
#include "sim/sim_loop.h"
#include "sim/world.h"
#include "storage/storage.h"
#include "tests/sim/object_store.h"
#include "tests/sim/simulated_broker.h"

namespace gantry::simtest {

// Thrown when a guarantee is broken; ends the run of the seed.
struct Violation {
  std::string what;
};

// How long a queue lock lasts that nobody renews.
inline constexpr std::int64_t kQueueLockMs = 3000;
inline constexpr std::string_view kTierPlace = "/bucket";

struct ClusterOptions {
  int nodes = 3;
  bool sync_flush = true;
  // The topic of the messages is made before there are any, as brokers do. Queues of others are
  // removed at a start, and so cannot be compared.
  bool known_topic = true;
  bool subscriptions = false;  // changes of the state are of consumer groups as well
  bool topics_again = false;   // topics with messages are deleted and made again
  bool messaging = false;      // members are whole brokers, for clients
  bool timers = false;         // producers send messages with a delivery time of their own
  bool pops = false;           // some consumers take messages by POP
  bool lites = false;          // some messages are in lite topics
  bool retries = false;        // some producers repeat their sends
  bool tiered = false;         // old messages move to a bucket
  std::int64_t recovery_interval_s = 0;   // of recovery points in it
  std::int64_t append_bytes_max = 0;      // of a message to a follower; 0: as in production
  std::int64_t snapshot_piece_bytes = 0;  // 0: as in production
  std::int64_t file_bytes = 64 << 10;
  std::int64_t tail_cache_bytes = 256 << 10;
};

class Cluster;

// One machine. Its process may be down.
class Node final : private storage::CommitObserver,
                   private storage::RoleObserver,
                   private replog::PeerTransport {
 public:
  Node(Cluster& cluster, int number);

  int number() const { return number_; }
  std::string address() const { return "node-" + std::to_string(number_) + ":10912"; }
  // Of the store on the disk; empty before its first start.
  const std::string& uuid() const { return uuid_; }

  bool up() const { return process_ != nullptr && process_->loop.alive() && serving_; }
  bool leading() const { return up() && process_->storage->leading(); }
  storage::Storage& storage() { return *process_->storage; }
  SimulatedBroker* broker() { return process_->broker.get(); }  // null: without messaging
  raft::Role role() { return storage().replica().core().role(); }
  bool recovering() const { return up() && process_->storage->replica().core().recovering(); }

  void start();
  void kill();  // the page cache stays
  void cut_power();
  void lose_page_cache();  // the volume is attached again, and the boot id stays
  void pause(std::int64_t for_us) { process_->loop.pause(for_us); }
  void remove_queues();  // and the checkpoint: they are rebuilt from the log
  void wipe();           // another, empty disk; the next start makes another member of it
  void take_away();      // for good: process, machine and disk
  bool gone() const { return gone_; }
  void stop_cleanly();
  // One round of retention with tierLocalTime=0. As code of the member.
  void trim_offloaded_files();
  // Flips a byte that the next start reads. False: there is none.
  bool rot();
  // Overwrite committed bytes of one log file, or entries of a queue, while the process runs.
  void corrupt_log(LogPosition at, std::size_t size, char filler);
  bool corrupt_queue(std::string_view topic, std::int32_t queue_id,
                     char filler);  // false: it is empty
  bool has_corrupt_log() const;
  // Undoes corrupt_log() in `bytes`, which were read at `from`.
  void hide_corruption(LogPosition from, std::span<char> bytes) const;
  void fill_disk(bool is_full) { disk_->is_nearly_full = is_full; }
  void fail_syncs(bool fail) { fail_syncs_ = fail; }
  void refuse_space(bool refuse) { refuse_space_ = refuse; }
  sim::SimLoop& loop() { return process_->loop; }

  // `hello`: what the sender has said of its group.
  void receive(const raft::Message& message, const std::string& bytes,
               const raft::Introduction& hello);

  sim::SimClock clock;
  LogPosition checked;  // its committed bytes have been compared up to here

 private:
  struct Process {
    Process(sim::World& world, std::function<void(const std::string&)> ended)
        : loop(world, std::move(ended)) {}
    sim::SimLoop loop;
    std::unique_ptr<storage::Storage> storage;
    std::unique_ptr<SimulatedBroker> broker;
  };

  struct BadSector {
    LogPosition at;
    std::string original;
    char filler = 0;
  };

  void ended(const std::string& last_words);
  replog::StoreClock::Median median_wall() const;
  void drop();
  void check_that_a_loss_was_noticed();
  void send(const raft::Member& to, const raft::Message& message,
            std::span<const io::Slice> bytes) override;
  void send_repair(const raft::MemberId& to, const replog::RepairMessage& message,
                   std::string_view bytes) override;
  void on_committed(LogPosition position) override;
  void on_leading(Term term) override;
  void on_following() override;
  void on_raft_changed() override;

  Cluster& cluster_;
  const int number_;
  std::string uuid_;
  int stores_ = 0;
  config::BrokerConfig config_;
  std::shared_ptr<testing::PowerCutFileSystem> disk_;
  std::unique_ptr<Process> process_;
  std::vector<std::unique_ptr<Process>> dead_;  // destroyed outside of their own code
  std::vector<BadSector> bad_sectors_;
  bool serving_ = false, gone_ = false;
  LogPosition written_before_loss_;
  bool fail_syncs_ = false, refuse_space_ = false;
  Term elected_;              // the newest term in which it had the votes
  LogPosition checkpointed_;  // when the process was last killed
  friend class Cluster;
};

class Cluster {
 public:
  Cluster(std::uint64_t seed, ClusterOptions options);
  ~Cluster();

  sim::World world;
  sim::Network network;
  ObjectStore objects{world};
  const ClusterOptions options;
  const std::uint64_t seed;

  std::vector<std::unique_ptr<Node>>& nodes() { return nodes_; }
  Node& node(int number) { return *nodes_[static_cast<std::size_t>(number)]; }
  Node* leader();                          // the one with the highest term; null: none
  Node* by_uuid(const std::string& uuid);  // null: nobody has that store (any more)
  Node& add_node();

  // Every membership that may count: the newest committed one, as far as those know that are up,
  // and what its voters have appended behind it.
  std::vector<raft::Membership> memberships();
  // All that may vote, but `except`, are up and have forgotten nothing.
  bool voters_whole(const Node* except);
  // Somebody who may vote has lost its store for good.
  bool voter_lost();

  // Forms the group once every node has a store.
  void form();
  // Appends a message through the leader, if there is one; it counts when it is committed there.
  void produce();
  // Changes the replicated tables through the leader.
  void change_state();
  void change_groups(storage::Storage& storage);
  void change_topics(storage::Storage& storage);

  // Compares what every node has committed with what anybody has. Throws Violation.
  void check();
  // After healing: everybody converges, and new messages are taken.
  void check_converged();
  std::uint64_t acknowledged() const { return acknowledged_; }
  std::string_view committed_log() const { return canonical_; }
  std::uint64_t committed_bytes() const { return canonical_.size(); }
  // Of everything that was committed, and when: equal for equal seeds.
  std::uint64_t trace_hash() const { return trace_; }
  void note(std::uint64_t value) { trace_ = (trace_ ^ value) * 1099511628211ULL; }
  std::function<void(Node&)> on_process_ended;
  std::function<void(Node&)> on_elected;  // it has the votes
  std::function<void(Node&)> on_leader;   // ... and all before its term is applied: it decides

 private:
  friend class Node;
  struct Pending {
    LogPosition position, end;
    std::string bytes;
  };
  struct Acknowledged {
    LogPosition position;
    std::string bytes;
  };

  std::string topic_of_next_message(storage::Storage& storage);
  void compare(Node& node, LogPosition from, LogPosition to);
  void compare_queues(Node& one, Node& other);
  void compare_committed(Node& node);
  void committed_at(Node& node, LogPosition position);
  void leads(Node& node, Term term);

  std::vector<std::unique_ptr<Node>> nodes_;
  std::string canonical_;  // every byte of the log that was committed anywhere
  std::map<std::int64_t, std::string> leader_of_term_;
  std::map<int, std::deque<Pending>> pending_;  // by node
  std::vector<Acknowledged> acknowledged_messages_;
  std::map<std::int64_t, std::uint64_t> digests_;  // of the state, by applied position
  std::uint64_t acknowledged_ = 0, next_message_ = 0, trace_ = 1469598103934665603ULL;
};

}  // namespace gantry::simtest
