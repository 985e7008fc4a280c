// SPDX-License-Identifier: Apache-2.0
// Handles ReceiveMessage: pops records from PopService and converts them to gRPC messages.
#include <fmt/core.h>

#include <algorithm>

#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/grpc/handles.h"
#include "broker/frontend/grpc/messages.h"
#include "broker/frontend/grpc/service.h"
#include "broker/frontend/grpc/settings.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/lite/lite_info.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/pop/retry_policy.h"
#include "broker/messaging/queue/lite_rules.h"
#include "protocol/properties.h"

namespace gantry::broker::grpc {
namespace {

using protocol::ResponseCode;

constexpr std::int64_t kInvisibleMinMs = 1000;
constexpr std::int64_t kAnswerMs = 500;  // the time allowed for a response to reach the client
constexpr std::int64_t kUsualTimeoutMs = 3000;  // the clients' default request timeout
constexpr std::size_t kExpressionBytesMax = 32U << 10;
// Once a response exceeds this size, the remaining popped messages are left out and made visible
// again. The limit is needed because decompression can make messages much larger than stored.
constexpr std::size_t kAnswerBytes = 1U << 20;

// The parts of a request that are needed to build its response.
struct Asked {
  std::string topic, name_space;
  std::string expression;  // the tag filter
  std::int64_t invisible_ms = 0;
  std::int32_t retries_max = 0;
  bool receipts_expire = false;
  // The tags in `expression`. Empty until the pop has returned messages.
  std::set<std::string, std::less<>> tags{};
};

Problem nothing_there() { return {wire::MESSAGE_NOT_FOUND, "no new message"}; }

// Some popped messages are acked or dead-lettered instead of delivered. This class waits for those
// operations to finish. Popping again earlier would return the same messages.
class LeftOut {
 public:
  WhenDone add() {
    ++state_->open;
    return [state = state_](Verdict verdict) {
      if (!verdict) state->verdict = std::move(verdict);
      if (--state->open == 0 && state->then) state->then(state->verdict);
    };
  }
  void when_finished(WhenDone then) {
    if (state_->open == 0) return then(state_->verdict);
    state_->then = std::move(then);
  }

 private:
  struct State {
    int open = 0;
    Verdict verdict;
    WhenDone then;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Returns true if the message should be delivered. Otherwise acks or dead-letters the message.
bool is_for_consumer(PopService& pops, const Asked& asked, const state::QueueKey& of,
                     const Receipt& receipt, const protocol::RecordView& record,
                     LeftOut& left_out) {
  // Compare the tag itself. PopService compares only hashes, which can collide, and gRPC clients do
  // not filter what they receive.
  if (!asked.tags.empty() &&
      !asked.tags.contains(
          protocol::find_property(record.properties, protocol::property::kTags).value_or(""))) {
    pops.ack({{of, {receipt.delivery}}}, left_out.add(), PopService::By::kBroker);
    return false;
  }
  if (!must_dead_letter(of.topic, record.reconsume_times, asked.retries_max)) return true;
  pops.dead_letter(of, receipt.delivery, receipt.position, left_out.add());
  return false;
}

// The messages of one response, and the result of encoding them.
struct Received {
  Asked asked;
  std::string group, records;
  std::int64_t delivered_ms = 0;
  std::vector<std::pair<Receipt, protocol::RecordView>>
      messages{};  // the views point into `records`
  std::string frames{};
  StringMap<std::string> receipts{};
  std::vector<std::string> surplus{};  // the receipts of messages that do not fit into the response
};

void select_messages(HandlerContext& context, PopBatch& batch, Received& delivery,
                     LeftOut& left_out) {
  std::string_view records = delivery.records;
  for (PoppedQueue& queue : batch.queues) {
    const auto lite = protocol::split_lite_queue(queue.of.topic);
    for (PoppedMessage& popped : queue.messages) {
      const protocol::RecordView record =
          protocol::decode_record(records).value();  // PopService has validated it
      records.remove_prefix(popped.bytes);
      Receipt receipt{context.config.broker_name,
                      queue.topic,
                      std::string(lite ? lite->lite : ""),
                      queue.of.queue_id,
                      {popped.offset, batch.popped_ms},
                      record.position,
                      delivery.asked.receipts_expire ? queue.take.visible_ms : 0};
      popped.is_withheld = !is_for_consumer(context.messaging.pops, delivery.asked, queue.of,
                                            receipt, record, left_out);
      if (!popped.is_withheld) delivery.messages.emplace_back(std::move(receipt), record);
    }
  }
}

// Fills `frames`, `receipts` and `surplus`. Any thread.
void encode(Received& delivery) {
  constexpr std::size_t kUsualFieldBytes = 512;
  delivery.frames.reserve(delivery.records.size() + kUsualFieldBytes);
  RequestArena memory;
  google::protobuf::Arena& arena = memory.get();
  auto& envelope = *google::protobuf::Arena::CreateMessage<wire::ReceiveResponse>(&arena);
  set_ok(*envelope.mutable_status());
  append_frame(delivery.frames, envelope);
  bool is_full = false;
  for (const auto& [receipt, record] : delivery.messages) {
    if (is_full) {
      delivery.surplus.push_back(receipt.text());
      continue;
    }
    auto& response = *google::protobuf::Arena::CreateMessage<wire::ReceiveResponse>(&arena);
    wire::Message& message = *response.mutable_message();
    fill(message, record, delivery.asked.topic);
    message.mutable_topic()->set_name_space(delivery.asked.name_space);
    wire::SystemProperties& system = *message.mutable_system();
    system.set_queue_id(receipt.queue_id);
    system.set_queue_offset(receipt.delivery.offset.v);
    system.set_receipt(receipt.text());
    set(*system.mutable_invisible(), delivery.asked.invisible_ms);
    append_frame(delivery.frames, response);
    note_receipt(delivery.receipts, system);
    // An encoding other than IDENTITY means that decompression failed. Such failures can be slow
    // and block the event loop, so end the response after the first.
    is_full = delivery.frames.size() > kAnswerBytes || system.encoding() != wire::IDENTITY;
  }
  set(*envelope.mutable_delivered(), delivery.delivered_ms);
  append_frame(delivery.frames, envelope);
}

void deliver(Service& service, const CallPtr& call, const std::shared_ptr<Received>& delivery) {
  // Encoding less than this is cheaper than waking another thread.
  constexpr std::size_t kPooledBytesMin = 2048;
  // No memory budget counts a response before it is encoded, so keep such responses few.
  constexpr std::size_t kJobsMax = 4;
  const auto respond = [&service, call, delivery] {
    --service.encoding_jobs;
    if (!delivery->surplus.empty())
      service.leases.give_back(call->caller, delivery->group, delivery->asked.topic,
                               delivery->surplus);
    call->received = std::move(delivery->receipts);
    call->answer(wire::OK, std::move(delivery->frames));
  };
  runtime::WorkPool* const pool = service.context.pool;
  if (++service.encoding_jobs <= kJobsMax && pool != nullptr &&
      delivery->records.size() >= kPooledBytesMin) {
    return pool->run([delivery] { encode(*delivery); }, service.guard(respond));
  }
  encode(*delivery);
  respond();
}

void answer(Service& service, const CallPtr& call, Asked asked, const PopResponse& popped) {
  if (popped.code == ResponseCode::kPollingTimeout && popped.remark == "NO_MESSAGE_IN_QUEUE") {
    return service.fail(call, {popped.code, Cause::kUnavailable, nothing_there().why});
  }
  if (popped.code != ResponseCode::kSuccess)
    return service.fail(call, {popped.code, Cause::kUnavailable, popped.remark});
  if (!matches_everything(asked.expression)) {
    if (auto data = protocol::build_subscription(asked.topic, asked.expression, {}))
      asked.tags = std::move(data->tags_set);
  }
  const auto delivery = std::make_shared<Received>(
      Received{std::move(asked), popped.batch->queues.front().of.group,
               std::move(popped.batch->records), service.context.clock.wall_ms()});
  LeftOut left_out;
  select_messages(service.context, *popped.batch, *delivery, left_out);
  if (delivery->messages.empty()) {
    return left_out.when_finished(service.guard([&service, call](const Verdict& verdict) {
      if (!verdict && service.context.storage.accepting())
        return service.fail(call, verdict.error());
      service.relay.again(call, nothing_there());
    }));
  }
  deliver(service, call, delivery);
}

// Older clients name no polling time. Their deadline is that time plus their request timeout. As in
// Apache's proxy, half of the timeout is left for the response to arrive.
std::int64_t implied_poll_ms(const Call& call, std::int64_t request_timeout_ms) {
  const std::int64_t allowed_ms = (call.deadline_us - call.began_us) / 1000;
  return allowed_ms -
         std::clamp<std::int64_t>(request_timeout_ms, 0, std::max<std::int64_t>(allowed_ms, 0)) / 2;
}

// Writes the polling time into the request, because the leader may not know the client's settings.
void fill_in_poll(const Service& service, Call& call, wire::ReceiveRequest& request) {
  if (request.has_poll()) return;
  const auto session = service.clients.find(call.caller.key());
  if (session == nullptr || !session->settings.has_request_timeout()) return;
  set(*request.mutable_poll(), implied_poll_ms(call, to_ms(session->settings.request_timeout())));
  call.request = request.SerializeAsString();
}

// The remaining long-polling time. The call may already have waited at another broker.
std::int64_t poll_ms_of(const Call& call, const wire::ReceiveRequest& request,
                        std::int64_t now_us) {
  const std::int64_t wanted_ms =
      std::min(request.has_poll() ? to_ms(request.poll()) : implied_poll_ms(call, kUsualTimeoutMs),
               kPollMaxMs);
  const std::int64_t until_ms =
      std::min(call.began_us / 1000 + wanted_ms, call.deadline_us / 1000 - kAnswerMs);
  return std::max<std::int64_t>(until_ms - now_us / 1000, 0);
}

std::expected<void, Refusal> pop(Service& service, const CallPtr& call,
                                 const wire::ReceiveRequest& request, std::int64_t invisible_ms) {
  HandlerContext& context = service.context;
  const std::string& topic = request.queue().topic().name();
  const auto* const group =
      context.messaging.groups.preview(request.group().name(), service.quota_user(call->caller));
  if (group == nullptr) {
    return std::unexpected(context.messaging.groups.not_found(
        request.group().name(), service.quota_user(call->caller),
        fmt::format("there is no group {0}; `gantry group create {0}` creates it",
                    request.group().name())));
  }
  const bool of_lites = !lite_topic_of(*group).empty();
  const bool in_order = of_lites || group->consume_message_orderly;
  // Only orderly push consumers pop from the queue that they name. The others pop from any queue,
  // so that they do not wait on an empty one while messages are available.
  const bool has_its_queue = in_order && !of_lites && request.auto_renew();
  PopRequest wanted{
      .group = request.group().name(),
      .topic = topic,
      .queue_id = has_its_queue ? request.queue().id() : -1,
      .messages_max =
          static_cast<std::uint32_t>(std::clamp(request.batch_size(), 1, kBatchSizeMax)),
      .invisible_ms = invisible_ms,
      .poll_ms = poll_ms_of(*call, request, context.clock.steady_us()),
      .begins_at_end = !of_lites,
      .in_order = in_order,
      .attempt = in_order ? as_utf8(request.attempt_id().substr(0, kAttemptBytesMax)) : "",
      .session = call->via,
      .is_cancelled = [call] { return call->is_cancelled(); },
      .client = hashed_key(call->caller.client_id)};
  if (of_lites) {
    GANTRY_TRY(find_lite_group(context, wanted.group, topic));
    context.messaging.lite_subscribing.note_alive({wanted.group, call->caller.client_id});
    wanted.lite_consumer = has_all_lites(*group) ? kEveryLite : call->caller.client_id;
  }
  const wire::Filter& filter = of_lites ? wire::Filter::default_instance() : request.filter();
  Asked asked{
      topic, request.queue().topic().name_space(), {}, invisible_ms, retries_max_of(*group)};
  asked.receipts_expire = !request.auto_renew();
  if (filter.type() != wire::SQL) asked.expression = filter.expression();
  auto take =
      service.guard([&service, call, asked = std::move(asked)](const PopResponse& popped) mutable {
        answer(service, call, std::move(asked), popped);
      });
  MessageCheck may_read;
  AccessControl::Client client{
      std::string(access::CallSignature::parse(call->caller.authorization).user),
      call->caller.address.host};
  if (service.access.checks_messages_of(topic))
    may_read = service.access.message_check(client, topic, access::kSub);
  may_read = with_topic_permissions(context, topic, wanted.group, std::move(may_read));
  wanted.may_read = may_read;
  auto has_access = service.access.revocation_check(std::move(client), topic, wanted.group);
  wanted.user = service.quota_user(call->caller);
  if (context.messaging.deliveries.is_active())
    wanted.consumer = call->caller.address.text() + ' ' + call->caller.client_id;
  return context.messaging.pops.pop(
      std::move(wanted), type_of(filter), filter.expression(),
      [call, take = std::move(take), has_access = std::move(has_access),
       may_read = std::move(may_read)](const PopResponse& popped) mutable {
        if (call->is_cancelled()) return false;
        Verdict verdict = has_access ? has_access() : Verdict();
        if (verdict && may_read && popped.batch != nullptr)
          verdict = check_records(popped.batch->records, may_read);
        if (!verdict) {
          call->refuse(problem_of(verdict.error()));
          return false;
        }
        take(popped);
        // True means "delivered". If the response gets lost, the messages become visible again
        // later.
        return true;
      });
}

// Returns the broker set that this consumer pops from next, round-robin among the readable sets.
std::string next_set(Service& service, const Call& call, const wire::ReceiveRequest& request,
                     const Route& route) {
  std::size_t& next = service.next_sets.use(
      hashed_key(call.caller.client_id, request.group().name(), request.queue().topic().name()),
      service.random());
  for (std::size_t i = 0; i < route.sets.size(); ++i) {
    const Route::Set& set = route.sets[next++ % route.sets.size()];
    if (set.readable > 0) return set.name;
  }
  return service.any_set(route);
}

}  // namespace

void on_receive(Service& service, const CallPtr& call, wire::ReceiveRequest& request) {
  const std::int64_t invisible_ms = request.auto_renew()
                                        ? service.context.config.default_invisible_time_ms
                                        : to_ms(request.invisible());
  if (const auto ok = check_invisible(invisible_ms, kInvisibleMinMs); !ok)
    return call->refuse(ok.error());
  if (request.filter().expression().size() > kExpressionBytesMax) {
    return call->refuse({wire::ILLEGAL_FILTER_EXPRESSION,
                         fmt::format("the filter has more than {} bytes", kExpressionBytesMax)});
  }
  const std::string& topic = request.queue().topic().name();
  std::string set = call->chosen_set;
  if (set.empty()) {
    const Route* const route = service.relay.route_for(call, topic);
    if (route == nullptr) return;
    // Some lite topic consumers name a broker set that is not in the route. Pick another set then.
    const Route::Set* const named = route->find(request.queue().broker().name());
    set = named != nullptr ? named->name : next_set(service, *call, request, *route);
  }
  fill_in_poll(service, *call, request);
  service.clients.note_consumes(*call, request);
  service.leases.watch(*call, request);
  if (!service.relay.stays_here(call, topic, set)) return;
  if (const auto accepted = pop(service, call, request, invisible_ms); !accepted)
    call->refuse(problem_of(accepted.error()));
}

}  // namespace gantry::broker::grpc
