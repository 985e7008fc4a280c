// SPDX-License-Identifier: Apache-2.0
// The Java push consumer: it pulls each queue, keeps the offset in memory, and sends failed
// messages back.
#include <fmt/core.h>

#include "protocol/consumer_running_info.h"
#include "protocol/queue_names.h"
#include "tests/sim/features/clients/clients.h"
#include "tests/sim/features/clients/remoting.h"

namespace gantry::featuresim {

namespace {

class PullConsumer {
 public:
  PullConsumer(Workload& workload, Ledger& ledger, const Group& group)
      : workload_(workload), ledger_(ledger), group_(group) {}

  void run() {
    protocol::ConsumerData consumer;
    consumer.group_name = group_.name;
    consumer.consume_from_where = protocol::ConsumeFromWhere::kFirstOffset;
    if (broadcasts_) consumer.message_model = protocol::MessageModel::kBroadcasting;
    consumer.subscriptions = {
        protocol::build_subscription(group_.source, group_.filter.expression, group_.filter.type)
            .value()};
    if (sends_back_) {
      consumer.subscriptions.push_back(
          protocol::build_subscription(protocol::retry_topic(group_.name), "*", "TAG").value());
      add_own_topic(protocol::retry_topic(group_.name));
      // An operator reads the dead letters, also after the group has changed its style.
      static std::set<const Group*> watched;
      if (has(kDeadLetters) && watched.insert(&group_).second)
        add_own_topic(protocol::dlq_topic(group_.name));
      // A set is removed only if some group has consumed its dead letters.
      if (has(kDeadLetters) && has(kSets))
        consumer.subscriptions.push_back(
            protocol::build_subscription(protocol::dlq_topic(group_.name), "*", "TAG").value());
    }
    for (auto& subscription : consumer.subscriptions) subscription.sub_version = 1;
    session_.keep_alive(tenure_, {{}, {}, {consumer}});
    if (has(kSets)) return rebalance();
    for (int queues = 0; !tenure_.is_over(); sleep_ms(5 * kSecond)) {
      for (; queues < (group_.topic == nullptr ? 1 : group_.topic->queues); ++queues)
        spawn([this, queues] { follow({group_.source, kFirstSet, queues}); });
    }
  }

 private:
  struct Cursor {
    std::string topic, set;
    int queue = 0;
    std::int64_t offset = -1;  // -1: the broker has to be asked
    std::int64_t broker_id = 0, locked_until_ms = 0;
  };

  void add_own_topic(const std::string& topic) {
    topics_.push_back(topic);
    has(kSets) ? session_.follow(topic) : spawn([this, topic] { follow({topic, kFirstSet, 0}); });
  }

  // Takes the readable queues of the routes, and drops the others.
  void rebalance() {
    session_.running_info = [this] {
      protocol::ConsumerRunningInfo info;
      for (const auto& queue : assigned_) {
        if (local_offsets_.contains(queue))
          info.queues[queue].commit_offset = local_offsets_[queue];
      }
      return info.to_json();
    };
    for (; !workload_.is_over; sleep_ms(workload_.settle_ms / 3)) {
      if (tenure_.is_replaced() && protocol::is_dlq_topic(topics_.back())) session_.refresh_route();
      assigned_.clear();
      for (const std::string& topic : topics_) {
        if (tenure_.is_replaced() && !protocol::is_dlq_topic(topic)) continue;
        for (const auto& queue : session_.queues_of(topic, protocol::kPermRead))
          assigned_.insert(queue);
      }
      for (const protocol::MessageQueue& queue : assigned_) {
        if (!followed_.insert(queue).second) continue;
        if (broadcasts_ && queue.broker_name == kFirstSet) local_offsets_.try_emplace(queue, 0);
        spawn([this, queue] {
          follow(queue);
          followed_.erase(queue);
        });
      }
    }
  }

  Command about(RequestCode code, const Cursor& at) const {
    return request(code)
        .with("consumerGroup", group_.name)
        .with("topic", at.topic)
        .with("queueId", at.queue);
  }

  bool has_stopped(const Cursor& at) const {
    if (has(kSets) && !assigned_.contains({at.topic, at.set, at.queue})) return true;
    return protocol::is_dlq_topic(at.topic) ? workload_.is_over : tenure_.is_over();
  }

  void follow(const protocol::MessageQueue& queue) {
    Cursor at{queue.topic, queue.broker_name, queue.queue_id};
    if (local_offsets_.contains(queue)) at.offset = local_offsets_[queue];
    for (int epoch = 0; !has_stopped(at);) {
      if (tenure_.is_replaced()) session_.refresh_route();
      if (has(kSlowConsumers) && !workload_.is_hurried && absences_.one_in(100))
        sleep_ms(20 * kSecond);  // a suspended process
      if (std::exchange(epoch, group_.offset_epoch) != epoch) at.offset = -1;
      if (dice_.one_in(200) && !broadcasts_) at.offset = -1;  // a rebalance
      if (!lock(at) || !find_offset(at) || !pull(at)) sleep_ms(3 * kSecond);
      if (broadcasts_) local_offsets_[queue] = at.offset;
    }
  }

  bool lock(Cursor& at) {
    if (!group_.is_ordered() || broadcasts_ || now_ms() < at.locked_until_ms) return true;
    const std::string body = fmt::format(
        R"({{"consumerGroup":"{}","clientId":"{}","mqSet":[{{"topic":"{}","brokerName":"{}","queueId":{}}}]}})",
        group_.name, session_.id, at.topic, at.set, at.queue);
    if (!session_.call(at.set, request(RequestCode::kLockBatchMq, body)).body.contains(at.topic))
      return false;
    at.locked_until_ms = now_ms() + 20 * kSecond;
    return true;
  }

  // With several sets, a consumer without an offset begins at the end, as it does by default. A
  // broadcasting one would then miss messages whenever a fault delays it.
  bool find_offset(Cursor& at) {
    if (at.offset < 0 && broadcasts_ && !(has(kSets) && is_calm())) at.offset = 0;
    if (at.offset >= 0) return true;
    Command response;
    if (!broadcasts_)
      response = session_.call(at.set, about(RequestCode::kQueryConsumerOffset, at));
    if (has(kSets) && at.topic == group_.source &&
        (broadcasts_ || is(response, ResponseCode::kQueryNotFound)))
      response = session_.call(at.set, about(RequestCode::kGetMaxOffset, at));
    if (response.code == 0 || is(response, ResponseCode::kQueryNotFound))
      at.offset = std::stoll(field(response, "offset"));
    return at.offset >= 0;
  }

  bool pull(Cursor& at) {
    constexpr int kCommits = 1, kSuspends = 2, kSubscribes = 4;
    const bool is_source = at.topic == group_.source;
    RemotingSession::Addresses& set = session_.sets[at.set];
    const bool at_master = at.broker_id == 0 || !set.members.contains(at.broker_id);
    const int flags = kSuspends | (at_master && !broadcasts_ && at.offset > 0 ? kCommits : 0) |
                      (posts_filter_ || !is_source ? kSubscribes : 0);
    const int forks = ledger_.forks, epoch = group_.offset_epoch;
    const std::string address = at_master ? set.master : set.members[at.broker_id];
    const Command response =
        session_.call_at(address,
                         about(RequestCode::kPullMessage, at)
                             .with("queueOffset", at.offset)
                             .with("commitOffset", at.offset)
                             .with("maxMsgNums", group_.batch)
                             .with("sysFlag", flags)
                             .with("suspendTimeoutMillis", 15 * kSecond)
                             .with("subVersion", 1)
                             .with("subscription", is_source ? group_.filter.expression : "*")
                             .with("expressionType", is_source ? group_.filter.type : "TAG"),
                         30 * kSecond);
    trace([&] {
      return fmt::format("{} pulls {}:{} at {} from {}: next {}, {}", group_.name, at.topic,
                         at.queue, at.offset, address, field(response, "nextBeginOffset"),
                         outcome_of(response));
    });
    if (!response.find("nextBeginOffset")) return false;
    if (epoch != group_.offset_epoch) return true;  // it was restarted meanwhile
    if (tenure_.is_replaced() && has_stopped(at)) return true;
    for (const protocol::RecordView& record : records_in(response)) {
      Message& message = ledger_.find(record);
      Ledger::receive(group_, message,
                      fmt::format("{}:{} of {} at {}", at.topic, at.queue, at.set,
                                  protocol::offset_in(at.topic, record).v),
                      protocol::is_dlq_topic(at.topic) ? Source::kDeadLetters
                      : at_master                      ? Source::kLeader
                                                       : Source::kFollower);
      if (protocol::is_dlq_topic(at.topic) && forks == ledger_.forks && dice_.one_in(2) &&
          resend(at.set, message, record))
        continue;
      while (!process(workload_, group_, message, dice_)) {
        if (sends_back_ && forks == ledger_.forks && send_back(at.set, message, record)) break;
      }
    }
    at.offset = std::stoll(field(response, "nextBeginOffset"));
    at.broker_id = std::stoll(field(response, "suggestWhichBrokerId"));
    if (broadcasts_ || has_stopped(at) || epoch != group_.offset_epoch) return true;
    if (response.code != 0)
      session_.send_oneway(
          at.set, about(RequestCode::kUpdateConsumerOffset, at).with("commitOffset", at.offset));
    if (!is(response, ResponseCode::kPullOffsetMoved)) return true;
    at.offset = -1;  // the client drops the queue until its next rebalance
    return false;
  }

  // The group must then get the dead letter again, from its retry topic.
  bool resend(const std::string& set, Message& message, const protocol::RecordView& letter) {
    ledger_.note_write(message);
    const Command response = session_.call(set, request(RequestCode::kResendDeadLetter)
                                                    .with("consumerGroup", group_.name)
                                                    .with("queueId", letter.queue_id)
                                                    .with("queueOffset", letter.queue_offset.v));
    ledger_.note_write(message);
    message.note("is resent to its group: " + outcome_of(response));
    // A recreated dead-letter topic can have another message at that offset.
    return response.code == 0 && response.body.contains(message.unique_id());
  }

  bool send_back(const std::string& set, Message& message, const protocol::RecordView& record) {
    const int level = dice_.one_in(3) && use(kDeadLetters) ? -1 : 1 + dice_.below(2);
    ledger_.note_write(message);
    Command command = request(RequestCode::kConsumerSendMsgBack)
                          .with("group", group_.name)
                          .with("offset", record.position.v)
                          .with("delayLevel", level)
                          .with("originMsgId", message.unique_id())
                          .with("maxReconsumeTimes", 1000);
    if (is_go_) command.language = protocol::Language::kGo;
    const Command response = session_.call(set, std::move(command));
    ledger_.note_write(message);
    message.note(fmt::format("is sent back with level {}: {}", level, outcome_of(response)));
    // The Go client does not look at the response's code.
    return is_go_ ? response.code != RemotingSession::kNoResponse : response.code == 0;
  }

  Workload& workload_;
  Ledger& ledger_;
  const Group& group_;
  const Tenure tenure_{workload_, group_};
  RemotingSession session_{group_.name + "-puller" + tenure_.suffix(), "app", {group_.source}};
  std::vector<std::string> topics_{group_.source};
  std::set<protocol::MessageQueue> assigned_, followed_;
  protocol::MessageQueueMap<std::int64_t> local_offsets_;  // of a broadcasting consumer
  Dice dice_ = dice_for(session_.id), absences_ = dice_for("absences of " + session_.id);
  const bool broadcasts_ = group_.style == kBroadcast;
  // A broker that knows only an earlier deployment's subscription leaves the tags to the client.
  const bool posts_filter_ = dice_.one_in(2) || has(kStyleChanges);
  const bool sends_back_ = has(kRetries) && !broadcasts_ && !group_.is_ordered();
  const bool is_go_ = dice_for("language of " + session_.id).one_in(2) && use(kHabits);
};

}  // namespace

void run_pull_consumer(Workload& workload, Ledger& ledger, const Group& group) {
  static std::deque<PullConsumer*> consumers;
  consumers.emplace_back(new PullConsumer(workload, ledger, group))->run();
}

void run_consumer_of_another_topic(const Workload& workload, const Group& group) {
  protocol::ConsumerData consumer;
  consumer.group_name = group.name;
  consumer.subscriptions = {protocol::build_subscription("another", "*", "TAG").value()};
  static std::deque<RemotingSession*> sessions;
  RemotingSession& session =
      *sessions.emplace_back(new RemotingSession(group.name + "-elsewhere", "app"));
  session.refresh_route();
  session.keep_alive({workload, group}, {{}, {}, {consumer}});
}

}  // namespace gantry::featuresim
