// SPDX-License-Identifier: Apache-2.0
// The servers of a seed: broker sets, two NameServers and a bucket. With a standby, there is one
// set, and each site has its own members and one of the NameServers. Functions may block.
#pragma once

#include <deque>

#include "protocol/sites.h"
#include "sim/power_cut_file_system.h"
#include "storage/store_writer.h"
#include "tests/sim/features/platform/fiber.h"
#include "tests/sim/features/run.h"
#include "tests/sim/features/servers/recorded_history.h"
#include "tests/sim/object_store.h"

namespace gantry::featuresim {

inline constexpr std::array<const char*, 2> kNameServerIps = {"10.0.2.1", "10.0.2.2"};

class Cluster;

class Member {
 public:
  Member(Cluster& cluster, int index, std::size_t of_site, int of_set = 0);
  ~Member();

  bool is_up() const { return process_ != nullptr; }
  void start();
  void stop();
  void kill();
  void cut_power();
  void pause(std::int64_t ms);
  void replace_disk();
  // Overwrites some committed bytes before `end`.
  void corrupt_log(std::int64_t end);
  // Overwrites some entries of a consume queue.
  void corrupt_queue(const std::string& topic);
  // Of a running member.
  std::int64_t committed() const;
  storage::StoreWriter& storage() const;
  const protocol::SiteMember& site_status() const;

  const int number;
  const std::size_t site;
  const int set;
  const std::string ip;
  bool is_closed = false;  // from its next start on, it takes no messages
  std::int32_t feature_level;
  std::shared_ptr<testing::PowerCutFileSystem> disk;

 private:
  friend class Cluster;
  friend struct BrokerSet;
  struct Running;

  Cluster& cluster_;
  std::unique_ptr<Running> process_;
};

struct BrokerSet {
  Member* leader();  // null: there is none
  // Until all members are up, vote, and have what was committed at the call.
  void await_health();

  std::string name = kFirstSet;
  std::deque<Member> members{};
};

class Cluster {
 public:
  Cluster();

  Member* leader() { return sets.front().leader(); }
  void await_health();
  // Faults and some of the administrator's steps take turns.
  std::shared_ptr<void> take_turn() { return turns_.take(); }
  // Starts a set with a new name and empty disks.
  BrokerSet& add_set();
  void upgrade();
  // The first member goes on without the others.
  void recover_first();
  // Starts the others with empty disks, and adds them to the first member's set.
  void rebuild_set();

  simtest::ObjectStore bucket;
  RecordedHistory history;
  std::string tier_place = "/bucket";
  // Segments of a lost majority. The recovered set never knew them, so it must not delete them.
  std::set<std::string> lost_uploads;
  // The second site keeps messages for an hour, cleans a full disk by force, and has a smaller one.
  bool sites_differ = has(kSiteSettings);
  std::size_t founding_site = 0;                          // it has siteRole=primary
  std::deque<BrokerSet> sets = std::deque<BrokerSet>(1);  // the first one is never removed
  std::deque<Member>& members = sets.front().members;
  std::deque<Member> standbys;  // exchanged with `members` when the roles change
  std::array<std::shared_ptr<void>, 2> name_servers;

 private:
  Turns turns_;
  int sets_added_ = 0;
};

}  // namespace gantry::featuresim
