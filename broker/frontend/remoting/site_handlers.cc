// SPDX-License-Identifier: Apache-2.0
// Handles the link between two sites, and the commands that change their roles.
#include "broker/control/site/site.h"
#include "broker/frontend/remoting/requests.h"

namespace gantry::broker {
namespace {

constexpr std::size_t kFeedOutputBytesMax = 4U << 20;

bool has_site(RemotingContext& context, Exchange& exchange) {
  if (context.site_member.is_running()) return true;
  exchange.reply(protocol::ResponseCode::kSystemError, Cause::kSiteChangeRefused,
                 "this broker has no siteName, or is stopping");
  return false;
}

FeedSource::Respond respond_to(const Exchange& exchange) {
  return [late = exchange.late()](Result<protocol::Command> response) {
    late.reply(std::move(response));
  };
}

void on_exchange_status(RemotingContext& context, Exchange& exchange) {
  if (!has_site(context, exchange)) return;
  auto theirs = protocol::SiteStatus::from_json(exchange.request().body);
  if (!theirs) return exchange.reply(remoting::error_response(theirs.error()));
  exchange.reply_body(context.site_member.exchange(*std::move(theirs)).to_json());
}

void on_open_feed(RemotingContext& context, Exchange& exchange,
                  const protocol::OpenFeedHeader& header) {
  if (!has_site(context, exchange)) return;
  const auto is_congested = [late = exchange.late()] {
    const net::Connection* const connection = late.connection();
    return connection == nullptr || connection->output_pending() > kFeedOutputBytesMax;
  };
  context.site_member.feeds().open(exchange.connection().id(), header, exchange.request().body,
                                   is_congested, respond_to(exchange));
}

void on_read_copy(RemotingContext& context, Exchange& exchange,
                  const protocol::RepairRange& range) {
  if (has_site(context, exchange)) context.site_member.repair().serve(range, respond_to(exchange));
}

void on_read_feed(RemotingContext& context, Exchange& exchange) {
  if (exchange.request().ext.find("era")) return typed<on_read_copy>(context, exchange);
  context.site_member.feeds().read(exchange.connection().id(), respond_to(exchange));
}

void on_change_site(RemotingContext& context, Exchange& exchange,
                    const protocol::ChangeSiteHeader& header) {
  if (!has_site(context, exchange)) return;
  context.site_member.change(header,
                             [late = exchange.late()](const Result<protocol::SiteMember>& before) {
                               late.reply(before ? body_response(before->to_json())
                                                 : remoting::error_response(before.error()));
                             });
}

Result<protocol::Command> on_read_surplus(RemotingContext& context, Exchange& /*exchange*/,
                                          const protocol::ReadSurplusHeader& header) {
  auto bytes = GANTRY_TRY(context.site_member.surplus().read(header.file, header.offset));
  return body_response(std::move(bytes));
}

constexpr RequestTraits kSiteLink{.is_site_link = true};
constexpr auto kSiteRows = std::to_array<Row>({
    {protocol::RequestCode::kExchangeSiteStatus, on_exchange_status, kSiteLink},
    {protocol::RequestCode::kOpenFeed, typed<on_open_feed>, kSiteLink},
    {protocol::RequestCode::kReadFeed, on_read_feed, kSiteLink, true},
    {protocol::RequestCode::kChangeSite, typed<on_change_site>,
     anybody_serves(needs::only_super_users)},
    {protocol::RequestCode::kReadSurplus, typed<on_read_surplus>,
     anybody_serves(needs::only_super_users)},
});

}  // namespace

std::span<const Row> site_requests() { return kSiteRows; }

}  // namespace gantry::broker
