// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/request_load.h"

#include <fmt/core.h>
#include <unistd.h>

#include <random>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/clock.h"
#include "cli/bench/load_stats.h"
#include "cli/bench/replier.h"
#include "client/answer.h"
#include "client/send_request.h"
#include "net/remoting_client.h"
#include "protocol/heartbeat.h"
#include "protocol/properties.h"
#include "runtime/shard.h"

namespace gantry::cli {
namespace {

using client::QueueAddress;
using protocol::RequestCode;
using std::chrono::microseconds;
using std::chrono::steady_clock;

constexpr std::string_view kRequesterGroup = "GANTRY_BENCH_REQUESTER";
constexpr const char* kTimeToLive = "TTL";  // of a request, in ms

// Brokers forget a client that they have not heard from for two minutes.
constexpr std::chrono::seconds kHeartbeatPeriod{30};
// The interval between checks for replies that have timed out.
constexpr std::chrono::seconds kCheckPeriod{1};

}  // namespace

// One connection to each broker, on which the replies arrive. Lives on the worker's shard.
class RequestLoad::Asker final : public net::ConnectionHandler {
 public:
  Asker(runtime::Shard& shard, LoadStats& stats, const RequestLoadOptions& options,
        Watched<int>& busy, std::int64_t count, std::string client_id,
        std::vector<QueueAddress> queues)
      : shard_(shard),
        options_(options),
        stats_(stats),
        busy_(busy),
        left_(options.count > 0 ? count : INT64_MAX),
        client_id_(std::move(client_id)),
        queues_(std::move(queues)),
        client_(std::make_unique<net::RemotingClient>(shard, this, options.security)) {
    for (const QueueAddress& queue : queues_.all()) brokers_.insert(queue.address);
    message_.topic = options.topic;
    message_.body.assign(static_cast<std::size_t>(options.body_bytes), 'x');
  }

  ~Asker() override {
    // Destroying the client fails the requests in flight; their callbacks must ignore that.
    ending_ = true;
    client_.reset();
  }
  Asker(const Asker&) = delete;
  Asker& operator=(const Asker&) = delete;

  void start() {
    heartbeats_ = shard_.every(kHeartbeatPeriod, [this] { say_who(); });
    checks_ = shard_.every(kCheckPeriod, [this] { give_up_overdue(); });
    say_who();
  }

  void stop() {
    left_ = 0;
    pause_.reset();
    report_if_idle();
  }

  // Handles requests from the broker. Only those that carry a reply are counted.
  void on_request(net::Connection& connection, protocol::CommandView& request) override {
    if (!request.is_oneway()) {
      protocol::Command answer =
          protocol::Command::response(protocol::to_int(protocol::ResponseCode::kSuccess));
      answer.opaque = request.opaque;
      connection.send(answer);
    }
    if (request.code != protocol::to_int(RequestCode::kPushReplyMessageToClient)) return;
    const auto id = protocol::find_property(request.ext.get("properties"), kCorrelationId);
    const auto asked = waiting_.find(std::string(id.value_or("")));
    if (asked == waiting_.end()) return;  // the request has timed out or failed
    stats_.latency.record(
        std::chrono::duration_cast<microseconds>(steady_clock::now() - asked->second));
    ++stats_.messages;
    stats_.bytes += static_cast<std::int64_t>(request.body.size());
    waiting_.erase(asked);
    ask();
  }

 private:
  // Brokers find the connection for a reply by the client's name.
  void say_who() {
    protocol::HeartbeatData data;
    data.client_id = client_id_;
    data.producer_groups = {std::string(kRequesterGroup)};
    protocol::Command heartbeat =
        protocol::Command::request(protocol::to_int(RequestCode::kHeartBeat));
    heartbeat.body = data.to_json();
    for (const std::string& broker : brokers_) {
      client_->call(broker, heartbeat, options_.timeout,
                    [this, broker](const Result<protocol::Command>& answer) {
                      if (!ending_) on_known(broker, answer);
                    });
    }
  }

  void on_known(const std::string& broker, const Result<protocol::Command>& answer) {
    const auto known = answer ? client::require_success(*answer, "broker " + broker)
                              : Result<void>(std::unexpected(answer.error()));
    if (!known) return begin_again(known.error());
    known_to_.insert(broker);
    ask();
  }

  void give_up_overdue() {
    const auto oldest = steady_clock::now() - options_.timeout;
    const std::size_t overdue =
        std::erase_if(waiting_, [&](const auto& asked) { return asked.second < oldest; });
    for (std::size_t i = 0; i < overdue; ++i) {
      stats_.count_error(fmt::format("no reply within {} ms", options_.timeout.count()));
    }
    if (overdue > 0) ask();
  }

  void report_if_idle() {
    if (left_ > 0 || !waiting_.empty() || reported_) return;
    reported_ = true;
    busy_.change([](int& askers) { --askers; });
  }

  void ask() {
    report_if_idle();
    if (known_to_.size() < brokers_.size()) return;
    while (left_ > 0 && std::cmp_less(waiting_.size(), options_.inflight)) {
      --left_;
      send(fmt::format("{}-{}", client_id_, ++asked_));
    }
  }

  // Retries with a heartbeat, because the broker does not know this client on a new connection.
  void begin_again(const Error& error) {
    stats_.count_error(error.message);
    pause_ = shard_.after(kErrorPause, [this] { say_who(); });
  }

  void send(const std::string& id) {
    waiting_.emplace(id, steady_clock::now());
    message_.properties = {{kCorrelationId, id},
                           {std::string(protocol::property::kReplyToClient), client_id_},
                           {kTimeToLive, std::to_string(options_.timeout.count())}};
    const QueueAddress& target = queues_.next();
    client_->call(target.address,
                  client::send_request(message_, *client::property_text(message_, id), target.queue,
                                       kRequesterGroup, system_clock().wall_ms()),
                  options_.timeout,
                  [this, id, queue = target.queue,
                   who = "broker " + target.address](const Result<protocol::Command>& answer) {
                    if (ending_) return;
                    const auto sent =
                        answer ? client::parse_send_answer(*answer, queue, who)
                               : Result<client::SendReceipt>(std::unexpected(answer.error()));
                    if (sent) return;  // only the reply completes a request
                    waiting_.erase(id);
                    begin_again(sent.error());
                  });
  }

  runtime::Shard& shard_;
  const RequestLoadOptions& options_;
  LoadStats& stats_;
  Watched<int>& busy_;
  std::int64_t left_;
  const std::string client_id_;
  client::RoundRobin queues_;
  std::set<std::string> brokers_;   // addresses
  std::set<std::string> known_to_;  // brokers that have responded to a heartbeat
  std::unique_ptr<net::RemotingClient> client_;
  client::OutgoingMessage message_;
  std::int64_t asked_ = 0;
  std::unordered_map<std::string, steady_clock::time_point>
      waiting_;  // send time by correlation id
  bool ending_ = false;
  bool reported_ = false;
  std::unique_ptr<runtime::Timer> pause_;
  std::unique_ptr<runtime::Timer> heartbeats_;
  std::unique_ptr<runtime::Timer> checks_;
};

RequestLoad::RequestLoad(RequestLoadOptions options, const std::vector<QueueAddress>& writable,
                         const std::vector<ConsumeLoad::Start>& readable)
    : options_(std::move(options)), busy_(options_.connections) {
  const std::string askers =
      fmt::format("gantry-bench@{}-{:08x}", ::getpid(), std::random_device{}());
  replier_ = std::make_unique<Replier>(options_.timeout, askers, options_.security, readable);
  workers_.start("request", options_.threads, options_.connections, [&](auto& worker, int i) {
    worker.add(options_, busy_, count_for_connection(options_.count, options_.connections, i),
               fmt::format("{}-{}", askers, i), writable);
  });
}

RequestLoad::~RequestLoad() = default;

LoadStats RequestLoad::take_stats() {
  LoadStats stats = workers_.take_stats();
  replier_->take_stats(stats);
  return stats;
}

void RequestLoad::finish() {
  workers_.post_to_all([](Asker& asker) { asker.stop(); });
  wait_done({}, steady_clock::now() + options_.timeout + 2 * kCheckPeriod);
}

bool RequestLoad::wait_done(const std::stop_token& stop, steady_clock::time_point until) {
  return busy_.wait(stop, until, [](int askers) { return askers == 0; });
}

}  // namespace gantry::cli
