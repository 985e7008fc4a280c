// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/clients/send_protocols.h"

#include <fmt/format.h>

#include "protocol/batch.h"
#include "protocol/message_id.h"
#include "protocol/properties.h"
#include "tests/sim/features/clients/grpc.h"
#include "tests/sim/features/clients/remoting.h"

namespace gantry::featuresim {

namespace {

// A tracing agent gives each attempt another context.
std::map<std::string, std::string> user_properties(const Message& message) {
  std::map<std::string, std::string> properties{
      {"traceparent", fmt::format("00-{}", message.attempts)}};
  if (message.number != 0) properties["n"] = std::to_string(message.number);
  if (!message.light_queues.empty())
    properties["INNER_MULTI_DISPATCH"] = fmt::to_string(fmt::join(message.light_queues, ","));
  return properties;
}

std::string property_text(const Send& send, const Message& message, const std::string& group) {
  auto properties = user_properties(message);
  properties["UNIQ_KEY"] = message.unique_id();
  properties["TAGS"] = message.tag;
  if (message.topic->kind == Topic::Kind::kLite) properties["__LITE_TOPIC"] = message.key;
  if (message.topic->kind == Topic::Kind::kPriority)
    properties["_SYS_MSG_PRIORITY_"] = std::to_string(send.queue);
  if (send.delay_level > 0) properties["DELAY"] = std::to_string(send.delay_level);
  if (send.deliver_ms > 0) properties["TIMER_DELIVER_MS"] = std::to_string(send.deliver_ms);
  if (send.is_transaction) properties.insert({{"TRAN_MSG", "true"}, {"PGROUP", group}});
  if (send.is_hasty) properties["WAIT"] = "false";
  properties.insert(message.inherited.begin(), message.inherited.end());
  std::string text;
  for (const auto& [name, value] : properties) protocol::append_property(text, name, value);
  return text;
}

Command send_command(const Send& send, const std::string& group, int queue) {
  const Message& first = *send.messages.front();
  const bool is_batch = send.messages.size() > 1;
  std::string batch;
  for (const Message* one : send.messages)
    protocol::append_batch_item(batch, {0, one->body, property_text(send, *one, group)});
  return (is_batch ? request(RequestCode::kSendBatchMessage, batch)
                   : request(RequestCode::kSendMessageV2, first.body))
      .with("a", group)
      .with("b", first.topic->name)
      .with("c", "TBW102")
      .with("d", 4)
      .with("e", queue)
      .with("f", send.is_transaction || first.inherited.contains("TRAN_MSG") ? 4 : 0)
      .with("g", system_clock().wall_ms())
      .with("h", 0)
      .with("i", is_batch ? "" : property_text(send, first, group))
      .with("m", is_batch ? "true" : "false");
}

// As the Java client: a key's hash selects among all writable queues, and the other sends take
// turns. A retry avoids the set that has failed.
std::optional<protocol::MessageQueue> choose_queue(RemotingSession& session, const Send& send,
                                                   const std::string& failed_set) {
  const Message& first = *send.messages.front();
  const Topic& topic = *first.topic;
  if (!has(kSets)) return {{topic.name, kFirstSet, topic.client_id(send.queue)}};
  if (session.queues_of(topic.name, protocol::kPermWrite).empty()) session.refresh_route();
  auto queues = session.queues_of(topic.name, protocol::kPermWrite);
  if (queues.empty()) return std::nullopt;
  if (send.is_ordered) return queues[crc32(first.key) % queues.size()];
  if (first.attempts > 1 && queues.front().broker_name != queues.back().broker_name)
    std::erase_if(queues, [&](const auto& queue) { return queue.broker_name == failed_set; });
  return queues[static_cast<std::size_t>(first.id) % queues.size()];
}

Command end_command(const std::string& group, const std::string& id, std::optional<bool> commits) {
  return request(RequestCode::kEndTransaction)
      .with("producerGroup", group)
      .with("msgId", id)
      .with("transactionId", id)
      .with("commitOrRollback", !commits   ? 0
                                : *commits ? 8
                                           : 12);
}

wire::SendRequest send_call(const Send& send) {
  wire::SendRequest call;
  for (const Message* message : send.messages) {
    wire::Message& out = *call.add_messages();
    out.mutable_topic()->set_name(message->topic->name);
    out.set_body(message->body);
    for (const auto& [name, value] : user_properties(*message)) {
      wire::Property& property = *out.add_properties();
      property.set_name(name);
      property.set_value(value);
    }
    wire::SystemProperties& system = *out.mutable_system();
    system.set_message_id(message->unique_id());
    system.set_tag(std::string(1, message->tag));
    if (message->topic->kind == Topic::Kind::kLite) system.set_lite(message->key);
    if (message->topic->kind == Topic::Kind::kFifo) system.set_message_group(message->key);
    if (message->topic->kind == Topic::Kind::kPriority) system.set_priority(send.queue);
    if (send.deliver_ms > 0) broker::grpc::set(*system.mutable_due(), send.deliver_ms);
    if (send.is_transaction) system.set_type(wire::TRANSACTION);
  }
  return call;
}

}  // namespace

SendProtocol remoting_sends(const Workload& workload, const std::string& client_id,
                            const Topic& topic, const Checker& checker) {
  auto* const session = new RemotingSession(client_id, "app", {topic.name});
  session->keep_alive(workload, {{}, {client_id}, {}});
  session->on_check = [session, checker](const Command& check) {
    const auto commits = checker(records_in(check).at(0).body);
    session->send_oneway(field(check, "bname"),
                         end_command(session->id, field(check, "msgId"), commits)
                             .with("topic", field(check, "topic"))
                             .with("fromTransactionCheck", "true")
                             .with("tranStateTableOffset", field(check, "tranStateTableOffset"))
                             .with("commitLogOffset", field(check, "commitLogOffset")));
  };
  return [session, last_set = std::string()](const Send& send) mutable {
    const auto queue = choose_queue(*session, send, last_set);
    if (!queue) return SendResult{false, "nobody: the route has no writable queue"};
    const std::string set = last_set = queue->broker_name;
    if (send.is_one_way) {
      session->send_oneway(set, send_command(send, session->id, queue->queue_id));
      return SendResult{false, "one-way"};
    }
    const std::string address = session->sets[set].master;
    const Command response = session->call(set, send_command(send, session->id, queue->queue_id));
    const Message* const first = send.messages.front();
    SendResult result{response.code == 0,
                      fmt::format("{}, offset {}: {}", address, field(response, "queueOffset"),
                                  outcome_of(response))};
    result.set = set;
    result.end_transaction = [=](bool commits) {
      session->send_oneway(
          set, end_command(session->id, first->unique_id(), commits)
                   .with("tranStateTableOffset", field(response, "queueOffset"))
                   .with("commitLogOffset",
                         protocol::decode_message_id(field(response, "msgId")).value().position.v));
    };
    result.recall_handle = field(response, "recallHandle");
    result.recall = [=] {
      return session
                 ->call(set, request(RequestCode::kRecallMessage)
                                 .with("topic", first->topic->name)
                                 .with("recallHandle", field(response, "recallHandle")))
                 .code == 0;
    };
    return result;
  };
}

SendProtocol grpc_sends(const Workload& workload, const std::string& client_id, const Topic& topic,
                        const Checker& checker) {
  wire::Settings settings;
  settings.set_type(wire::PRODUCER);
  settings.mutable_publishing()->add_topics()->set_name(topic.name);
  auto* const session = new GrpcSession(workload, client_id, settings);
  const auto end = [session, &topic](const std::string& id, const std::string& transaction,
                                     bool commits) {
    wire::EndRequest call;
    call.mutable_topic()->set_name(topic.name);
    call.set_message_id(id);
    call.set_transaction_id(transaction);
    call.set_resolution(commits ? wire::COMMIT : wire::ROLLBACK);
    session->call("EndTransaction", call);
  };
  session->on_check = [end, checker](const wire::TransactionCheck& check) {
    if (const auto commits = checker(check.message().body()))
      end(check.message().system().message_id(), check.transaction_id(), *commits);
  };
  return [session, end, &topic](const Send& send) {
    const auto response = session->call<wire::SendResponse>("SendMessage", send_call(send));
    SendResult result{response.status().code() == wire::OK, "gRPC: " + response.status().message()};
    if (!result.is_acknowledged) return result;
    const wire::SendResult& first = response.results(0);
    result.outcome += fmt::format(", offset {}", first.offset());
    result.end_transaction = std::bind_front(end, first.message_id(), first.transaction_id());
    result.recall_handle = first.recall_handle();
    result.recall = [session, &topic, first] {
      wire::RecallRequest call;
      call.mutable_topic()->set_name(topic.name);
      call.set_handle(first.recall_handle());
      return session->call("RecallMessage", call).status().code() == wire::OK;
    };
    return result;
  };
}

}  // namespace gantry::featuresim
