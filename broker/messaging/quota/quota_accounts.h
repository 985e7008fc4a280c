// SPDX-License-Identifier: Apache-2.0
// Tracks the quota usage of users, topics and groups at this member. It is not replicated, so a new
// leader starts with full token buckets. Log shard only.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/string_hash.h"
#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/token_bucket.h"
#include "protocol/quota.h"
#include "runtime/slices.h"

namespace gantry::broker {

// The total usage of all users, topics or groups that one quota covers. Metrics report it.
struct QuotaUsage {
  // The latest request that a limit has delayed or rejected. Reads are not noted here.
  struct Reached {
    std::string name;
    std::int64_t value = 0;  // the limit at that time, or 0 if it was never reached
    std::int64_t until_us = 0, rejects_until_us = 0;  // how long this is reported
  };
  std::array<Reached, protocol::kQuotaLimits.size()> reached{};  // indexed by QuotaLimit
  std::array<std::uint64_t, protocol::kQuotaRates> used{};       // indexed by QuotaLimit
  std::uint64_t delayed = 0, refused = 0;                        // numbers of requests
};

// Consumers that wait for a read quota draw sequence numbers and are served in that order. This
// struct records whose turn it is.
struct LineProgress {
  // Waiting consumers with a sequence number below this have had their turn at the quota.
  std::uint64_t called = 0;
  // A throttled consumer can miss its turn between two requests. If this is set, one such consumer
  // is allowed to overdraw the quota: it reads without tokens.
  bool may_overdraw = false;
};

// The token buckets and connections that count against a quota. A "prefix*" quota has one account
// for all matching names. The default quota ("*") has one account per user, topic or group.
class QuotaAccount {
 public:
  const protocol::Quota& quota() const { return quota_; }
  // Accounts are numbered in the order of their creation.
  std::uint64_t number() const { return number_; }
  QuotaUsage& usage() { return *usage_; }
  LineProgress& progress(bool is_cold) { return is_cold ? cold_progress_ : progress_; }

  // These use the token bucket for `limit`. If the quota sets no such limit, tokens never run out.
  double balance(protocol::QuotaLimit limit, std::int64_t now_us);
  void take(protocol::QuotaLimit limit, std::int64_t tokens, std::int64_t now_us);
  std::int64_t debt_us(protocol::QuotaLimit limit, std::int64_t now_us);

  bool knows_connection(std::uint64_t id) const { return connections_.contains(id); }
  // Returns false at the connection limit. The connection counts until `is_open` returns false.
  bool add_connection(std::uint64_t id, std::function<bool()> is_open);

  // Builds the error for exceeding `limit`, and increments usage().refused.
  Refusal refusal(protocol::ResponseCode code, protocol::QuotaLimit limit);
  // Notes for QuotaAccounts::reached() that `limit` has delayed a request.
  QuotaUsage::Reached& note_reached(protocol::QuotaLimit limit, std::int64_t now_us);

 private:
  friend class QuotaAccounts;
  void forget_closed_connections();
  bool is_idle(std::int64_t now_us);

  const Clock* clock_ = nullptr;
  std::string name_;
  protocol::Quota quota_;
  std::uint64_t number_ = 0;
  std::shared_ptr<QuotaUsage> usage_;
  LineProgress progress_, cold_progress_;
  std::array<TokenBucket, protocol::kQuotaRates> buckets_;
  std::unordered_map<std::uint64_t, std::function<bool()>> connections_;
};

class QuotaAccounts {
 public:
  explicit QuotaAccounts(MessagingContext& context);

  // Returns the quota for `name`, or null if no quota applies or `name` is empty. A super user is
  // subject only to a quota with its exact name, not to "prefix*" or "*".
  const protocol::Quota* match(protocol::QuotaKind kind, std::string_view name) const;
  // Finds or creates the account for `name`; returns null if no quota applies. An account is never
  // evicted while a caller holds the pointer.
  std::shared_ptr<QuotaAccount> find(protocol::QuotaKind kind, std::string_view name);
  // Reloads the account's limits, in case its quota was changed or deleted since find().
  void refresh(QuotaAccount& account) const;
  QuotaUsage usage(const protocol::Quota& quota) const;
  // The limits that were reached in the last minute, and have not been changed since.
  std::vector<protocol::ReachedLimit> reached() const;

 private:
  void sweep();

  MessagingContext& context_;
  // Limits the accounts of users, of topics and of groups, each separately. Beyond the limit, new
  // names under the default quota share one account.
  const std::size_t accounts_max_;
  std::uint64_t created_ = 0;
  std::array<StringMap<std::shared_ptr<QuotaAccount>>, protocol::kQuotaKindNames.size()> accounts_;
  std::map<std::pair<protocol::QuotaKind, std::string>, std::shared_ptr<QuotaUsage>> usages_;
  runtime::Slices sweeping_{context_.loop, context_.clock};
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker
