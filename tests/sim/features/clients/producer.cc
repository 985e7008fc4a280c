// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include "protocol/properties.h"
#include "tests/sim/features/clients/clients.h"
#include "tests/sim/features/clients/send_protocols.h"
#include "tests/sim/features/platform/fiber.h"

namespace gantry::featuresim {

namespace {

// The applications' database of local transactions, by message.
std::map<int, bool> decisions;

class Producer {
 public:
  Producer(Workload& workload, Ledger& ledger, const Topic& topic, std::size_t number)
      : workload_(workload), ledger_(ledger), topic_(topic), number_(number) {
    const Checker checker = [this, &ledger](std::string_view body) -> std::optional<bool> {
      Message& message = ledger.find(body);
      ledger.note_write(message);
      message.note("is checked");
      if (decisions.contains(message.id)) return decisions[message.id];
      // Some applications take a missing row for a rollback, and rely on transactionTimeOut.
      return number_ == 0 ? std::optional(false) : std::nullopt;
    };
    protocol_ = is_grpc_ ? grpc_sends(workload, id_, topic, checker)
                         : remoting_sends(workload, id_, topic, checker);
  }

  void run() {
    for (; !workload_.is_over; sleep_ms(dice_.below(2 * workload_.send_period_ms))) {
      if (!workload_.is_producing) continue;
      ++workload_.sends_in_flight;
      if (has(kPipelining) && !topic_.is_ordered() && dice_.one_in(8)) send_together();
      complete(draw());
    }
  }

 private:
  // Starts several sends at one instant, so that the broker reads them as one run.
  void send_together() {
    for (int count = 2 + dice_.below(6); count > 0 && use(kPipelining); --count) {
      ++workload_.sends_in_flight;
      ++pipelined_;
      spawn([this, send = draw()] {
        complete(send);
        --pipelined_;
      });
    }
    wait_until([this] { return pipelined_ == 0; });
  }

  void complete(const Send& send) {
    const SendResult result = attempt(send);
    if (send.is_transaction) decide(*send.messages.front(), result);
    if (send.deliver_ms > 0 && topic_.is_secret)
      ledger_.secret_recall_handle = result.recall_handle;
    if (send.deliver_ms > 0 && result.is_acknowledged && dice_.one_in(3))
      recall(*send.messages.front(), result);
    --workload_.sends_in_flight;
  }

  Send draw() {
    Send send{.messages = {}, .queue = dice_.below(topic_.queues)};
    const int kind = dice_.below(12);
    for (int count = kind == 0 && use(kBatches) ? 2 + dice_.below(3) : 1; count > 0; --count)
      send.messages.push_back(&ledger_.create(topic_, dice_));
    for (Message* const message : send.messages) message->key = kOrderKeys[number_];
    if (topic_.is_ordered() && (kind == 0 || kind > 4)) {
      send.is_ordered = true;
      send.queue = static_cast<int>(number_) % topic_.queues;
      for (Message* const message : send.messages)
        message->previous = std::exchange(last_, message);
      // A batch that is repeated as a whole is stored between its own copies.
      for (Message* const message : send.messages) message->may_repeat = send.messages.size() > 1;
    } else if (send.messages.size() > 1 && dice_.one_in(4) && !topic_.light_queues.empty()) {
      send.messages.back()->light_queues = {"no light message queue"};
      for (Message* const message : send.messages) message->forbid("its batch is invalid");
    } else if (!workload_.is_hurried) {
      vary(send, kind);
    }
    send.is_hasty = has_habits_;
    if (has_habits_ && !ledger_.consumed.empty() && habits_.one_in(3))
      inherit(*send.messages.front());
    return send;
  }

  // Frameworks copy all properties of a consumed message, and the application replaces its own.
  void inherit(Message& message) {
    const auto& [topic, properties] = habits_.among(ledger_.consumed);
    auto& inherited = message.inherited;
    protocol::for_each_property(properties, [&](std::string_view name, std::string_view value) {
      inherited.insert_or_assign(std::string(name), value);
    });
    for (const char* const name : {"n", "DELAY", "__LITE_TOPIC", "_SYS_MSG_PRIORITY_"})
      inherited.erase(name);
    if (!inherited.contains("TIMER_OUT_MS")) inherited.erase("TIMER_DELIVER_MS");
    // The broker dispatches a message again if it returns to its own topic.
    if (topic == &topic_ || !message.light_queues.empty()) {
      inherited.erase("INNER_MULTI_DISPATCH");
      inherited.erase("__GANTRY_DISPATCHED");
    }
    // The broker refuses a transactional message from the group that has committed it.
    if (const auto mark = inherited.find("__GANTRY_COMMITTED_BY");
        mark != inherited.end() && mark->second == id_) {
      inherited.erase("TRAN_MSG");
      inherited.erase(mark);
    }
    message.note("has the properties of a message of " + topic->name);
  }

  void vary(Send& send, int kind) {
    constexpr std::array<std::int64_t, 4> kDelaysMs = {kSecond, 3 * kSecond, 20 * kSecond,
                                                       kLongWaitMs};
    const int level = dice_.below(workload_.waits_hours ? 4 : 3);
    const std::int64_t delay_ms = kDelaysMs[static_cast<std::size_t>(level)];
    if (kind == 1 && !is_grpc_ && use(kDelayLevels)) send.delay_level = level + 1;
    if (kind == 2 && use(kTimers)) send.deliver_ms = system_clock().wall_ms() + delay_ms;
    send.is_transaction = kind == 3 && use(kTransactions);
    send.is_one_way = kind == 4 && !is_grpc_ && use(kOneWay);
    Message& message = *send.messages.front();
    if (send.delay_level > 0 || send.deliver_ms > 0) message.due_ms += delay_ms;
    message.has_delay_level = send.delay_level > 0;
    message.is_staged = send.is_transaction || message.due_ms > now_ms();
    if (message.is_staged)
      message.note(send.is_transaction
                       ? "is a transaction"
                       : fmt::format("waits for {} ms, level {}", delay_ms, send.delay_level));
  }

  // The other types of topics reject some kinds of messages.
  bool is_valid(const Send& send) const {
    const Message& first = *send.messages.front();
    return first.inherited.empty() &&
           (topic_.kind == Topic::Kind::kPlain || (send.messages.size() == 1 && !first.is_staged));
  }

  // A client tries three times. An application with FIFO messages goes on until it succeeds.
  SendResult attempt(const Send& send) {
    for (int attempts = 1;; ++attempts) {
      for (Message* const message : send.messages) {
        message->attempts = attempts;
        ledger_.note_write(*message);
      }
      SendResult result = protocol_(send);
      for (Message* const message : send.messages) {
        ledger_.note_write(*message);
        message->is_acknowledged = result.is_acknowledged;
        message->set = result.set;
        message->may_repeat |=
            now_ms() - message->sent_ms > kMinute;  // near the end of dedupWindow
        message->note(fmt::format("is sent to queue {} [{}] by {}", send.queue,
                                  fmt::join(message->light_queues, ","), result.outcome));
      }
      if (result.is_acknowledged || send.is_one_way) return result;
      if (has(kSets) && is_calm() && is_valid(send))
        send.messages.front()->violates("placement", "is not sent at the first attempt");
      if (attempts < 3) continue;
      if (send.messages.back() != last_) return result;
      sleep_ms(kSecond);
    }
  }

  void decide(Message& message, const SendResult& result) {
    sleep_ms(dice_.pick({0, 10, 500, 2500}));
    // Outlasts all checks, so the broker discards the transaction. Only the application's own
    // one-way request can end it then, which a fault could lose.
    const bool is_late = has_habits_ && number_ != 0 && is_calm() && habits_.one_in(4);
    if (is_late) sleep_ms(kMinute);
    const bool commits = decisions[message.id] = result.is_acknowledged && !dice_.one_in(3);
    if (!message.deliveries.empty())
      message.violates("exactly the right ones", "arrived before its commit");
    commits ? message.note("is committed") : message.forbid("it is rolled back");
    if (result.is_acknowledged && (is_late || !dice_.one_in(3))) result.end_transaction(commits);
  }

  void recall(Message& message, const SendResult& result) {
    if (message.due_ms < now_ms() + 10 * kSecond || !use(kRecalls)) return;
    message.excuse("its recall has begun");
    const int forks = ledger_.forks;
    // The handle names only the last of several attempts.
    if (result.recall() && message.attempts == 1 && forks == ledger_.forks)
      message.forbid("it is recalled");
    ledger_.note_write(message);
  }

  Workload& workload_;
  Ledger& ledger_;
  const Topic& topic_;
  const std::size_t number_;
  const std::string id_ = fmt::format("{}-producer{}", topic_.name, number_);
  Dice dice_ = dice_for(id_);
  const bool is_grpc_ = dice_.one_in(2) && use(kGrpcSend);
  Dice habits_ = dice_for("habits of " + id_);
  const bool has_habits_ = !is_grpc_ && !habits_.one_in(3) && use(kHabits);
  SendProtocol protocol_;
  int pipelined_ = 0;  // the sends of send_together() that are in flight
  const Message* last_ = nullptr;
};

}  // namespace

void run_producer(Workload& workload, Ledger& ledger, const Topic& topic, std::size_t number) {
  Producer(workload, ledger, topic, number).run();
}

}  // namespace gantry::featuresim
