// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/quota/read_quota.h"

#include <algorithm>
#include <vector>

#include "broker/common/memory_budgets.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/lite.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

using protocol::QuotaKind;
using protocol::QuotaLimit;
constexpr std::chrono::milliseconds kLineTurnPeriod{10}, kLineTimeoutPeriod{100};
constexpr std::size_t kLineLengthMax = 10'000;
constexpr int kTurnsAtOnce = 256;
constexpr std::int64_t kThrottledForMs = 15'000;

std::int32_t lowered_to(double balance, std::int32_t most) {
  return static_cast<std::int32_t>(std::clamp(balance, 1.0, static_cast<double>(most)));
}

// A throttled consumer's place in the waiting order is stored under two keys. The first identifies
// its group and queue. The second also identifies the consumer.
std::pair<std::uint64_t, std::uint64_t> place_keys(const ReadQuota::Line& line,
                                                   ReadQuota::Reader reader) {
  const std::uint64_t of_queue = hashed_key(line.account->number(), line.is_cold, reader.queue);
  return {of_queue, hashed_key(of_queue, reader.consumer)};
}

}  // namespace

std::uint8_t ReadQuota::Line::bit() const {
  return static_cast<std::uint8_t>((is_cold ? 2U : 1U)
                                   << (2U * std::to_underlying(account->quota().kind)));
}

ReadQuota::ReadQuota(MessagingContext& context, QuotaAccounts& accounts)
    : LifecycleListener(context.lifecycle),
      context_(context),
      accounts_(accounts),
      memory_(stalled_pull_bytes(runtime::process_limits().memory_bytes)) {}

bool ReadQuota::has_tokens(const Line& line, std::int64_t now_us) const {
  QuotaAccount& account = *line.account;
  if (line.is_cold) return account.balance(QuotaLimit::kColdReadBytes, now_us) >= 1;
  return account.balance(QuotaLimit::kReceiveRate, now_us) >= 1 &&
         account.balance(QuotaLimit::kReceiveBytes, now_us) >= 1;
}

void ReadQuota::limit_by(const std::shared_ptr<QuotaAccount>& payer, const QuotaTicket& ticket,
                         Allowance& allowance) {
  const std::int64_t now_us = context_.clock.steady_us();
  allowance.messages =
      lowered_to(payer->balance(QuotaLimit::kReceiveRate, now_us), allowance.messages);
  allowance.bytes = lowered_to(payer->balance(QuotaLimit::kReceiveBytes, now_us), allowance.bytes);
  for (const bool is_cold : {false, true}) {
    const Line line{payer, is_cold};
    if ((ticket.passed & line.bit()) != 0) continue;
    if (lines_.contains(line) || !has_tokens(line, now_us)) {
      (is_cold ? allowance.cold_line : allowance.line) = line;
    } else {
      payer->progress(is_cold) = {next_place_, true};
    }
  }
  // A throttled request waits for tokens only if there are messages. It reads one to find out.
  if (allowance.line) allowance.messages = 1;
}

ReadQuota::Allowance ReadQuota::allowance(const QuotaTicket& ticket, std::string_view user,
                                          std::string_view topic, std::string_view group) {
  const auto queue = resolve_queue(context_, topic);
  Allowance allowance;
  allowance.has_sources = queue && queue->kind == QueueKind::kLightQueue;
  allowance.payers = {accounts_.find(QuotaKind::kUser, user),
                      accounts_.find(QuotaKind::kTopic, topic),
                      accounts_.find(QuotaKind::kGroup, group)};
  for (const auto& payer : allowance.payers) {
    if (payer) limit_by(payer, ticket, allowance);
  }
  return allowance;
}

void ReadQuota::for_each_source(const Allowance& allowance, std::string_view records,
                                const auto& visit) {
  while (allowance.has_sources && !records.empty()) {
    const auto record = protocol::decode_record(records);
    if (!record) return;
    records.remove_prefix(record->total_size);
    const auto payer = accounts_.find(QuotaKind::kTopic, record->topic);
    if (payer && std::ranges::count(allowance.payers, payer) == 0) visit(payer, *record);
  }
}

bool ReadQuota::limit_by_sources(const QuotaTicket& ticket, std::string_view records,
                                 Allowance& allowance) {
  const std::pair before(allowance.messages, allowance.bytes);
  for_each_source(allowance, records,
                  [&](const auto& payer, const auto&) { limit_by(payer, ticket, allowance); });
  return std::pair(allowance.messages, allowance.bytes) != before;
}

void ReadQuota::charge(const Allowance& allowance, std::int64_t messages, std::string_view records,
                       bool is_cold) {
  const std::int64_t now_us = context_.clock.steady_us();
  const auto take = [&](QuotaAccount& payer, std::int64_t count, std::string_view bytes) {
    payer.take(QuotaLimit::kReceiveRate, count, now_us);
    payer.take(QuotaLimit::kReceiveBytes, std::ssize(bytes), now_us);
    if (is_cold) payer.take(QuotaLimit::kColdReadBytes, std::ssize(bytes), now_us);
  };
  for (const auto& payer : allowance.payers) {
    if (payer) take(*payer, messages, records);
  }
  for_each_source(allowance, records,
                  [&](const auto& payer, const auto& record) { take(*payer, 1, record.bytes); });
}

memory::Pool::Claim ReadQuota::claim(const Line& line, std::size_t bytes) {
  const auto found = lines_.find(line);
  const bool is_full = found != lines_.end() && found->second.size() >= kLineLengthMax;
  auto claim = is_full ? nullptr : memory_.claim(sizeof(Waiter) + bytes);
  ++(claim ? line.account->usage().delayed : line.account->usage().refused);
  return claim;
}

// Returns a throttled consumer's place in the waiting order; the lowest goes first. After a
// reconnect or rebalance, a queue's new consumer inherits the old one's place.
std::uint64_t ReadQuota::place_of(const Line& line, Reader reader) {
  const auto [of_queue, own] = place_keys(line, reader);
  return places_.use(own, places_.use(of_queue, next_place_++));
}

bool ReadQuota::is_due(const Line& line, Reader reader) {
  const LineProgress& progress = line.account->progress(line.is_cold);
  return place_of(line, reader) < progress.called && progress.may_overdraw;
}

void ReadQuota::wait(const Line& line, Waiter waiter) {
  throttled_[waiter.group] = {line.account->quota().subject(), context_.clock.steady_us() / 1000};
  const std::uint64_t place = place_of(line, waiter.reader);
  lines_[line].emplace(place, std::move(waiter));
  if (!turn_timer_) turn_timer_ = context_.loop.every(kLineTurnPeriod, [this] { serve_lines(); });
  if (!timeout_timer_) {
    timeout_timer_ = context_.loop.every(kLineTimeoutPeriod,
                                         [this] { time_out(context_.clock.steady_us() / 1000); });
  }
}

// Resumes the first waiting request if the quota has tokens. Consumers are served round robin, and
// one that is between two requests is skipped. To keep it from starving, its next request is
// resumed even without tokens. Two such exceptions never follow each other.
bool ReadQuota::serve_next(const Line& line) {
  const auto found = lines_.find(line);
  if (found == lines_.end()) return false;
  const auto first = found->second.begin();
  LineProgress& progress = line.account->progress(line.is_cold);
  if (has_tokens(line, context_.clock.steady_us())) {
    progress = {std::max(progress.called, first->first), true};
  } else if (first->first >= progress.called || !std::exchange(progress.may_overdraw, false)) {
    return false;
  }
  Waiter waiter = std::move(first->second);
  found->second.erase(first);
  if (found->second.empty()) lines_.erase(found);
  const auto [of_queue, own] = place_keys(line, waiter.reader);
  places_.erase(of_queue);
  places_.erase(own);
  waiter.resume(true);
  return true;
}

// Iterates over a copy of the keys, because resuming a request can add or remove entries of lines_.
void ReadQuota::serve_lines() {
  std::vector<Line> lines;
  for (const auto& entry : lines_) lines.push_back(entry.first);
  for (const Line& line : lines) {
    accounts_.refresh(*line.account);
    for (int turns = 0; turns < kTurnsAtOnce; ++turns) {
      if (!serve_next(line)) break;
    }
  }
  if (lines_.empty()) turn_timer_.reset();
}

void ReadQuota::time_out(std::int64_t until_ms) {
  const std::int64_t now_ms = context_.clock.steady_us() / 1000;
  std::vector<Waiter> overdue;
  for (auto& [line, waiters] : lines_) {
    for (auto at = waiters.begin(); at != waiters.end();) {
      const auto waiter = at++;
      throttled_[waiter->second.group].last_ms = now_ms;
      if (waiter->second.deadline_ms > until_ms) continue;
      overdue.push_back(std::move(waiter->second));
      waiters.erase(waiter);
    }
  }
  std::erase_if(lines_, [](const auto& line) { return line.second.empty(); });
  std::erase_if(throttled_,
                [&](const auto& group) { return now_ms - group.second.last_ms > kThrottledForMs; });
  for (Waiter& waiter : overdue) waiter.resume(false);
  if (throttled_.empty()) timeout_timer_.reset();
}

void ReadQuota::on_following() { time_out(INT64_MAX); }

void ReadQuota::on_session_ended(SessionId session) {
  for (auto& [line, waiters] : lines_) {
    std::erase_if(waiters, [&](const auto& waiter) { return waiter.second.session == session; });
  }
  std::erase_if(lines_, [](const auto& line) { return line.second.empty(); });
}

std::map<std::string, std::string, std::less<>> ReadQuota::throttled() const {
  std::map<std::string, std::string, std::less<>> groups;
  for (const auto& [group, throttling] : throttled_) groups.emplace(group, throttling.subject);
  return groups;
}

std::string_view ReadQuota::throttling_of(std::string_view group) const {
  const auto found = throttled_.find(group);
  return found == throttled_.end() ? std::string_view() : found->second.subject;
}

}  // namespace gantry::broker
