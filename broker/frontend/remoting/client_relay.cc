// SPDX-License-Identifier: Apache-2.0
// Relays administrative requests to a client, and returns the client's response unchanged.
#include <fmt/core.h>

#include <array>

#include "access/signature.h"
#include "broker/common/log_lookup.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/stored_record.h"
#include "protocol/group_order.h"
#include "protocol/message_id.h"
#include "protocol/reset_offset.h"
#include "remoting/size_limits.h"
#include "storage/record_step.h"

namespace gantry::broker {
namespace {

using protocol::Command;
using protocol::CommandView;
using protocol::RequestCode;
using protocol::ResponseCode;
// The first client version (V3_1_8) with GET_CONSUMER_RUNNING_INFO and CONSUME_MESSAGE_DIRECTLY.
constexpr std::int32_t kVersionRelay = 62;
// The first client version (V3_0_7) with GET_CONSUMER_STATUS_FROM_CLIENT.
constexpr std::int32_t kVersionStatus = 28;
constexpr std::chrono::seconds kStatusTimeout{5};

// Sends `forward` to the client identified by the header fields consumerGroup and clientId.
void relay(RemotingContext& context, const LateReply& late, Command forward) {
  const std::string group_name(forward.find("consumerGroup").value_or(""));
  const std::string client_id(forward.find("clientId").value_or(""));
  const ConsumerGroup* group = context.messaging.clients.consumers(group_name);
  const ClientChannel* channel = group != nullptr ? group->channel_of(client_id) : nullptr;
  if (channel == nullptr) {
    return late.reply(ResponseCode::kSystemError, Cause::kClientOffline,
                      fmt::format("The Consumer <{}> <{}> not online", group_name, client_id));
  }
  if (channel->version < kVersionRelay) {
    return late.reply(
        ResponseCode::kSystemError, Cause::kClientDoesNotAnswer,
        fmt::format("The Consumer <{}> Version <{}> too low to finish, please upgrade "
                    "it to V3_1_8_SNAPSHOT",
                    client_id, channel->version));
  }
  channel->session->ask_for_tool(
      std::move(forward),
      [late, who = fmt::format("<{}> <{}>", group_name, client_id)](Result<Command> answer) {
        if (answer) return late.reply(std::move(*answer));
        const bool timed_out = answer.error().code == ErrorCode::kTimeout;
        late.reply(timed_out ? ResponseCode::kConsumeMsgTimeout : ResponseCode::kSystemError,
                   Cause::kClientDoesNotAnswer,
                   fmt::format("consumer {} {}: {}", who, timed_out ? "timeout" : "failed",
                               answer.error().message));
      });
}

// Copies an administrator's request without its credentials, so the client cannot misuse them.
Command forwarded(const CommandView& request) {
  Command forward = Command::request(request.code);
  for (const protocol::ExtField& field : request.ext.all()) {
    if (field.key == access::kUser || field.key == access::kSignature) continue;
    forward.with(std::string(field.key), std::string(field.value));
  }
  return forward;
}

void on_running_info(RemotingContext& context, Exchange& exchange) {
  relay(context, exchange.late(), forwarded(exchange.request()));
}

void on_consume_directly(RemotingContext& context, Exchange& exchange,
                         const protocol::ConsumeDirectlyHeader& header) {
  Command forward = forwarded(exchange.request());
  if (header.broker_name.empty()) forward.with("brokerName", context.config.broker_name);
  const auto topic = resolve_queue(context, header.topic);
  const auto* group = context.storage.proposals().find_group(header.group);
  if (topic) forward.with("topicSysFlag", topic->config.topic_sys_flag);
  if (group != nullptr) forward.with("groupSysFlag", protocol::flags_for_clients(*group));
  const auto id = protocol::decode_message_id(header.message_id);
  if (!id)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest, id.error().message);
  look_up_messages(context, [&context, position = id->position, forward = std::move(forward),
                             may_read = context.access.message_check(exchange, {}),
                             late = exchange.late()](LogLookup& lookup) {
    if (lookup.failure()) return late.reply(response_of(bucket_failure(*lookup.failure())));
    const auto stored = lookup.record(position);
    if (!lookup.complete()) return;
    const auto record = stored ? protocol::decode_record(*stored) : std::unexpected(stored.error());
    if (!record)
      return late.reply(ResponseCode::kSystemError, Cause::kNoMessage, record.error().message);
    if (is_expired(context, *record))
      return late.reply(ResponseCode::kSystemError, Cause::kNoMessage, "the message has expired");
    if (may_read && (!may_read(*record) || !is_in_its_queue(context, *record, position))) {
      return late.reply(ResponseCode::kNoPermission, Cause::kNotAllowed,
                        "the message belongs to a topic that this user may not consume");
    }
    Command with_message = forward;
    storage::append_served(with_message.body, *record);
    relay(context, late, std::move(with_message));
  });
}

// Collects the consumer status from a group's clients until each has responded or timed out.
struct StatusRound {
  LateReply late;
  protocol::GetConsumerStatusBody body;
  std::size_t waiting = 0;
};

void on_consumer_status(RemotingContext& context, Exchange& exchange,
                        const protocol::ConsumerStatusHeader& header) {
  const std::string topic(header.topic);
  const std::string group_name(header.group);
  const std::string_view wanted = header.client_id;
  const ConsumerGroup* group = context.messaging.clients.consumers(group_name);
  if (group == nullptr) {
    return exchange.reply(
        ResponseCode::kSystemError, Cause::kClientOffline,
        fmt::format("No Any Consumer online in the consumer group: [{}]", group_name));
  }
  auto round = std::make_shared<StatusRound>(StatusRound{exchange.late(), {}, 0});
  std::vector<std::pair<net::Connection*, std::string>> clients;
  for (const auto& [id, channel] : group->channels) {
    if (channel.version < kVersionStatus) {
      return exchange.reply(
          ResponseCode::kSystemError, Cause::kClientDoesNotAnswer,
          fmt::format("the client does not support this feature. version={}", channel.version));
    }
    if (!wanted.empty() && wanted != channel.client_id) continue;
    if (net::Connection* client = context.connections.find(id))
      clients.emplace_back(client, channel.client_id);
  }
  round->waiting = clients.size();
  const auto finish = [](StatusRound& r) {
    Command response = Command::response(0);
    response.body = r.body.to_json();
    r.late.reply(std::move(response));
  };
  if (clients.empty()) return finish(*round);
  for (const auto& [client, client_id] : clients) {
    client->call(
        Command::request(static_cast<std::int32_t>(RequestCode::kGetConsumerStatusFromClient))
            .with("topic", topic)
            .with("group", group_name),
        kStatusTimeout, [round, finish, client_id](Result<Command> answer) {
          if (answer && answer->code == 0 && remoting::check_body_size(answer->body)) {
            if (const auto body = protocol::GetConsumerStatusBody::from_json(answer->body)) {
              round->body.consumer_table[client_id] = body->message_queue_table;
            }
          }
          if (--round->waiting == 0) finish(*round);
        });
  }
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kGetConsumerRunningInfo, on_running_info,
     anybody_serves(needs::group<"consumerGroup", access::kGet>)},
    {RequestCode::kConsumeMessageDirectly, typed<on_consume_directly>,
     anybody_serves(needs::consumes)},
    {RequestCode::kInvokeBrokerToGetConsumerStatus, typed<on_consumer_status>,
     anybody_serves(
         needs::all_of<needs::topic<"topic", access::kGet>, needs::group<"group", access::kGet>>)},
});

}  // namespace

std::span<const Row> relayed_requests() { return kRows; }

}  // namespace gantry::broker
