// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/discarded_transactions.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "client/incidents.h"
#include "protocol/properties.h"
#include "protocol/request_fields.h"
#include "protocol/request_headers.h"
#include "state/system_topics.h"
#include "storage/discarded_place.h"

namespace gantry::cli {
namespace {

// Returns the first half offsets of those `messages` that are no longer discarded.
Result<std::vector<std::int64_t>> settled_among(const client::Broker& leader,
                                                const std::vector<client::Message>& messages) {
  std::string places;
  for (const client::Message& one : messages) {
    const state::HalfPlace first = first_half_of(one);
    places += fmt::format("{} {},", first.position.v, first.queue_offset.v);
  }
  if (places.empty()) return std::vector<std::int64_t>();
  const auto list = GANTRY_TRY(
      client::open_transactions(leader, {.topic = {}, .count_max = 1, .discarded = places}));
  return list.settled.value_or(std::vector<std::int64_t>());
}

}  // namespace

state::HalfPlace first_half_of(const client::Message& discarded) {
  return storage::place_of_discarded(discarded.property(storage::kFirstHalfProperty),
                                     LogPosition(discarded.position),
                                     QueueOffset(discarded.queue_offset));
}

Result<DiscardedTransactions> read_discarded(client::Broker leader, const std::string& broker_set,
                                             std::int64_t read_max) {
  constexpr std::int64_t kPerPull = 100;
  const protocol::MessageQueue queue{.topic = std::string(state::kTransCheckMaxTimeTopic),
                                     .broker_name = broker_set};
  const std::int64_t begin = GANTRY_TRY(leader.min_offset(queue));
  const std::int64_t end = GANTRY_TRY(leader.max_offset(queue));
  std::int64_t next = std::max(begin, end - read_max);
  DiscardedTransactions found{{}, next - begin};
  std::set<std::int64_t> left_out;  // a transaction can have been discarded more than once
  while (next < end) {
    auto pulled =
        GANTRY_TRY(leader.pull(queue, next, static_cast<int>(std::min(end - next, kPerPull))));
    // A pull leaves out the messages of topics that the user may not read.
    if (pulled.answer.next_offset <= next) break;
    next = pulled.answer.next_offset;
    left_out.insert_range(GANTRY_TRY(settled_among(leader, pulled.messages)));
    for (client::Message& one : pulled.messages) {
      if (!left_out.insert(first_half_of(one).queue_offset.v).second) continue;
      std::string().swap(one.body);
      found.messages.push_back(std::move(one));
    }
  }
  return found;
}

Result<void> roll_back_transaction(client::Broker broker, std::string_view producer_group,
                                   std::string_view id, std::int64_t position,
                                   std::int64_t offset) {
  GANTRY_TRY(broker.ask(protocol::make_request(
      protocol::RequestCode::kEndTransaction,
      protocol::EndTransactionHeader{.producer_group = producer_group,
                                     .half_offset = offset,
                                     .half_position = position,
                                     .how = protocol::sys_flag::kTransactionRollback,
                                     .message_id = id,
                                     .from_check = true})));
  return {};
}

Result<void> reopen_transaction(client::Broker broker, const client::Message& discarded) {
  GANTRY_TRY(
      broker.ask(protocol::make_request(protocol::RequestCode::kResumeCheckHalfMessage,
                                        protocol::ResumeTransactionHeader{
                                            discarded.property(protocol::property::kRealTopic),
                                            discarded.offset_message_id})
                     .with("once", "true")));
  return {};
}

}  // namespace gantry::cli
