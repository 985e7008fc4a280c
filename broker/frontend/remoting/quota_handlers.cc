// SPDX-License-Identifier: Apache-2.0
// Handles the requests that set and list quotas.
#include <fmt/format.h>

#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/quota/quotas.h"
#include "protocol/queue_names.h"

namespace gantry::broker {
namespace {

using protocol::QuotaKind;
constexpr std::size_t kQuotasMax = 1000;  // limited because each quota adds its own metrics

Result<protocol::Quota> checked_quota(const RemotingContext& context, std::string_view body) {
  const auto spec = GANTRY_TRY(protocol::QuotaSpec::from_json(body));
  auto quota = protocol::Quota::of(spec);
  if (!quota || !quota->has_limits()) return quota;
  if (quota->kind == QuotaKind::kUser && !context.config.authentication_enabled) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a quota for users needs authenticationEnabled=true");
  }
  if (quota->kind == QuotaKind::kTopic && protocol::is_lite_queue(quota->name)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a lite topic has no quota of its own: limit its parent topic");
  }
  if (quota->kind == QuotaKind::kTopic && protocol::is_retry_topic(quota->name) &&
      (quota->limit(protocol::QuotaLimit::kSendRate) > 0 ||
       quota->limit(protocol::QuotaLimit::kSendBytes) > 0)) {
    return make_error(ErrorCode::kInvalidArgument, "sends to a retry topic cannot be limited");
  }
  const state::QuotaTable& table = context.storage.state().quotas();
  if (table.size() < kQuotasMax || table.all(quota->kind).contains(quota->name)) return quota;
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("there are {} quotas, which is the limit: use prefixes or the default '*'",
                  kQuotasMax));
}

void on_set_quota(RemotingContext& context, Exchange& exchange) {
  const auto quota = checked_quota(context, exchange.request().body);
  if (!quota)
    return exchange.reply(protocol::ResponseCode::kInvalidParameter, Cause::kBadSettings,
                          quota.error().message);
  context.storage.proposals().put_quota(*quota, when_applied(reply_later(exchange)));
}

void on_get_quotas(RemotingContext& context, Exchange& exchange,
                   const protocol::GetQuotasHeader& header) {
  protocol::QuotaList list{{}, context.messaging.quotas.reads.throttled()};
  if (header.group.empty()) {
    for (const QuotaKind kind : {QuotaKind::kUser, QuotaKind::kTopic, QuotaKind::kGroup}) {
      for (const auto& [name, quota] : context.storage.state().quotas().all(kind))
        list.quotas.push_back(quota.to_spec());
    }
    if (auto reached = context.messaging.quotas.accounts.reached(); !reached.empty())
      list.reached = std::move(reached);
  } else {
    std::erase_if(list.throttled, [&](const auto& entry) { return entry.first != header.group; });
  }
  exchange.reply(body_response(list.to_json()));
}

void reads_quotas(const protocol::CommandView& request, Needs& out) {
  const std::string_view group = request.ext.get("consumerGroup");
  group.empty() ? out.cluster(access::kGet) : out.group(group, access::kGet);
}

constexpr auto kRows = std::to_array<Row>({
    {protocol::RequestCode::kSetQuota, on_set_quota, administration(needs::only_super_users)},
    {protocol::RequestCode::kGetQuotas, typed<on_get_quotas>, anybody_serves(reads_quotas)},
});

}  // namespace

std::span<const Row> quota_requests() { return kRows; }

}  // namespace gantry::broker
