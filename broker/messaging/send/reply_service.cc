// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/send/reply_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "logging/log.h"
#include "protocol/properties.h"

namespace gantry::broker {
namespace {

namespace property = protocol::property;
using protocol::ResponseCode;
constexpr Logger kLog("send");

Verdict undelivered(std::string why) {
  return refuse(ResponseCode::kSystemError, Cause::kReplyNotDelivered, std::move(why));
}

}  // namespace

// Returns nullopt if the reply was not stored. It is delivered in either case.
std::optional<Sent> ReplyService::store(const SendRequest& reply) {
  if (!context_.config.store_reply_message_enable) return std::nullopt;
  const auto stored = sender_.send(reply);
  if (stored) return *stored;
  static RateLimit limit(10000);
  kLog.warn(limit, "storing a reply message failed: {}", stored.error().remark);
  return std::nullopt;
}

void ReplyService::deliver(const SendRequest& reply, ReplySent sent,
                           std::move_only_function<void(ReplySent)> done) {
  const auto client_id = protocol::find_property(reply.properties, property::kReplyToClient);
  if (!client_id) {
    sent.delivered = undelivered("reply message properties[REPLY_TO_CLIENT] is null");
    return done(std::move(sent));
  }
  const std::shared_ptr<ClientSession> client = clients_.producer_of(*client_id);
  if (client == nullptr) {
    sent.delivered =
        undelivered(fmt::format("push reply message fail, channel of <{}> not found.", *client_id));
    return done(std::move(sent));
  }
  std::string properties(reply.properties);
  if (!properties.empty() && !properties.ends_with('\x02')) properties += '\x02';
  protocol::append_property(properties, property::kPushReplyTime,
                            std::to_string(context_.clock.wall_ms()));
  client->hand_reply(reply, properties,
                     [sent = std::move(sent), client_id = std::string(*client_id),
                      done = std::move(done)](const Result<void>& taken) mutable {
                       if (!taken) {
                         sent.delivered =
                             undelivered(fmt::format("push reply message to {} fail: {}", client_id,
                                                     taken.error().message));
                       }
                       done(std::move(sent));
                     });
}

void ReplyService::send(const SendRequest& reply, std::move_only_function<void(ReplySent)> done) {
  ReplySent sent;
  sent.queue_id = std::max(reply.queue_id, 0);
  SendQuota& quota = quotas_.sends;
  const SendQuota::Payers payers =
      quotas_.any() ? quota.payers(reply.user, reply.topic) : SendQuota::Payers();
  sent.delivered = quota.check(payers, reply.born_host);
  if (!sent.delivered) return done(std::move(sent));
  const std::optional<Sent> stored = store(reply);
  if (stored) {
    sent.message_id = stored->message_ids;
    sent.queue_id = stored->queue_id;
    sent.queue_offset = stored->queue_offset;
  }
  // If the reply was stored, MessageSender has already charged it to the send quota.
  const std::int64_t due_us =
      stored ? stored->due_us
             : quota.charge(payers, reply.born_host, 1,
                            std::ssize(reply.body) + std::ssize(reply.properties));
  if (due_us == 0) return deliver(reply, std::move(sent), std::move(done));
  deliver(
      reply, std::move(sent), [&quota, due_us, done = std::move(done)](ReplySent result) mutable {
        quota.respond_at(due_us, [done = std::move(done), result = std::move(result)]() mutable {
          done(std::move(result));
        });
      });
}

}  // namespace gantry::broker
