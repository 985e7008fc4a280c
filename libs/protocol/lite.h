// SPDX-License-Identifier: Apache-2.0
// Lite topics: many short-lived queues inside one topic of the type LITE. This file has their
// naming rules, and the bodies of codes 200071 to 200079.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

// A lite topic has one queue, number 0. Where a request or an offset names a topic, the queue is
// called `%LMQ%$topic$lite`.
inline constexpr std::string_view kLiteQueuePrefix = "%LMQ%$";
inline constexpr std::size_t kLiteNameBytesMax = 64;

struct LiteName {
  std::string_view topic, lite;
};
inline bool is_lite_queue(std::string_view name) { return name.starts_with(kLiteQueuePrefix); }
std::string lite_queue(std::string_view topic, std::string_view lite);
// Returns nullopt if `queue` does not name a lite topic's queue.
std::optional<LiteName> split_lite_queue(std::string_view queue);
// 1 to 64 letters, digits, '-' and '_'.
bool is_valid_lite_name(std::string_view name);

enum class LiteAction : std::uint8_t { kAdd, kRemove, kReplaceAll, kRemoveAll };
enum class LiteOffsetType : std::uint8_t { kPolicy, kOffset, kTail, kTimestamp };

// The offset at which a client starts in the lite topics that it adds.
struct LiteOffset {
  LiteOffsetType type = LiteOffsetType::kPolicy;
  std::int64_t value = 0;  // for kPolicy: 0 = the group's offset, 1 = the begin, 2 = the end
  bool operator==(const LiteOffset&) const = default;
};

// The lite topics that a client consumes. Repeated names count once.
struct LiteSubscription {
  LiteAction action = LiteAction::kAdd;
  std::string client_id, group, topic;
  std::vector<std::string> lites;
  std::optional<LiteOffset> offset;
  bool operator==(const LiteSubscription&) const = default;
};

struct LiteSubscriptionRequest {  // 200071
  std::vector<LiteSubscription> subscriptions;
  bool operator==(const LiteSubscriptionRequest&) const = default;
  std::string to_json() const;
  static Result<LiteSubscriptionRequest> from_json(std::string_view body);
};

struct BrokerLiteInfo {  // 200074
  std::int32_t queues = 0, queues_max = 0;
  std::int32_t subscriptions = 0, offsets = 0, news = 0, in_order = 0;
  std::map<std::string, std::int32_t> topics;              // topic -> expiration in minutes
  std::map<std::string, std::vector<std::string>> groups;  // by topic
  std::string to_json() const;
};

struct ParentTopicInfo {  // 200075
  std::string topic;
  std::int32_t expiration_minutes = -1;
  std::vector<std::string> groups;
  std::int32_t lites = 0, queues = 0;
  std::string to_json() const;
};

struct LiteSubscriber {
  std::string client_id, group;
};
struct LiteTopicOffsets {
  std::int64_t last_ms = 0, max = 0, min = 0;
};
struct LiteTopicInfo {  // 200076
  std::string topic, lite;
  bool here = false;  // on this broker
  std::vector<LiteSubscriber> subscribers;
  LiteTopicOffsets offsets;
  std::string to_json() const;
  static Result<LiteTopicInfo> from_json(std::string_view body);
};

struct LiteClientInfo {  // 200077
  std::string topic, group, client_id;
  std::int64_t last_access_ms = 0;
  std::int32_t lites = -1;  // -1 if the client is unknown
  std::optional<std::vector<std::string>> queues;
  std::string to_json() const;
};

struct LiteLag {
  std::string lite;
  std::int64_t messages = 0, oldest_ms = -1;
};
struct LiteGroupOffsets {
  std::int64_t broker = 0, consumer = 0, last_ms = 0;
};
struct LiteGroupInfo {  // 200078
  std::string group, topic;
  std::optional<std::string> lite;
  std::optional<LiteGroupOffsets> offsets;  // in `lite`
  std::int64_t lag = 0, oldest_ms = -1;
  std::optional<std::vector<LiteLag>> most;  // the lite topics with the largest lag
  std::string to_json() const;
  static Result<LiteGroupInfo> from_json(std::string_view body);
};

}  // namespace gantry::protocol
