// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/retry_mover.h"

#include <algorithm>
#include <vector>

#include "base/rare_branch.h"
#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/light_queues.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "logging/log.h"
#include "protocol/properties.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("pop");
constexpr std::uint32_t kRetriesPerMove = 32;
// A retry whose move has failed is tried again after this time.
constexpr std::int64_t kMoveInvisibleMs = 10'000;
constexpr std::int64_t kMovePauseUs = 1'000'000;
// A consumer counts as pulling until this long after the end of its long poll.
constexpr std::int64_t kPullGapMs = 5000, kPullWaitMaxMs = 30'000;

}  // namespace

void RetryMover::note_pop(std::string_view group, std::string_view topic) {
  if (protocol::is_retry_topic(topic) || topic == protocol::dlq_topic(group)) return;
  std::string from = protocol::retry_topic(group);
  if (has_backlog(group, from) && !is_pulled(group, from))
    start({Toward::kPop, std::string(group), std::move(from), std::string(topic)});
}

void RetryMover::note_retry_pull(const PullRequest& pull) {
  const std::string_view group = pull.group;
  if (!context_.storage.leading() || pull.topic != protocol::retry_topic(group)) return;
  const ConsumerGroup* const online = clients_.consumers(group);
  const std::int64_t wait_ms =
      pull.has(PullRequest::kFlagSuspend)
          ? std::clamp<std::int64_t>(pull.suspend_timeout_ms, 0, kPullWaitMaxMs)
          : 0;
  pullers_.use(hashed_key(group)) = {pull.session,
                                     online != nullptr && online->channels.contains(pull.session),
                                     context_.clock.steady_us() + (wait_ms + kPullGapMs) * 1000};
  // A listener gets everything in %RETRY%group, so move only the topics that it subscribes to.
  std::vector<std::string> topics;
  if (online == nullptr) {
    topics = context_.storage.offsets().topics_of(group);
  } else if (online->subscription(pull.topic) != nullptr) {
    for (const auto& [topic, subscription] : online->subscriptions) topics.push_back(topic);
  }
  for (const std::string& topic : topics) {
    for (const std::string& from :
         {protocol::pop_retry_topic(group, topic), protocol::pop_retry_topic_v2(group, topic)}) {
      if (has_backlog(group, from)) start({Toward::kPull, pull.group, from, topic});
    }
  }
}

bool RetryMover::is_pulled(std::string_view group, std::string_view retry_topic) const {
  const ConsumerGroup* const online = clients_.consumers(group);
  if (online != nullptr && online->subscription(retry_topic) != nullptr) return true;
  // In a group with both kinds of consumer, the subscriptions are those of the last heartbeat.
  const Puller puller = pullers_.value_or(hashed_key(group), {});
  return context_.clock.steady_us() < puller.until_us &&
         (!puller.is_member || (online != nullptr && online->channels.contains(puller.session)));
}

bool RetryMover::has_backlog(std::string_view group, std::string_view topic) const {
  const auto* const config = context_.storage.state().topics().find(topic);
  for (std::int32_t id = 0; config != nullptr && id < config->read_queue_nums; ++id) {
    const auto queue = queue_bounds(context_, topic, id);
    if (queue && queue->min < queue->max &&
        context_.storage.offsets().query(group, topic, id).value_or(queue->min) < queue->max)
      return true;
  }
  return false;
}

void RetryMover::start(Move move) {
  if (context_.clock.steady_us() <
          paused_until_us_.value_or(hashed_key(move.group, move.from), 0) ||
      !moving_.emplace(move.group, move.from).second)
    return;
  context_.loop.post(lifetime_.guard([this, move = std::move(move)] { take(move); }));
}

// The broker pops the retries as a member of the group. A message that a consumer holds therefore
// stays where it is until its invisible time is over.
void RetryMover::take(const Move& move) {
  if (!context_.storage.leading() || context_.storage.proposals().find_group(move.group) == nullptr)
    return finish(move, false);
  auto on_popped = lifetime_.guard([this, move](const PopResponse& popped) {
    popped.batch == nullptr ? finish(move, false) : copy_all(move, *popped.batch);
  });
  const auto accepted =
      pops_.pop({.group = move.group,
                 .topic = move.from,
                 .messages_max = kRetriesPerMove,
                 .invisible_ms = kMoveInvisibleMs,
                 .is_by_broker = true},
                {}, {}, [on_popped = std::move(on_popped)](const PopResponse& popped) mutable {
                  on_popped(popped);
                  return true;
                });
  if (!accepted) finish(move, false);
}

// The acks follow the copies in the log, so no ack is committed without its copy.
void RetryMover::copy_all(const Move& move, const PopBatch& batch) {
  std::vector<PopService::Acks> all;
  bool is_complete = true;
  std::string_view records = batch.records;
  for (const PoppedQueue& queue : batch.queues) {
    all.push_back({queue.of, {}});
    for (const PoppedMessage& popped : queue.messages) {
      const Verdict copied = copy(move, protocol::decode_record(records).value());
      records.remove_prefix(popped.bytes);
      if (copied) {
        all.back().deliveries.push_back({popped.offset, batch.popped_ms});
        continue;
      }
      is_complete = false;
      static RateLimit limit(10'000);
      kLog.warn(limit, "a retry of group {} cannot be moved and stays in {}: {}", move.group,
                move.from, copied.error().remark);
    }
  }
  pops_.ack(std::move(all), lifetime_.guard([this, move, is_complete](const Verdict& verdict) {
    finish(move, is_complete && verdict);
  }),
            PopService::By::kBroker);
}

Verdict RetryMover::copy(const Move& move, const protocol::RecordView& record) {
  OutgoingMessage message = written_again(record);
  auto properties = protocol::Properties::parse(message.properties);
  if (move.toward == Toward::kPull) {
    note_rare<"a retry moves to a group that pulls">();
    const std::string origin(properties.find(protocol::property::kRetryTopic).value_or(move.topic));
    // Another group's retry topic can have the same name. Pops skip its messages too.
    if (origin != move.topic &&
        is_pop_retry_name_shared(context_.storage.proposals(), move.group, move.topic))
      return {};
    properties.set(protocol::property::kRetryTopic, origin);
  } else if (is_of_another_group(move, properties)) {
    return {};
  }
  const auto topic = GANTRY_TRY(move.toward == Toward::kPull ? topics_.retry_topic(move.group, 1)
                                                             : pop_destination(move, properties));
  const std::string name = topic->topic_name, text = properties.text();
  if ((topic->perm & protocol::kPermWrite) == 0) {
    return refuse(protocol::ResponseCode::kNoPermission, Cause::kNotWritable,
                  "topic " + name + " is not writable");
  }
  message.topic = name;
  if (properties_fit(text)) message.properties = text;
  const auto appended = appender_.append(message);
  if (!appended) return std::unexpected(put_failure(appended.error()));
  return {};
}

// %RETRY%shop_refunds also holds the POP retries of the group shop for the topic refunds.
bool RetryMover::is_of_another_group(const Move& move, const protocol::Properties& retry) const {
  const std::string_view origin = retry.find(protocol::property::kRetryTopic).value_or("");
  const std::string ending = std::string("_").append(origin);
  if (!move.group.ends_with(ending) || origin == move.topic ||
      !context_.storage.offsets().queues(move.group, origin).empty())
    return false;
  return context_.storage.proposals().find_group(
             move.group.substr(0, move.group.size() - ending.size())) != nullptr;
}

// A pop delivers a retry as a message of the topic that it names. A retry whose topic is unknown
// or deleted cannot be delivered that way, and becomes a dead letter.
TopicResolver::Resolved RetryMover::pop_destination(const Move& move,
                                                    protocol::Properties& properties) {
  note_rare<"a retry moves to a group that pops">();
  std::string origin(properties.find(protocol::property::kRetryTopic).value_or(""));
  if (!is_light_queue(context_, origin)) {
    if (protocol::is_retry_topic(origin) ||
        context_.storage.proposals().find_topic(origin) == nullptr)
      return topics_.dlq_topic(move.group);
    const std::string queue = light_queue_of(move, origin, properties);
    if (queue.empty()) return topics_.pop_retry_topic(move.group, origin);
    properties.set(kSourceTopicProperty, std::exchange(origin, queue));
    properties.set(protocol::property::kRetryTopic, origin);
  }
  // The Java client would look for the copy's offset in the listed queues.
  properties.erase(protocol::property::kLiteQueue);
  return topics_.pop_retry_topic(move.group, origin);
}

// A push consumer's retry names the message's topic, even if it came from a light message queue or
// a dead-letter topic. Returns that queue, or nothing if the group consumes the topic itself.
std::string RetryMover::light_queue_of(const Move& move, std::string_view origin,
                                       const protocol::Properties& properties) const {
  const auto consumes = [&](std::string_view name) {
    return name == move.topic || !context_.storage.offsets().queues(move.group, name).empty();
  };
  if (consumes(origin)) return {};
  if (protocol::is_dlq_topic(move.topic)) return move.topic;
  const auto names = properties.find(protocol::property::kLiteQueue);
  // Earlier releases did not keep the names in a retry.
  if (!names) return is_light_queue(context_, move.topic) ? move.topic : std::string();
  for (const std::string_view name : protocol::light_queue_names(*names)) {
    if (consumes(name)) return std::string(name);
  }
  return {};
}

void RetryMover::finish(const Move& move, bool has_moved) {
  moving_.erase({move.group, move.from});
  if (!has_moved) {
    paused_until_us_.use(hashed_key(move.group, move.from)) =
        context_.clock.steady_us() + kMovePauseUs;
  } else if (move.toward == Toward::kPop) {
    note_pop(move.group, move.topic);
  } else if (has_backlog(move.group, move.from)) {
    start(move);
  }
}

}  // namespace gantry::broker
