// SPDX-License-Identifier: Apache-2.0
// The quotas of a broker set, and the users that created topics and groups under a quota, as
// committed. Changed only by StateMachine; readers use it on the log shard.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "protocol/quota.h"

namespace gantry::state {

class QuotaTable {
 public:
  using Quotas = std::map<std::string, protocol::Quota, std::less<>>;  // by name
  struct Creators {
    std::map<std::string, std::string, std::less<>> users;    // by topic or group
    std::map<std::string, std::int64_t, std::less<>> counts;  // by user
  };

  // Returns the quota of this name, else of its longest prefix, else the default, else null.
  const protocol::Quota* match(protocol::QuotaKind kind, std::string_view name) const;
  const Quotas& all(protocol::QuotaKind kind) const { return of(kind).quotas; }
  const Creators& creators(protocol::QuotaKind kind) const { return of(kind).creators; }
  std::size_t size() const { return size_; }

 private:
  friend class StateMachine;
  struct OfKind {
    Quotas quotas;
    std::map<std::string, std::string, std::less<>> patterns;  // their names, by prefix
    std::set<std::size_t, std::greater<>> prefix_lengths;
    Creators creators;
  };
  const OfKind& of(protocol::QuotaKind kind) const { return kinds_[std::to_underlying(kind)]; }
  OfKind& of(protocol::QuotaKind kind) { return kinds_[std::to_underlying(kind)]; }

  void put(protocol::Quota quota);  // without limits, it is deleted
  void set_creator(protocol::QuotaKind kind, const std::string& name, const std::string& user);
  void erase_creator(protocol::QuotaKind kind, std::string_view name);
  void clear_creators();

  std::array<OfKind, protocol::kQuotaKindNames.size()> kinds_;
  std::size_t size_ = 0;
};

}  // namespace gantry::state
