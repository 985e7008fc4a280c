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

#include "base/string_hash.h"
#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/token_bucket.h"
#include "protocol/quota.h"

namespace gantry::broker {

// The total usage of all names under one quota, for metrics.
struct QuotaUsage {
  std::array<std::uint64_t, protocol::kQuotaRates> used{};  // by QuotaLimit
  std::uint64_t delayed = 0, refused = 0;                   // requests
};

// The progress of one of an account's lines; see ReadQuota.
struct LineProgress {
  std::uint64_t called = 0;   // every place below it has had its turn, or missed it
  bool may_overdraw = false;  // for one reader that has missed its turn
};

// The names under a prefix share an account. Under the default, each name has its own.
class QuotaAccount {
 public:
  const protocol::Quota& quota() const { return quota_; }
  std::uint64_t number() const { return number_; }  // in the order of creation
  QuotaUsage& usage() { return *usage_; }
  LineProgress& progress(bool is_cold) { return is_cold ? cold_progress_ : progress_; }

  // If the limit is unset, the balance is infinite, take() does nothing, and the debt is 0.
  double balance(protocol::QuotaLimit limit, std::int64_t now_us);
  void take(protocol::QuotaLimit limit, std::int64_t tokens, std::int64_t now_us);
  std::int64_t debt_us(protocol::QuotaLimit limit, std::int64_t now_us);

  // Both return whether the connection is admitted. add_connection() stores `is_open`.
  bool knows_connection(std::uint64_t id) const { return connections_.contains(id); }
  bool add_connection(std::uint64_t id, std::function<bool()> is_open);

  // Counts the refusal.
  Refusal refusal(protocol::ResponseCode code, protocol::QuotaLimit limit);

 private:
  friend class QuotaAccounts;
  void forget_closed_connections();
  bool is_idle(std::int64_t now_us);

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

  // Null: no quota applies, or the name is empty. Super users have only quotas that name them.
  const protocol::Quota* match(protocol::QuotaKind kind, std::string_view name) const;
  // The account stays for as long as somebody holds it.
  std::shared_ptr<QuotaAccount> find(protocol::QuotaKind kind, std::string_view name);
  // Reloads the limits of a held account, whose quota may have been changed or deleted.
  void refresh(QuotaAccount& account) const;
  QuotaUsage usage(const protocol::Quota& quota) const;

 private:
  void sweep();

  MessagingContext& context_;
  const std::size_t accounts_max_;  // of one kind; further names share the default's account
  std::uint64_t created_ = 0;
  std::array<StringMap<std::shared_ptr<QuotaAccount>>, protocol::kQuotaKindNames.size()> accounts_;
  std::map<std::pair<protocol::QuotaKind, std::string>, std::shared_ptr<QuotaUsage>> usages_;
  std::unique_ptr<runtime::Timer> timer_;  // created with the first account
};

}  // namespace gantry::broker
