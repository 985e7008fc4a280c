// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/pop_load.h"

#include <map>
#include <utility>

#include "base/clock.h"
#include "cli/bench/load_stats.h"
#include "client/answer.h"
#include "client/message.h"
#include "net/remoting_client.h"
#include "runtime/shard.h"

namespace gantry::cli {
namespace {

using client::PoppedMessage;
using std::chrono::microseconds;
using std::chrono::steady_clock;

struct BrokerAddress {
  std::string name;
  std::string address;
};

std::vector<BrokerAddress> brokers_of(const std::vector<client::QueueAddress>& queues) {
  std::map<std::string, std::string> by_name;
  for (const client::QueueAddress& at : queues) by_name[at.queue.broker_name] = at.address;
  std::vector<BrokerAddress> brokers;
  for (const auto& [name, address] : by_name) brokers.push_back({name, address});
  return brokers;
}

}  // namespace

// One connection to one broker. It pops messages, acknowledges them, and pops again.
class PopLoad::Taker {
 public:
  Taker(runtime::Shard& shard, LoadStats& stats, const PopLoadOptions& options,
        Watched<std::int64_t>& acknowledged, BrokerAddress broker)
      : shard_(shard),
        options_(options),
        stats_(stats),
        acknowledged_(acknowledged),
        broker_(std::move(broker)),
        who_("broker " + broker_.address),
        client_(std::make_unique<net::RemotingClient>(shard, nullptr, options.security)) {}

  ~Taker() {
    // Destroying the client fails the requests in flight; their callbacks must ignore that.
    ending_ = true;
    client_.reset();
  }
  Taker(const Taker&) = delete;
  Taker& operator=(const Taker&) = delete;

  void start() { pop(); }

 private:
  void pop() {
    const auto begin = steady_clock::now();
    client_->call(broker_.address,
                  client::pop_request(options_.pop, options_.topic, system_clock().wall_ms()),
                  options_.pop.poll + options_.timeout,
                  [this, begin](const Result<protocol::Command>& answer) {
                    if (!ending_) on_popped(begin, answer);
                  });
  }

  void on_popped(steady_clock::time_point begin, const Result<protocol::Command>& answer) {
    if (!answer) return pop_later(answer.error());
    const auto messages =
        client::parse_pop_answer(*answer, options_.pop, options_.topic, broker_.name, who_);
    if (!messages) return pop_later(messages.error());
    if (messages->empty()) return pop();  // at once, as clients do: the broker holds the request
    stats_.latency.record(std::chrono::duration_cast<microseconds>(steady_clock::now() - begin));
    const auto read =
        client::for_each_record(answer->body, [this](const protocol::RecordView& record) {
          stats_.bytes += static_cast<std::int64_t>(record.body.size());
        });
    if (!read) return pop_later(read.error());
    unanswered_ = messages->size();
    for (const PoppedMessage& message : *messages) acknowledge(message);
  }

  void acknowledge(const PoppedMessage& message) {
    client_->call(broker_.address, client::ack_request(options_.pop.group, message),
                  options_.timeout, [this](const Result<protocol::Command>& answer) {
                    if (!ending_) on_acknowledged(answer);
                  });
  }

  void on_acknowledged(const Result<protocol::Command>& answer) {
    const auto done = answer ? client::require_success(*answer, who_)
                             : Result<void>(std::unexpected(answer.error()));
    if (done) {
      ++of_this_pop_;
    } else {
      stats_.count_error(done.error().message);
    }
    if (--unanswered_ > 0) return;
    stats_.messages += of_this_pop_;
    acknowledged_.change([this](std::int64_t& messages) { messages += of_this_pop_; });
    of_this_pop_ = 0;
    pop();
  }

  void pop_later(const Error& error) {
    stats_.count_error(error.message);
    pause_ = shard_.after(kErrorPause, [this] { pop(); });
  }

  runtime::Shard& shard_;
  const PopLoadOptions& options_;
  LoadStats& stats_;
  Watched<std::int64_t>& acknowledged_;
  const BrokerAddress broker_;
  const std::string who_;
  std::unique_ptr<net::RemotingClient> client_;
  std::size_t unanswered_ = 0;    // acks in flight
  std::int64_t of_this_pop_ = 0;  // acknowledged so far
  bool ending_ = false;
  std::unique_ptr<runtime::Timer> pause_;
};

PopLoad::PopLoad(PopLoadOptions options, const std::vector<client::QueueAddress>& queues)
    : options_(std::move(options)), acknowledged_(0) {
  const auto brokers = brokers_of(queues);
  workers_.start("pop", options_.threads, options_.connections, [&](auto& worker, int) {
    for (const BrokerAddress& broker : brokers) worker.add(options_, acknowledged_, broker);
  });
}

PopLoad::~PopLoad() = default;

LoadStats PopLoad::take_stats() { return workers_.take_stats(); }

bool PopLoad::wait_done(const std::stop_token& stop, steady_clock::time_point until) {
  return acknowledged_.wait(stop, until, [this](std::int64_t messages) {
    return options_.count > 0 && messages >= options_.count;
  });
}

}  // namespace gantry::cli
