// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <utility>

#include "broker/common/log_lookup.h"
#include "broker/messaging/queue/stored_record.h"
#include "broker/messaging/transaction/transactions.h"
#include "protocol/properties.h"
#include "state/system_topics.h"
#include "storage/discarded_place.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

Verdict store_half(const state::StateMachine& state, MessageAppender& appender,
                   TransactionEnder& ender, const protocol::RecordView& record, WhenDone& done) {
  if (record.topic != state::kTransCheckMaxTimeTopic) {
    return refuse(ResponseCode::kSystemError, Cause::kNoTransaction,
                  fmt::format("the message at {} is in topic {}, not in {}", record.position.v,
                              record.topic, state::kTransCheckMaxTimeTopic));
  }
  std::optional<state::HalfPlace> first;
  if (state.feature_level() >= state::kSafeDefaultsLevel) {
    const state::HalfPlace place = storage::place_of_discarded(
        protocol::find_property(record.properties, storage::kFirstHalfProperty).value_or(""),
        record.position, record.queue_offset);
    // It stays unknown if the properties have no room for it.
    first = storage::first_half_in(storage::with_first_half(record.properties, place));
  }
  if (first && !state.may_reopen(*first)) {
    return refuse(ResponseCode::kSystemError, Cause::kNoTransaction,
                  "the transaction was reopened or has ended since it was discarded");
  }
  const auto appended = ender.reopen(record, first);
  if (!appended) return std::unexpected(put_failure(appended.error()));
  appender.when_committed(appended->end,
                          [done = std::move(done)](MessageAppender::Outcome outcome) mutable {
                            if (outcome == MessageAppender::Outcome::kCommitted) return done({});
                            done(refuse(ResponseCode::kSystemError, Cause::kMaybeStored,
                                        "Put message back to RMQ_SYS_TRANS_HALF_TOPIC failed."));
                          });
  return {};
}

}  // namespace

void Transactions::resume(LogPosition given_up, TopicCheck check, WhenDone done) {
  look_up_messages(context_, lifetime_.guard([this, given_up, check = std::move(check),
                                              done = std::move(done)](LogLookup& lookup) mutable {
    if (lookup.failure()) return done(std::unexpected(bucket_failure(*lookup.failure())));
    const auto stored = lookup.record(given_up);
    if (!lookup.complete()) return;
    const auto record = stored ? protocol::decode_record(*stored) : std::unexpected(stored.error());
    if (!record || !is_in_its_queue(context_, *record, given_up)) {
      return done(refuse(ResponseCode::kSystemError, Cause::kNoMessage,
                         fmt::format("there is no message at {}", given_up.v)));
    }
    const auto topic = protocol::find_property(record->properties, protocol::property::kRealTopic);
    if (check && !check(topic.value_or(record->topic), access::kUpdate)) {
      return done(refuse(ResponseCode::kNoPermission, Cause::kNotAllowed,
                         "the message is for a topic that this user may not update"));
    }
    if (auto ok = store_half(context_.storage.state(), appender_, ender_, *record, done); !ok)
      done(ok);
  }));
}

}  // namespace gantry::broker
