// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/quota/quota_accounts.h"

#include <fmt/format.h>

#include <limits>
#include <vector>

#include "base/bucket_walk.h"
#include "broker/common/memory_budgets.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

using protocol::QuotaLimit;
constexpr std::chrono::milliseconds kAccountSweepPeriod{10'000};
constexpr std::int64_t kReachedForUs = 60'000'000;

}  // namespace

double QuotaAccount::balance(QuotaLimit limit, std::int64_t now_us) {
  const std::int64_t rate = quota_.limit(limit);
  return rate == 0 ? std::numeric_limits<double>::infinity()
                   : buckets_[std::to_underlying(limit)].balance(rate, now_us);
}

void QuotaAccount::take(QuotaLimit limit, std::int64_t tokens, std::int64_t now_us) {
  const std::int64_t rate = quota_.limit(limit);
  if (rate == 0) return;
  buckets_[std::to_underlying(limit)].take(tokens, rate, now_us);
  usage_->used[std::to_underlying(limit)] += static_cast<std::uint64_t>(tokens);
}

std::int64_t QuotaAccount::debt_us(QuotaLimit limit, std::int64_t now_us) {
  const std::int64_t rate = quota_.limit(limit);
  return rate == 0 ? 0 : buckets_[std::to_underlying(limit)].debt_us(rate, now_us);
}

bool QuotaAccount::add_connection(std::uint64_t id, std::function<bool()> is_open) {
  const std::int64_t limit = quota_.limit(QuotaLimit::kConnections);
  if (std::ssize(connections_) >= limit) forget_closed_connections();
  if (std::ssize(connections_) >= limit) return false;
  connections_.emplace(id, std::move(is_open));
  return true;
}

void QuotaAccount::forget_closed_connections() {
  std::erase_if(connections_, [](const auto& connection) { return !connection.second(); });
}

QuotaUsage::Reached& QuotaAccount::note_reached(QuotaLimit limit, std::int64_t now_us) {
  QuotaUsage::Reached& reached = usage_->reached[std::to_underlying(limit)];
  reached.name = name_;
  reached.value = quota_.limit(limit);
  reached.until_us = now_us + kReachedForUs;
  return reached;
}

Refusal QuotaAccount::refusal(protocol::ResponseCode code, QuotaLimit limit) {
  ++usage_->refused;
  QuotaUsage::Reached& reached = note_reached(limit, clock_->steady_us());
  reached.rejects_until_us = reached.until_us;
  return {code, Cause::kQuotaExceeded,
          fmt::format("the quota of {} is exceeded: {}={}", quota_.subject(),
                      protocol::kQuotaLimits[std::to_underlying(limit)].name, quota_.limit(limit))};
}

bool QuotaAccount::is_idle(std::int64_t now_us) {
  forget_closed_connections();
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    if (balance(static_cast<QuotaLimit>(i), now_us) < static_cast<double>(quota_.limits[i]))
      return false;
  }
  return connections_.empty();
}

QuotaAccounts::QuotaAccounts(MessagingContext& context)
    : context_(context),
      accounts_max_(quota_accounts_max(runtime::process_limits().memory_bytes)) {}

const protocol::Quota* QuotaAccounts::match(protocol::QuotaKind kind, std::string_view name) const {
  const state::StateMachine& state = context_.storage.state();
  const protocol::Quota* const quota = name.empty() ? nullptr : state.quotas().match(kind, name);
  if (quota == nullptr || kind != protocol::QuotaKind::kUser || !quota->is_pattern()) return quota;
  const access::User* const user = state.users().find(name);
  return user != nullptr && user->is_super ? nullptr : quota;
}

std::shared_ptr<QuotaAccount> QuotaAccounts::find(protocol::QuotaKind kind, std::string_view name) {
  const protocol::Quota* const quota = match(kind, name);
  if (quota == nullptr) return nullptr;
  auto& accounts = accounts_[std::to_underlying(kind)];
  const bool has_own = quota->name == protocol::Quota::kDefaultName &&
                       (accounts.size() < accounts_max_ || accounts.contains(name));
  const std::string_view key = has_own ? name : quota->name;
  auto found = accounts.find(key);
  if (found == accounts.end()) {
    found = accounts.emplace(key, std::make_shared<QuotaAccount>()).first;
    found->second->number_ = ++created_;
    found->second->name_ = key;
    found->second->clock_ = &context_.clock;
    if (!timer_) timer_ = context_.loop.every(kAccountSweepPeriod, [this] { sweep(); });
  }
  QuotaAccount& account = *found->second;
  if (account.quota_ != *quota) {
    account.quota_ = *quota;
    auto& usage = usages_[{kind, quota->name}];
    if (!usage) usage = std::make_shared<QuotaUsage>();
    account.usage_ = usage;
  }
  return found->second;
}

void QuotaAccounts::refresh(QuotaAccount& account) const {
  const state::QuotaTable::Quotas& quotas =
      context_.storage.state().quotas().all(account.quota_.kind);
  const auto found = quotas.find(account.quota_.name);
  account.quota_.limits =
      found == quotas.end() ? decltype(account.quota_.limits){} : found->second.limits;
}

QuotaUsage QuotaAccounts::usage(const protocol::Quota& quota) const {
  const auto found = usages_.find({quota.kind, quota.name});
  return found == usages_.end() ? QuotaUsage() : *found->second;
}

std::vector<protocol::ReachedLimit> QuotaAccounts::reached() const {
  const std::int64_t now_us = context_.clock.steady_us();
  std::vector<protocol::ReachedLimit> limits;
  for (const auto& [key, usage] : usages_) {
    const auto& [kind, name] = key;
    const state::QuotaTable::Quotas& quotas = context_.storage.state().quotas().all(kind);
    const auto quota = quotas.find(name);
    if (quota == quotas.end()) continue;
    for (std::size_t i = 0; i < usage->reached.size(); ++i) {
      const QuotaUsage::Reached& last = usage->reached[i];
      if (last.until_us <= now_us || last.value != quota->second.limits[i]) continue;
      limits.push_back({kind, name, last.name, static_cast<QuotaLimit>(i), last.value,
                        last.rejects_until_us > now_us});
    }
  }
  return limits;
}

void QuotaAccounts::sweep() {
  if (sweeping_.is_running()) return;
  std::vector<runtime::Slices::Step> steps;
  for (auto& accounts : accounts_) {
    steps.emplace_back([this, &accounts, walk = BucketWalk()](WorkBudget& budget) mutable {
      const std::int64_t now_us = context_.clock.steady_us();
      return walk.keep_if(accounts, budget, [&](const auto& entry) {
        refresh(*entry.second);
        return entry.second.use_count() > 1 || !entry.second->is_idle(now_us);
      });
    });
  }
  sweeping_.start(std::move(steps), [this] {
    std::erase_if(usages_, [&](const auto& entry) {
      const auto& [kind, name] = entry.first;
      return entry.second.use_count() == 1 &&
             !context_.storage.state().quotas().all(kind).contains(name);
    });
  });
}

}  // namespace gantry::broker
