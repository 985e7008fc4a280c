// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/queue/site_settings.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "protocol/topic_config.h"

namespace gantry::broker {
namespace {

using Config = config::BrokerConfig;
constexpr std::string_view kDelayLevels = "messageDelayLevel";

struct SiteSetting {
  enum class Risk : std::uint8_t { kDeletes, kDeletesFiles, kDeletesObjects, kStrands, kGrants };
  std::string_view key;
  Risk risk;
  std::int64_t (*rank)(const Config&);
  // The unit of a number, or the texts of the ranks 0 and 1.
  std::string_view unit{}, low{}, high{};

  std::string text(std::int64_t value) const {
    return low.empty() ? fmt::format("{}{}", value, unit) : std::string(value == 0 ? low : high);
  }
  bool applies(bool is_tiered) const {
    return risk != (is_tiered ? Risk::kDeletesFiles : Risk::kDeletesObjects);
  }
};
using enum SiteSetting::Risk;

template <auto kField>
std::int64_t as_set(const Config& config) {
  return config.*kField;
}
template <auto kField>
constexpr SiteSetting safe_if_on(std::string_view key, SiteSetting::Risk risk) {
  return {key, risk, as_set<kField>, {}, "false", "true"};
}

constexpr auto kSiteSettings = std::to_array<SiteSetting>({
    {site_key::kFileHours, kDeletesFiles, [](const Config& c) { return c.file_hours(); }, "h"},
    {site_key::kUnread, kDeletes,
     [](const Config& c) -> std::int64_t { return c.keeps_unread(!c.tier_place.empty()) ? 1 : 0; }},
    {site_key::kTopicRetention,
     kDeletes,
     [](const Config& c) -> std::int64_t {
       return c.topic_retention_enable || !c.tier_place.empty() ? 0 : 1;
     },
     {},
     "true",
     "false"},
    {site_key::kLiteTtl, kDeletes, as_set<&Config::min_lite_ttl_ms>},
    {site_key::kForcedCleaning,
     kDeletesFiles,
     [](const Config& c) -> std::int64_t { return c.clean_file_forcibly_enable == true ? 0 : 1; },
     {},
     "true",
     "false"},
    {site_key::kForcedRatio, kDeletesFiles,
     [](const Config& c) -> std::int64_t {
       return c.clean_file_forcibly_enable.value_or(true) ? c.disk_space_clean_forcibly_ratio : 100;
     }},
    {site_key::kTierHours, kDeletesObjects, [](const Config& c) { return c.tier_hours(); }, "h"},
    {site_key::kDeleteAfter, kDeletesObjects, as_set<&Config::tier_delete_after_s>, "s"},
    {site_key::kRecoveryPoints,
     kDeletesObjects,
     [](const Config& c) { return std::min<std::int64_t>(c.tier_recovery_interval_s, 1); },
     {},
     "0",
     "above 0"},
    safe_if_on<&Config::enable_lmq>("enableLmq", kStrands),
    safe_if_on<&Config::enable_multi_dispatch>("enableMultiDispatch", kStrands),
    safe_if_on<&Config::enable_property_filter>("enablePropertyFilter", kStrands),
    safe_if_on<&Config::timer_wheel_enable>("timerWheelEnable", kStrands),
    {"maxMessageSize", kStrands, as_set<&Config::max_message_size>},
    {"transactionCheckMax", kStrands, as_set<&Config::transaction_check_max>},
    {"dedupWindow", kStrands, as_set<&Config::dedup_window_s>, "s"},
    {"brokerPermission", kStrands,
     [](const Config& c) -> std::int64_t {
       return c.broker_permission & (protocol::kPermRead | protocol::kPermWrite);
     }},
    safe_if_on<&Config::authentication_enabled>("authenticationEnabled", kGrants),
    safe_if_on<&Config::authorization_enabled>("authorizationEnabled", kGrants),
    {"anonymousAllowed",
     kGrants,
     [](const Config& c) -> std::int64_t {
       return c.authentication_enabled && !c.anonymous_allowed ? 1 : 0;
     },
     {},
     "true",
     "false"},
    {"grpcAdminServerAuthEnable",
     kGrants,
     [](const Config& c) -> std::int64_t {
       return c.authentication_enabled &&
                      (!c.grpc_admin_server_enable || c.grpc_admin_server_auth_enable)
                  ? 1
                  : 0;
     },
     {},
     "false",
     "true"},
    {"httpTokenFile",
     kGrants,
     [](const Config& c) -> std::int64_t { return c.http_token_file.empty() ? 0 : 1; },
     {},
     "not set",
     "set"},
});

std::int64_t value_of(const SiteSettings& settings, std::string_view key) {
  const auto found = settings.find(key);
  return found == settings.end() ? 0 : found->second;
}

// Each request code in a whitelist is an entry "KEY CODE".
void add_whitelist(SiteSettings& settings, std::string_view key, std::string codes) {
  std::erase(codes, ' ');
  for (const auto code : std::views::split(codes, ',')) {
    if (!code.empty()) settings[fmt::format("{} {}", key, std::string_view(code))] = 0;
  }
}

// Pending messages wait as long as the delivering site's table says, so the tables must be equal.
std::int64_t delay_levels_digest(const Config& config) {
  constexpr std::int64_t kPrime = 1'000'000'007;
  std::int64_t digest = 1;
  for (const std::int64_t delay :
       config::parse_delay_levels(config.message_delay_level).value_or(std::vector<std::int64_t>()))
    digest = (digest * 31 + delay % kPrime) % kPrime;
  return digest;
}

// The hours of the bucket continue those of the log files when tiering starts.
state::SiteRetention as_tiered(state::SiteRetention retention) {
  for (auto* const values : {&retention.values, &retention.inherited}) {
    if (const auto hours = values->find(site_key::kFileHours); hours != values->end())
      values->emplace(site_key::kTierHours, hours->second);
  }
  return retention;
}

// Volumes of one nominal size differ a little.
bool is_short_of(std::string_view key, std::int64_t own, std::int64_t wanted) {
  return key == site_key::kDiskBytes ? own < wanted - wanted / 10 : own < wanted;
}

}  // namespace

SiteSettings site_settings_of(const Config& config, std::int64_t disk_bytes) {
  SiteSettings settings;
  for (const SiteSetting& setting : kSiteSettings)
    settings.emplace(setting.key, setting.rank(config));
  settings.emplace(kDelayLevels, delay_levels_digest(config));
  if (disk_bytes > 0) settings.emplace(site_key::kDiskBytes, disk_bytes);
  add_whitelist(settings, "authenticationWhitelist", config.authentication_whitelist);
  add_whitelist(settings, "authorizationWhitelist", config.authorization_whitelist);
  return settings;
}

void raise_bucket_settings(SiteSettings& settings, const SiteSettings& other, bool is_tiered) {
  for (const SiteSetting& setting : kSiteSettings) {
    const auto own = settings.find(setting.key);
    const bool is_of_bucket =
        setting.risk == kDeletesObjects || (is_tiered && setting.key == site_key::kUnread);
    if (is_of_bucket && own != settings.end())
      own->second = std::max(own->second, value_of(other, setting.key));
  }
}

std::vector<protocol::SiteDifference> compare_settings(const SiteSettings& primary,
                                                       const SiteSettings& standby,
                                                       bool is_tiered) {
  std::vector<protocol::SiteDifference> differences;
  if (primary.empty() || standby.empty()) return differences;  // not reported yet
  for (const SiteSetting& setting : kSiteSettings) {
    const auto ours = standby.find(setting.key);
    const std::int64_t wanted = value_of(primary, setting.key);
    if (!setting.applies(is_tiered) || ours == standby.end() || ours->second >= wanted) continue;
    if (setting.key == site_key::kForcedRatio && value_of(primary, site_key::kForcedCleaning) > 0)
      continue;
    if (setting.key == site_key::kUnread) {
      const std::string key(is_tiered ? site_key::kTierHours : site_key::kFileHours);
      differences.push_back({key,
                             "the standby has a retention key and the primary has none, so only "
                             "the standby would delete unread messages"});
      continue;
    }
    differences.push_back(
        {std::string(setting.key),
         fmt::format("{} is {} at the standby, but {} at the primary", setting.key,
                     setting.text(ours->second), setting.text(wanted))});
    if (setting.key == site_key::kTopicRetention)
      differences.back().text += " (tierPlace implies true)";
  }
  if (value_of(primary, kDelayLevels) != value_of(standby, kDelayLevels))
    differences.push_back({std::string(kDelayLevels), "the sites differ in messageDelayLevel"});
  for (const auto& [entry, value] : standby) {
    const std::size_t blank = entry.find(' ');
    if (blank == std::string::npos || primary.contains(entry)) continue;
    const std::string key = entry.substr(0, blank);
    if (value_of(primary, key.substr(0, key.find("Whitelist")) + "Enabled") == 0) continue;
    differences.push_back(
        {key, fmt::format("{} lists {} only at the standby", key, entry.substr(blank + 1))});
  }
  return differences;
}

state::SiteRetention next_retention(const state::SiteRetention& recorded,
                                    const raft::Membership& membership, const SiteSettings& own,
                                    bool is_tiered) {
  if (membership.origin.empty()) return {};
  const state::SiteRetention last = is_tiered ? as_tiered(recorded) : recorded;
  state::SiteRetention next{membership.origin, membership.era().number};
  for (const SiteSetting& setting : kSiteSettings) {
    if (setting.risk == kDeletes || setting.risk == (is_tiered ? kDeletesObjects : kDeletesFiles))
      next.values.emplace(setting.key, value_of(own, setting.key));
  }
  if (const std::int64_t bytes = value_of(own, site_key::kDiskBytes); bytes > 0 && !is_tiered)
    next.values.emplace(site_key::kDiskBytes, bytes);
  if (last.origin != next.origin) return next;  // a restored set inherits nothing
  const bool has_taken_over = last.era < next.era;
  for (auto& [key, value] : next.values) {
    const std::int64_t earlier = value_of(last.values, key);
    const auto inherited = last.inherited.find(key);
    const bool is_disk = key == site_key::kDiskBytes;
    // A switch has checked that the disk has room.
    const bool begins =
        has_taken_over && (!is_disk || membership.era().kind != raft::Era::Kind::kSwitch);
    const bool goes_on = !has_taken_over && inherited != last.inherited.end() &&
                         (is_disk || value >= inherited->second);
    if (!is_short_of(key, value, earlier) || (!begins && !goes_on)) continue;
    next.inherited[key] = begins ? value : inherited->second;
    value = earlier;
  }
  return next;
}

state::SiteRetention retention_in_force(const MessagingContext& context, std::int64_t disk_bytes) {
  const state::StateMachine& state = context.storage.state();
  const raft::Membership& membership = context.storage.raft().committed_membership();
  if (membership.origin.empty()) return {};
  return next_retention(state.site_retention(), membership,
                        site_settings_of(context.config, disk_bytes), state.tier().is_enabled());
}

std::int64_t kept_value(const state::SiteRetention& retention, std::string_view key,
                        std::int64_t own) {
  return retention.inherited.contains(key) ? value_of(retention.values, key) : own;
}

std::string inherited_remedy(const state::SiteRetention& retention) {
  std::string settings;
  for (const SiteSetting& setting : kSiteSettings) {
    const auto own = retention.inherited.find(setting.key);
    if (own != retention.inherited.end() && setting.key != site_key::kUnread &&
        (setting.risk == kDeletesFiles || setting.risk == kDeletes))
      settings += fmt::format(" {}={}", setting.key, setting.text(own->second));
  }
  if (retention.inherited.contains(site_key::kUnread) &&
      !retention.inherited.contains(site_key::kFileHours)) {
    const bool is_tiered = retention.values.contains(site_key::kTierHours);
    const std::string_view key = is_tiered ? site_key::kTierHours : site_key::kFileHours;
    settings += fmt::format(" {}={}h", key, value_of(retention.values, key));
  }
  if (settings.empty() && retention.inherited.contains(site_key::kDiskBytes))
    settings = fmt::format(" {}=true", site_key::kForcedCleaning);
  if (settings.empty()) return {};
  return "this site keeps all that the former primary would have kept; to delete by its own "
         "settings, run: gantry broker set" +
         settings;
}

}  // namespace gantry::broker
