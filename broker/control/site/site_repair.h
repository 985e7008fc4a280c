// SPDX-License-Identifier: Apache-2.0
// Lets the sites repair corrupt records from each other. Copies travel only where both logs are
// known to be equal: while the standby is following, or to a fenced member below its fork. Log
// shard only.
#pragma once

#include "broker/control/site/feed_follower.h"
#include "broker/control/site/feed_source.h"
#include "broker/control/site/site_peers.h"

namespace gantry::broker {

class SiteRepair {
 public:
  // The caller keeps `own` up to date.
  SiteRepair(BrokerContext& context, runtime::Shard& shard, const SitePeer& own)
      : context_(context), own_(own), clients_(context, shard) {}
  ~SiteRepair() { lifetime_.end(); }

  void start();
  // `front` speaks for the other site. It is null if that site is unreachable.
  void set_source(const SitePeer* front, const FeedFollower& follower);
  void serve(const protocol::RepairRange& wanted, const FeedSource::Respond& respond);

 private:
  void ask(LogPosition from, LogPosition to);
  void take(const protocol::RepairRange& wanted, protocol::Command response);

  BrokerContext& context_;
  const SitePeer& own_;
  std::string source_;      // its address; empty if there is none
  std::string era_;         // the source's
  LogPosition shared_end_;  // both logs are equal up to here
  std::int64_t had_source_us_ = 0;
  bool is_asking_ = false, is_serving_ = false;
  Lifetime lifetime_;
  SiteClients clients_;
};

}  // namespace gantry::broker
