// SPDX-License-Identifier: Apache-2.0
// The settings in which a standby must not fall short of its primary, and the retention that a site
// inherits when it takes over (docs/internals/adr/0056-lineage.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/messaging/context.h"
#include "protocol/sites.h"
#include "state/site_retention.h"

namespace gantry::broker {

namespace site_key {
inline constexpr std::string_view kFileHours = "fileReservedTime";
inline constexpr std::string_view kTierHours = "tieredStoreFileReservedTime";
inline constexpr std::string_view kDeleteAfter = "tierDeleteAfter";
inline constexpr std::string_view kRecoveryPoints = "tierRecoveryInterval";
inline constexpr std::string_view kTopicRetention = "topicRetentionEnable";
inline constexpr std::string_view kLiteTtl = "minLiteTTl";
inline constexpr std::string_view kForcedCleaning = "cleanFileForciblyEnable";
inline constexpr std::string_view kForcedRatio = "diskSpaceCleanForciblyRatio";
// 1 while no retention key is set. Setting one ends its inheritance.
inline constexpr std::string_view kUnread = "unreadMessages";
inline constexpr std::string_view kDiskBytes = "disk";  // its size, which no key sets
}  // namespace site_key

// By key. A higher value keeps more, delivers more or grants less.
using SiteSettings = state::SiteRetention::Values;

// A `disk_bytes` of 0 is unknown.
SiteSettings site_settings_of(const config::BrokerConfig& config, std::int64_t disk_bytes = 0);
// The bucket's settings count with the highest value of any member (ADR 0048).
void raise_bucket_settings(SiteSettings& settings, const SiteSettings& other, bool is_tiered);
std::vector<protocol::SiteDifference> compare_settings(const SiteSettings& primary,
                                                       const SiteSettings& standby, bool is_tiered);

// Returns the retention of a primary that has `own` settings, and has found `recorded` in its log.
// An inherited value ends when the own one reaches it, or is lowered.
state::SiteRetention next_retention(const state::SiteRetention& recorded,
                                    const raft::Membership& membership, const SiteSettings& own,
                                    bool is_tiered);
// The same for this member. It is empty without sites.
state::SiteRetention retention_in_force(const MessagingContext& context,
                                        std::int64_t disk_bytes = 0);
// Returns `own`, unless `retention` has inherited a value for `key`.
std::int64_t kept_value(const state::SiteRetention& retention, std::string_view key,
                        std::int64_t own);
// Says which inherited settings fill the disk, and how to lower them. Empty if there are none.
std::string inherited_remedy(const state::SiteRetention& retention);

}  // namespace gantry::broker
