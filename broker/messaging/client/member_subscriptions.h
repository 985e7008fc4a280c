// SPDX-License-Identifier: Apache-2.0
// The subscriptions of each online member of one consumer group. Members normally agree, so each
// distinct set of subscriptions is stored once, and a member holds its key. Pulls do not use
// them, but the group's merged subscriptions. Retry topics are left out. A plain value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/message_history.h"
#include "protocol/subscription_data.h"

namespace gantry::broker {

// Equal for filters that differ only in blanks, or in the order of their tags. Never 0.
std::uint64_t filter_key(std::string_view type, std::string_view expression);

class MemberSubscriptions {
 public:
  using Key = std::uint64_t;  // 0: the member has not told its subscriptions
  using List = std::span<const protocol::SubscriptionData>;
  struct Variant {
    protocol::TopicFilters filters;
    std::size_t members = 0, bytes = 0;
  };
  // The variant whose last member left most recently, such as the old one of a deployment. It
  // explains messages that were lost between these wall times.
  struct Former {
    Variant variant;
    std::string client_id;
    std::int64_t since_ms = 0, until_ms = 0;
  };

  // Replaces the subscriptions of the member that holds `held`, and returns its new key.
  Key set(Key held, List subscriptions, std::string_view client_id, std::int64_t now_ms);
  void leave(Key held, std::string_view client_id, std::int64_t now_ms);
  // About how much set() would add to bytes().
  std::size_t growth_by(Key held, List subscriptions) const;

  bool differ() const { return variants_.size() > 1; }
  std::int64_t differ_since_ms() const { return since_ms_; }
  const std::map<Key, Variant>& variants() const { return variants_; }
  const std::optional<Former>& former() const { return former_; }
  std::size_t bytes() const { return bytes_; }

 private:
  std::map<Key, Variant> variants_;
  std::optional<Former> former_;
  std::int64_t since_ms_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace gantry::broker
