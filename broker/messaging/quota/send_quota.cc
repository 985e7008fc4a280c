// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/quota/send_quota.h"

#include <algorithm>
#include <bit>

#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

constexpr std::int64_t kSendDebtMaxUs = 500'000;
// The longest that a quota delays the response to a send. It is below the clients' 3 s timeout.
constexpr std::int64_t kSendDelayMaxUs = 2'000'000;
constexpr std::array kSendLimits = {protocol::QuotaLimit::kSendRate,
                                    protocol::QuotaLimit::kSendBytes};

std::uint64_t sender_key(const QuotaAccount* payer, const protocol::RecordHost& sender) {
  const auto ip = std::bit_cast<std::array<std::uint64_t, 2>>(sender.ip);
  return hashed_key(payer->number(), ip[0], ip[1], sender.port);
}

}  // namespace

SendQuota::Payers SendQuota::payers(std::string_view user, std::string_view topic) {
  // Sends to retry topics are exempt, because they are not new traffic. Consumers use them as a
  // fallback for CONSUMER_SEND_MSG_BACK.
  if (protocol::is_retry_topic(topic)) return {};
  return {accounts_.find(protocol::QuotaKind::kUser, user),
          accounts_.find(protocol::QuotaKind::kTopic, topic)};
}

Verdict SendQuota::check(const Payers& payers, const protocol::RecordHost& sender) const {
  const Exceeded found = exceeded(payers, sender);
  if (!found) return {};
  return std::unexpected(
      found->first->refusal(protocol::ResponseCode::kFlowControl, found->second));
}

SendQuota::Exceeded SendQuota::exceeded(const Payers& payers,
                                        const protocol::RecordHost& sender) const {
  const std::int64_t now_us = context_.clock.steady_us();
  for (const auto& payer : payers) {
    for (const protocol::QuotaLimit limit : kSendLimits) {
      const std::int64_t debt_us = payer ? payer->debt_us(limit, now_us) : 0;
      if (debt_us < kSendDebtMaxUs) continue;
      // The quota is overdrawn. Refuse a sender that did not wait for its previous response. Accept
      // other senders until the debt reaches kSendDelayMaxUs, so that one flooding sender cannot
      // lock them out.
      if (debt_us >= kSendDelayMaxUs ||
          repaid_us_.value_or(sender_key(payer.get(), sender), 0) > now_us) {
        return std::pair(payer.get(), limit);
      }
    }
  }
  return {};
}

std::int64_t SendQuota::charge(const Payers& payers, const protocol::RecordHost& sender,
                               std::int64_t messages, std::int64_t bytes) {
  const std::int64_t now_us = context_.clock.steady_us();
  std::int64_t delay_us = 0;
  for (const auto& payer : payers) {
    if (!payer) continue;
    payer->take(kSendLimits[0], messages, now_us);
    payer->take(kSendLimits[1], bytes, now_us);
    const std::int64_t rate_debt_us = payer->debt_us(kSendLimits[0], now_us);
    const std::int64_t debt_us = std::max(rate_debt_us, payer->debt_us(kSendLimits[1], now_us));
    if (debt_us == 0) continue;
    ++payer->usage().delayed;
    payer->note_reached(kSendLimits[debt_us == rate_debt_us ? 0 : 1], now_us);
    repaid_us_.use(sender_key(payer.get(), sender)) = now_us + debt_us;
    delay_us = std::max(delay_us, debt_us);
  }
  return delay_us == 0 ? 0 : now_us + std::min(delay_us, kSendDelayMaxUs);
}

void SendQuota::respond_at(std::int64_t due_us, runtime::Loop::Task respond) {
  if (has_stopped_) return respond();
  const auto added = responses_.emplace(due_us, std::move(respond));
  if (added == responses_.begin()) respond_until(context_.clock.steady_us());
}

void SendQuota::respond_until(std::int64_t until_us) {
  while (!responses_.empty() && responses_.begin()->first <= until_us) {
    responses_.extract(responses_.begin()).mapped()();
  }
  if (responses_.empty()) return timer_.reset();
  const std::chrono::microseconds wait(responses_.begin()->first - until_us);
  timer_ = context_.loop.after(std::chrono::ceil<std::chrono::milliseconds>(wait),
                               [this] { respond_until(context_.clock.steady_us()); });
}

void SendQuota::on_stopping() {
  has_stopped_ = true;
  respond_until(INT64_MAX);
}

}  // namespace gantry::broker
