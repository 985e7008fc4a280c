// SPDX-License-Identifier: Apache-2.0
// Quotas, and the bodies of codes 290011 and 290012. Plain values.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

// The numeric values of both enumerations are stored.
enum class QuotaKind : std::uint8_t { kUser, kTopic, kGroup };
inline constexpr std::array<std::string_view, 3> kQuotaKindNames = {"user", "topic", "group"};

enum class QuotaLimit : std::uint8_t {
  kSendRate,
  kSendBytes,
  kReceiveRate,
  kReceiveBytes,
  kColdReadBytes,
  kConnections,
  kTopics,
  kGroups,
};
inline constexpr std::size_t kQuotaRates = 5;  // the first limits are per second

struct QuotaLimitInfo {
  std::string_view name, flag, description;
  std::array<bool, 3> applies_to;  // by QuotaKind
  std::int64_t max;
};
inline constexpr std::int64_t kQuotaBytesMax = std::int64_t{1} << 40;
// By QuotaLimit.
inline constexpr auto kQuotaLimits = std::to_array<QuotaLimitInfo>({
    {"sendRate", "send-rate", "Messages sent per second", {true, true, false}, 1'000'000'000},
    {"sendBytes", "send-bytes", "Bytes sent per second", {true, true, false}, kQuotaBytesMax},
    {"receiveRate",
     "receive-rate",
     "Messages received per second",
     {true, true, true},
     1'000'000'000},
    {"receiveBytes",
     "receive-bytes",
     "Bytes received per second",
     {true, true, true},
     kQuotaBytesMax},
    {"coldReadBytes",
     "cold-read-bytes",
     "Bytes of old messages received per second",
     {true, true, true},
     kQuotaBytesMax},
    {"connections",
     "connections",
     "Connections of a user to each broker",
     {true, false, false},
     1'000'000},
    {"topics",
     "topics",
     "Topics that a user creates, or that have the prefix",
     {true, true, false},
     1'000'000},
    {"groups",
     "groups",
     "Groups that a user creates, or that have the prefix",
     {true, false, true},
     1'000'000},
});

std::span<const std::string_view> enum_names(QuotaKind);
std::span<const std::string_view> enum_names(QuotaLimit);

// The wire form of a quota, with names instead of enums. Not validated.
struct QuotaSpec {
  std::string kind, name;
  std::map<std::string, std::int64_t, std::less<>> limits;

  bool operator==(const QuotaSpec&) const = default;

  std::string to_json() const;
  static Result<QuotaSpec> from_json(std::string_view body);
};

struct Quota {
  static constexpr std::string_view kDefaultName = "*";

  QuotaKind kind = QuotaKind::kUser;
  std::string name;  // or a prefix with a final '*', or kDefaultName
  std::array<std::int64_t, kQuotaLimits.size()> limits{};  // by QuotaLimit; 0 = unlimited

  bool operator==(const Quota&) const = default;

  std::int64_t limit(QuotaLimit which) const { return limits[std::to_underlying(which)]; }
  bool is_pattern() const { return name.ends_with('*'); }
  bool has_limits() const { return limits != decltype(limits){}; }
  std::string subject() const;  // "topic orders"

  QuotaSpec to_spec() const;
  // Fails with kInvalidArgument, which lists the accepted values.
  static Result<Quota> of(const QuotaSpec& spec);
};

struct GetQuotasHeader {
  std::string_view group;  // if given, the response only says whether this group is throttled

  static void fields(auto& f, auto& t) { f.may("consumerGroup", t.group); }
};

// A limit that has recently delayed or rejected requests other than reads.
struct ReachedLimit {
  QuotaKind kind = QuotaKind::kUser;
  std::string quota_name;
  std::string name;  // differs from `quota_name` for a default quota: the latest name to reach it
  QuotaLimit limit = QuotaLimit::kSendRate;
  std::int64_t value = 0;
  bool rejects = false;
};

struct QuotaList {
  std::vector<QuotaSpec> quotas;
  // The groups that were recently throttled, each with the subject of its quota.
  std::map<std::string, std::string, std::less<>> throttled;
  std::optional<std::vector<ReachedLimit>> reached{};  // absent if there is none

  // Returns null if no quota has exactly this name.
  const QuotaSpec* find(std::string_view kind, std::string_view name) const;

  std::string to_json() const;
  static Result<QuotaList> from_json(std::string_view body);
};

}  // namespace gantry::protocol
