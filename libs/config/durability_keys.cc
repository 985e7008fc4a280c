// SPDX-License-Identifier: Apache-2.0
#include "config/durability_keys.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/ascii.h"
#include "config/broker_config.h"

namespace gantry::config {
namespace {

// clang-format off
constexpr auto kDurabilityKeys = std::to_array<std::string_view>({
    "flushDiskType", "flushIntervalCommitLog", "syncFlushTimeout",
    "storePathRootDir", "storePathCommitLog", "readOnlyCommitLogStorePaths",
    "brokerRole", "raftInitialMembers", "siteName", "siteRole", "sitePeer",
    "inSyncReplicas", "minInSyncReplicas", "totalReplicas", "allAckInSyncStateSet",
    "enableDLegerCommitLog", "dLegerPeers", "enableControllerMode", "controllerAddr",
    "duplicationEnable",
    "fileReservedTime", "deleteWhen", "cleanFileForciblyEnable", "diskMaxUsedSpaceRatio",
    "diskSpaceCleanForciblyRatio", "diskSpaceWarningLevelRatio", "topicRetentionEnable",
    "transactionCheckMax",
    "messageStorePlugIn", "tierPlace", "tierDeleteAfter", "tierRecoveryInterval",
    "tieredStoreFileReservedTime", "tieredStoreDeleteFileEnable"});
// clang-format on

// "flushDiskType", "FLUSH_DISK_TYPE" and "flush.disk.type" all become "flushdisktype".
std::string letters_of(std::string_view text) {
  std::string letters;
  for (const char c : text) {
    if (std::isalpha(static_cast<unsigned char>(c)) != 0) letters += to_lower_ascii(c);
  }
  return letters;
}

std::string_view without_comment(std::string_view value) {
  return trim(value.substr(0, std::min(value.find('#'), value.find("//"))), " \t");
}

template <class T>
std::optional<T> value_as(const OptionSpec& spec, std::string_view text) {
  const auto value = parse_option(spec, without_comment(text));
  return value ? std::optional(std::get<T>(*value)) : std::nullopt;
}

std::int64_t initial_members(const BrokerConfig& config) {
  return std::max<std::int64_t>(1, std::ssize(config.raft_initial_members));
}

// Returns why the broker set cannot give what a key of RocketMQ's replication asks for.
std::optional<std::string> why_too_few_replicas(const BrokerConfig& config, std::string_view key,
                                                std::string_view value) {
  const auto wanted = value_as<std::int64_t>({.key = key, .type = OptionType::kInt}, value);
  if (!wanted) return "expected a whole number";
  // With this switch, RocketMQ too acknowledges with as few as minInSyncReplicas.
  const auto adapts = config.kept.find("enableAutoInSyncReplicas");
  if (key != "minInSyncReplicas" && adapts != config.kept.end() &&
      is_true(without_comment(adapts->second))) {
    return std::nullopt;
  }
  const std::int64_t members = initial_members(config);
  if (*wanted <= (key == "totalReplicas" ? members : members / 2 + 1)) return std::nullopt;
  return "the broker set begins with " + std::to_string(members) +
         (members == 1 ? " member" : " members") +
         ", and acknowledges a message when a majority has it; list enough members in "
         "raftInitialMembers, or remove the key";
}

// Returns why the broker would keep messages less safely than a key of RocketMQ asks.
std::optional<std::string> why_not_followed(const BrokerConfig& config, std::string_view key,
                                            std::string_view text) {
  const std::string_view value = without_comment(text);
  if (value.empty()) return std::nullopt;
  const bool is_off = parse_bool(value) == false;
  const bool is_tiered = !config.tier_place.empty();
  if (key == "inSyncReplicas" || key == "minInSyncReplicas" || key == "totalReplicas")
    return why_too_few_replicas(config, key, value);
  if (key == "allAckInSyncStateSet" && !is_off)
    return "a message is acknowledged when a majority of the members has it; remove the key";
  if (key == "duplicationEnable" && !is_off)
    return "no other program can replicate the log; remove the key, and set raftInitialMembers";
  if (key == "readOnlyCommitLogStorePaths")
    return "the messages in these directories would not be read; copy them with `gantry mirror`";
  if (key == "messageStorePlugIn" && value.contains("Tiered") && !is_tiered)
    return "store plug-ins are not loaded; set tierPlace for tiered storage, or remove the key";
  if (key == "tieredStoreDeleteFileEnable" && is_tiered && parse_bool(value) != true)
    return "offloaded messages expire; remove the key, and raise tieredStoreFileReservedTime";
  return std::nullopt;
}

// Returns the key that a variable or Java property names, such as ROCKETMQ_FLUSH_DISK_TYPE.
std::string_view durability_key_named(std::string_view name) {
  const std::string letters = letters_of(name);
  for (const std::string_view key : kDurabilityKeys) {
    for (const char* prefix : {"", "broker", "rocketmq", "rocketmqbroker", "rmq", "gantry"}) {
      if (letters == prefix + letters_of(key)) return key;
    }
  }
  return {};
}

bool is_less_safe_than(const BrokerConfig& config, std::string_view key, std::string_view value) {
  if (key == "flushDiskType") {
    return config.flush_disk_type != FlushDiskType::kSyncFlush &&
           !letters_of(value).starts_with("async");
  }
  if (key == "cleanFileForciblyEnable")
    return config.clean_file_forcibly_enable != false && !is_true(value);
  if (key == "fileReservedTime" || key == "tieredStoreFileReservedTime") {
    const auto hours = value_as<std::int64_t>(
        {.key = key, .type = OptionType::kDuration, .unit = TimeUnit::kHours}, value);
    return !hours ||
           *hours > (config.tier_place.empty() ? config.file_hours() : config.tier_hours());
  }
  if (key == "tierPlace") return config.tier_place.empty();
  if (key == "raftInitialMembers") return std::ssize(split_list(value)) > initial_members(config);
  return why_not_followed(config, key, value).has_value();
}

}  // namespace

bool is_durability_key(std::string_view key) { return std::ranges::contains(kDurabilityKeys, key); }

bool resembles_durability_setting(const Entry& entry) {
  // Other formats begin a comment in this way, so the line is meant to have no effect.
  if (entry.key.starts_with("//") || entry.key.starts_with(';')) return false;
  const std::string letters = letters_of(entry.key);
  constexpr auto kWords = std::to_array<std::string_view>(
      {"flush", "fsync", "durab", "retention", "reserved", "reservetime", "replica"});
  const auto is_mentioned = [&](std::string_view word) { return letters.contains(word); };
  const auto is_meant = [&](std::string_view key) {
    const std::string known = letters_of(key);
    // Short keys are close to unrelated ones: brokerPort is three steps from brokerRole.
    return letters.contains(known) ||
           edit_distance(letters, known) <= std::max<std::size_t>(1, known.size() / 5) ||
           entry.value.starts_with(std::string(key) + '=');  // after a word such as `export`
  };
  return std::ranges::any_of(kWords, is_mentioned) ||
         std::ranges::any_of(kDurabilityKeys, is_meant);
}

std::string intended_value(const OptionSpec& spec, std::string_view text) {
  if (spec.type == OptionType::kString) return std::string(text);
  const std::string_view value = without_comment(text);
  for (const std::string_view choice : spec.enum_values) {
    if (equal_ignoring_case(choice, value)) return std::string(choice);
  }
  return std::string(value);
}

void check_durability(const BrokerConfig& config, std::vector<std::string>& errors) {
  const auto report = [&](std::string_view key, const std::string& value, std::string_view why) {
    errors.push_back("key \"" + std::string(key) + "\" has the value \"" + value +
                     "\": " + std::string(why));
  };
  for (const auto& [key, value] : config.kept) {
    if (const auto why = why_not_followed(config, key, value)) report(key, value, *why);
  }
  // RocketMQ's default asks for nothing. It appears in files that list every key.
  const std::int64_t tier_hours = config.tier_hours();
  if (config.tier_place.empty() && tier_hours > config.file_hours() &&
      tier_hours != BrokerConfig::kDefaultReservedHours) {
    report("tieredStoreFileReservedTime", std::to_string(tier_hours),
           "without tierPlace, messages expire earlier; set tierPlace, or use fileReservedTime");
  }
  const auto check_path = [&](std::string_view key, const std::string& path) {
    if (path.contains(" #") || path.contains("\t#"))
      report(key, path, "the comment would be a part of the path; move it to a line of its own");
  };
  check_path("storePathRootDir", config.store_path_root_dir);
  if (!config.store_path_commit_log.starts_with(config.store_path_root_dir + '/'))
    check_path("storePathCommitLog", config.store_path_commit_log);
  check_path("tierPlace", config.tier_place);
}

bool asks_for_more(const BrokerConfig& config, const Entry& entry) {
  const std::string_view value = without_comment(entry.value);
  return is_durability_key(entry.key) && !value.empty() &&
         is_less_safe_than(config, entry.key, value);
}

void check_unread_setting(const BrokerConfig& config, const UnreadSetting& setting,
                          std::vector<std::string>& errors) {
  const std::string_view key = durability_key_named(setting.key);
  if (!asks_for_more(config, {std::string(key), setting.value})) return;
  errors.push_back(setting.origin + ": \"" + setting.key + "\" has the value \"" + setting.value +
                   "\", but the broker does not read it there; set " + std::string(key) +
                   " in the file of -c or with --set, or remove it");
}

}  // namespace gantry::config
