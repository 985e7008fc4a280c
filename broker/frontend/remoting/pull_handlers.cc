// SPDX-License-Identifier: Apache-2.0
// Translates pull requests into calls of PullService, and its results into responses.
#include <array>
#include <utility>

#include "broker/common/stats.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/congestion.h"
#include "broker/frontend/remoting/consumer_name.h"
#include "broker/frontend/remoting/requester.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/frontend/remoting/static_queues.h"
#include "broker/messaging/pull/pull_service.h"
#include "protocol/request_headers.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

// Clients above this version understand the response code GO_AWAY, which asks them to reconnect.
constexpr std::int32_t kVersionBeforeGoAway = 475;

// Returns a function that appends the response's header. It can run on any thread.
auto header_encoder(std::int32_t opaque, const PullResponse& answer, std::size_t body_bytes) {
  const PullResult& found = *answer.result;
  return [=, code = answer.code, group_flag = answer.group_sys_flag,
          topic_flag = answer.topic_sys_flag, from = answer.next_from, max = found.max,
          min = found.min, next = found.next_begin, status = found.status](std::string& out) {
    protocol::ResponseWriter writer(out, protocol::to_int(code), opaque);
    writer.ext("groupSysFlag", std::int64_t{group_flag});
    writer.ext("maxOffset", max.v);
    writer.ext("minOffset", min.v);
    writer.ext("nextBeginOffset", next.v);
    writer.ext("suggestWhichBrokerId", from);
    writer.ext("topicSysFlag", std::int64_t{topic_flag});
    writer.remark(pull_status_name(status));
    writer.finish(body_bytes);
  };
}

// Returns false if the client gets no response.
bool write_pull(const LateReply& late, const PullResponse& answer) {
  constexpr std::size_t kHeaderBytesMax = 512;
  net::Connection* const connection = late.oneway() ? nullptr : late.connection();
  if (connection == nullptr) return false;
  const PullResult& result = *answer.result;
  const std::size_t bytes =
      answer.uncopied != nullptr ? answer.uncopied->size() : result.records.size();
  const auto header = header_encoder(late.opaque(), answer, bytes);
  if (answer.uncopied != nullptr) {
    connection->append_lazily(
        kHeaderBytesMax + bytes,
        [header, records = std::move(*answer.uncopied)](std::string& out) mutable {
          const std::size_t begin = out.size();
          header(out);
          if (!records.append_to(out)) out.resize(begin);
        });
  } else {
    std::string& out = connection->output();
    header(out);
    if (result.block) {
      connection->append_shared(result.block);
    } else {
      out.append(result.records);
    }
  }
  connection->touch();
  return true;
}

protocol::Command failure_response(const PullResponse& answer) {
  if (answer.code == ResponseCode::kGoAway) {
    return remoting::response(answer.code, Cause::kNoLeader,
                              "another member is now the leader at the leader's address");
  }
  if (answer.failure != nullptr) return response_of(bucket_failure(*answer.failure));
  if (answer.code == ResponseCode::kFlowControl) {
    return remoting::response(answer.code, Cause::kQuotaExceeded,
                              "too many pulls wait for a quota");
  }
  return remoting::response(answer.code, Cause::kBusy,
                            "backpressure: too many pulls wait for the disk or for clients to read "
                            "their responses, or the disk is failing");
}

class RemotingPullReceiver final : public PullReceiver {
 public:
  RemotingPullReceiver(RemotingContext& context, const Exchange& exchange)
      : context_(context), late_(exchange.late()) {}

  void begin(const Exchange& exchange, const PullRequest& request) {
    const std::int32_t code = exchange.request().code;
    late_ = exchange.late();
    began_us_ = context_.clock.steady_us();
    is_counted_ = false;
    if (std::exchange(code_, code) != code) checked_at_ = 0;
    if (context_.config.authentication_enabled) {
      watch_access(exchange, request);
    } else {
      revocation_ = nullptr;
    }
  }

  bool respond(const PullRequest& request, const PullResponse& answer) override {
    if (revocation_) {
      if (auto verdict = revocation_(); !verdict) return refuse(std::move(verdict).error());
    }
    if (!request.may_read || answer.result == nullptr) return send(answer);
    // The user must be allowed to read each message. For an admin tool, forbidden messages are
    // omitted. A consumer would commit past omitted messages, so its whole pull fails.
    auto verdict = check_records(answer.result->records, request.may_read);
    if (verdict) return send(answer);
    if (request.group != protocol::kToolsGroup) return refuse(std::move(verdict).error());
    send_readable(answer, request.may_read);
    return false;
  }

  bool is_congested() const override {
    const net::Connection* const connection = late_.connection();
    return connection != nullptr && connection->output_pending() > kOutputForPulls;
  }

 private:
  // The previous pull's check serves again if the user, the tables and the settings are the same.
  void watch_access(const Exchange& exchange, const PullRequest& request) {
    const protocol::ExtFields& fields = exchange.request().ext;
    const std::string_view user = fields.get(access::kUser);
    const bool is_direct = !fields.find(kForwardedUser) && !fields.find(kForwardedBornHost);
    const std::uint64_t version = is_direct ? resolution_version(context_) : 0;
    if (version != 0 && checked_at_ == version && same_text(user, user_)) return;
    checked_at_ = version;
    user_ = user;
    revocation_ = context_.access.revocation_check(exchange, request.topic, request.group);
  }

  bool refuse(Refusal refusal) const {
    late_.reply(response_of(std::move(refusal)));
    return false;
  }

  void send_readable(PullResponse answer, const MessageCheck& may_read) {
    const std::string readable = readable_records(answer.result->records, may_read);
    PullResult part = *answer.result;
    part.records = readable;
    part.block = {};
    if (readable.empty()) {
      answer.code = ResponseCode::kPullRetryImmediately;
      part.status = PullStatus::kNoMatchedMessage;
    }
    answer.result = &part;
    send(answer);
  }

  bool send(const PullResponse& answer) {
    if (!std::exchange(is_counted_, true)) {
      context_.stats.rpc.record(
          {code_, protocol::to_int(answer.code), answer.was_held, RpcLatency::Result::kSuccess},
          context_.clock.steady_us() - began_us_);
    }
    if (answer.result != nullptr) return write_pull(late_, answer);
    late_.reply(failure_response(answer));
    return false;
  }

  RemotingContext& context_;
  LateReply late_;
  std::int64_t began_us_ = 0;
  std::int32_t code_ = 0;
  bool is_counted_ = false;
  AccessControl::RevocationCheck revocation_;
  std::uint64_t checked_at_ = 0;
  std::string user_;
};

void fill_request(RemotingContext& context, const Exchange& exchange,
                  const protocol::PullHeader& header, PullPlace& place) {
  const protocol::CommandView& command = exchange.request();
  place.subscribe({.sys_flag = header.sys_flag,
                   .type = header.expression_type,
                   .expression = header.subscription,
                   .version = header.sub_version,
                   .lite = command.code == protocol::to_int(RequestCode::kLitePullMessage)});
  PullRequest& request = place.request;
  request.offset = QueueOffset(header.offset);
  request.max_messages = header.messages_max;
  request.commit_offset = QueueOffset(header.commit_offset);
  request.suspend_timeout_ms = header.suspend_timeout_ms;
  request.max_bytes = header.bytes_max;
  request.can_go_away = command.version > kVersionBeforeGoAway;
  if (const std::string_view user = context.access.quota_user(exchange);
      !same_text(user, request.user)) {
    request.user = user;
  }
  if (context.messaging.deliveries.is_active() || !request.consumer.empty())
    request.consumer = consumer_name(context, exchange, request.group);
  request.requester =
      context.messaging.stale_offsets.has_forks() ? requester_in(exchange) : Requester();
  request.may_read = with_topic_permissions(context, request.topic, request.group,
                                            context.access.message_check(exchange, request.topic));
  request.accepts_uncopied = !request.may_read;
}

void on_pull(RemotingContext& context, Exchange& exchange, const protocol::PullHeader& header) {
  const auto& [topic, named_id] = header.of.queue;
  const auto queue_id = own_queue_id(context, exchange, topic, named_id);
  if (!queue_id) return;
  HeldPull pull = context.messaging.pulls.begin_pull(
      {exchange.connection().id(), header.of.group, topic, *queue_id});
  fill_request(context, exchange, header, *pull);
  if (!pull->receiver) pull->receiver = std::make_unique<RemotingPullReceiver>(context, exchange);
  static_cast<RemotingPullReceiver&>(*pull->receiver).begin(exchange, pull->request);
  context.messaging.retry_mover.note_pull(pull->request);
  const auto accepted = context.messaging.pulls.pull(std::move(pull));
  if (accepted) return;
  const PullRefusal& refusal = accepted.error();
  protocol::Command response = response_of(refusal);
  if (refusal.forbidden != Forbidden::kNothing) {
    response.with("forbiddenType", static_cast<std::int64_t>(refusal.forbidden));
  }
  exchange.reply(std::move(response));
}

constexpr RequestTraits kPull{.at_fast_port = false, .frequent = true, .needs = needs::consumes};
constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kPullMessage, typed<on_pull>, kPull, true},
    {RequestCode::kLitePullMessage, typed<on_pull>, kPull, true},
});

}  // namespace

std::span<const Row> pull_requests() { return kRows; }

}  // namespace gantry::broker
