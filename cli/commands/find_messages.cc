// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/find_messages.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/topic_queues.h"

namespace gantry::cli {
namespace {

using client::Broker;
using client::Message;

constexpr int kPageMax = 64;  // the most that a broker returns per response

std::expected<std::vector<Message>, Failure> query_broker(Context& context,
                                                          const std::string& address,
                                                          Broker::Query query) {
  const auto wanted = static_cast<std::size_t>(query.count_max);
  std::vector<Message> all;
  while (all.size() < wanted) {
    query.count_max = static_cast<int>(std::min<std::size_t>(kPageMax, wanted - all.size()));
    const Message* const last = all.empty() ? nullptr : &all.back();
    auto page = GANTRY_TRY(context.broker(address).query_messages(query, last));
    if (page.empty()) break;
    if (std::ranges::find(all, page.front().position, &Message::position) != all.end()) {
      if (std::cmp_equal(page.size(), query.count_max)) {
        context.warn(
            fmt::format("broker {} returns only its newest {} messages: it does not support paging",
                        address, all.size()));
      }
      break;
    }
    std::ranges::move(page, std::back_inserter(all));
  }
  return all;
}

}  // namespace

std::expected<std::vector<Message>, Failure> query_brokers(Context& context,
                                                           const Broker::Query& query) {
  const auto route = GANTRY_TRY(context.route(query.topic));
  std::vector<Message> all;
  for (const protocol::BrokerData& data : route.broker_datas) {
    const auto address = client::any_address(data);
    if (!address) continue;
    auto found = GANTRY_TRY(query_broker(context, *address, query));
    std::ranges::move(found, std::back_inserter(all));
  }
  std::ranges::stable_sort(all, {}, &Message::store_timestamp_ms);
  return all;
}

}  // namespace gantry::cli
