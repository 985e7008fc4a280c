// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/site_readiness.h"

#include <fmt/core.h>

#include <algorithm>

#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kReadinessLog("site");
constexpr std::size_t kDifferencesMax = 20;  // a report must stay small

void add_differences(std::vector<protocol::SiteDifference>& all,
                     const std::vector<protocol::SiteDifference>& more) {
  for (const protocol::SiteDifference& difference : more) {
    const auto known =
        std::ranges::find(all, difference.setting, &protocol::SiteDifference::setting);
    if (known == all.end() && all.size() < kDifferencesMax) {
      all.push_back(difference);
    } else if (known != all.end() && !known->blocks_switch) {
      *known = difference;
    }
  }
}

}  // namespace

std::vector<protocol::SiteDifference> compare_members(const protocol::SiteStatus& primary,
                                                      const protocol::SiteStatus& standby,
                                                      bool is_tiered) {
  // Equal disks are never quite equally full.
  constexpr std::int64_t kLittleRoom = 10, kTolerance = 2;
  auto differences = compare_settings(primary.settings, standby.settings, is_tiered);
  if (standby.disk_room < std::min(kLittleRoom, primary.disk_room - kTolerance)) {
    const bool is_full = standby.disk_room <= 0;
    differences.push_back(
        {std::string(site_key::kDiskBytes),
         fmt::format(
             "the disk of {} at the standby is {}so full that it deletes or refuses messages",
             standby.member.address, is_full ? "" : "nearly "),
         is_full});
  }
  return differences;
}

void SiteReadiness::measure_disk(std::int64_t now_us) {
  if (now_us < measure_us_) return;
  measure_us_ = now_us + 1'000'000;
  const auto space = context_.files.space(context_.config.store_path_commit_log);
  if (!space || space->total_bytes <= 0) return;
  disk_bytes_ = space->total_bytes;
  used_percent_ =
      static_cast<std::int64_t>(100.0 * static_cast<double>(disk_bytes_ - space->available_bytes) /
                                static_cast<double>(disk_bytes_));
}

void SiteReadiness::describe(const SitePicture& now, SitePeer& own) {
  const config::BrokerConfig& config = context_.config;
  const state::TierTable& tier = context_.storage.state().tier();
  const bool is_standby = now.store.is_standby;
  const SitePeer* const leader = now.leader();
  measure_disk(now.now_us);
  bucket_.step(is_standby, leader != nullptr);
  own.settings = site_settings_of(config, disk_bytes_);
  const bool cleans = config.clean_file_forcibly_enable.value_or(true) && !tier.is_enabled();
  own.disk_room = std::min(config.disk_space_warning_level_ratio,
                           cleans ? config.disk_space_clean_forcibly_ratio : 100) -
                  used_percent_;
  own.is_checking_bucket = bucket_.is_unchecked();

  protocol::SiteMember& member = own.member;
  member.differences.clear();
  member.later_point.reset();
  if (!is_standby) {
    primary_.reset();
    for (const auto& [key, value] : retention_in_force(context_, disk_bytes_).values)
      own.settings[key] = value;
    if (const auto& voters = tier.settings()) {
      std::int64_t& hours = own.settings[std::string(site_key::kTierHours)];
      hours = std::max(hours, voters->retention_hours);
    }
    const SitePeer* const standby = now.front(false);
    if (standby == nullptr || !standby->member.is_standby()) return;
    if (standby->member.is_for_drill && standby->member.site == member.peer_site) {
      member.differences.push_back(
          {"siteRole",
           "sitePeer names a site that is installed for a drill, and can never take over"});
    }
    add_differences(member.differences, compare_members(own, *standby, tier.is_enabled()));
    return add_differences(member.differences, standby->member.differences);
  }
  if (leader != nullptr) primary_ = *leader;
  for (const auto& [id, peer] : now.peers.members) {
    if (member.is_front && peer.is_local && !peer.member.is_front)
      raise_bucket_settings(own.settings, peer.settings, tier.is_enabled());
  }
  if (primary_) {
    protocol::SiteStatus judged = own;
    if (!member.is_front)
      raise_bucket_settings(judged.settings, primary_->settings, tier.is_enabled());
    member.differences = compare_members(*primary_, judged, tier.is_enabled());
  }
  if (!bucket_.problem().empty()) member.differences.push_back({"tierPlace", bucket_.problem()});
  // The front speaks for all members, because any of them could lead.
  for (const auto& [id, peer] : now.peers.members) {
    if (!member.is_front || !peer.is_local || peer.member.is_front) continue;
    add_differences(member.differences, peer.member.differences);
    own.is_checking_bucket = own.is_checking_bucket || peer.is_checking_bucket;
  }
  const auto& point = bucket_.newest_point();
  if (leader == nullptr && point && point->end > now.store.log_end)
    member.later_point = {bucket_.lineage_id(), point->made_ms, point->end - now.store.log_end};
}

void SiteReadiness::record_retention(const SitePicture& now) {
  const state::StateMachine& state = context_.storage.state();
  if (proposals_ > 0) return;
  state::SiteRetention next = retention_in_force(context_, disk_bytes_);
  if (next == state.site_retention() || next.origin.empty()) return;
  // Another member's lower value must not look like a lowering when that member leads.
  for (const auto& [id, peer] : now.peers.members) {
    if (!peer.is_local || next.era == state.site_retention().era) continue;
    for (auto& [key, own] : next.inherited) {
      if (const auto theirs = peer.settings.find(key); theirs != peer.settings.end())
        own = std::min(own, theirs->second);
    }
  }
  propose(next);
}

void SiteReadiness::end_inherited(std::span<const std::string> keys) {
  if (!context_.storage.accepting()) return;
  state::SiteRetention next = retention_in_force(context_, disk_bytes_);
  const SiteSettings own = site_settings_of(context_.config, disk_bytes_);
  const std::size_t before = next.inherited.size();
  const auto end = [&](std::string_view key) {
    if (next.inherited.erase(std::string(key)) > 0)
      next.values[std::string(key)] = own.find(key)->second;
  };
  for (const std::string& key : keys) {
    end(key);
    if (key == site_key::kFileHours || key == site_key::kTierHours) end(site_key::kUnread);
    if (key == site_key::kForcedCleaning) end(site_key::kForcedRatio);
    if (key == site_key::kForcedCleaning || key == site_key::kFileHours) end(site_key::kDiskBytes);
  }
  if (next.inherited.size() < before) propose(next);
}

void SiteReadiness::propose(const state::SiteRetention& retention) {
  for (const auto& [key, own] : retention.inherited) {
    if (key == site_key::kUnread) {
      kReadinessLog.warn(
          "this site keeps unread messages like the former primary, until `gantry broker set` sets "
          "a retention");
      continue;
    }
    kReadinessLog.warn(
        "this site keeps the former primary's {}, until `gantry broker set` lowers it",
        key == site_key::kDiskBytes ? "messages although its disk is smaller" : key);
  }
  ++proposals_;
  context_.storage.proposals().set_site_retention(
      retention, lifetime_.guard([this](const Result<void>&) { --proposals_; }));
}

}  // namespace gantry::broker
