// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/produce_load.h"

#include <unistd.h>

#include <algorithm>
#include <random>

#include "base/clock.h"
#include "cli/bench/arrival_mark.h"
#include "cli/bench/load_stats.h"
#include "client/send_request.h"
#include "net/remoting_client.h"
#include "protocol/batch.h"
#include "protocol/message_id.h"
#include "runtime/shard.h"

namespace gantry::cli {
namespace {

using client::QueueAddress;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::string_view kLoadGroup = "GANTRY_BENCH_PRODUCER";

// Printable bytes that do not compress to nothing.
std::string make_body(std::int64_t bytes, std::uint32_t seed) {
  std::mt19937 random(seed);
  std::uniform_int_distribution<int> letter('a', 'z');
  std::string body(static_cast<std::size_t>(bytes), '\0');
  for (char& c : body) c = static_cast<char>(letter(random));
  return body;
}

protocol::UniqueIdGenerator make_ids(std::uint32_t random) {
  protocol::RecordHost host;
  host.ip[0] = 127;
  host.ip[3] = 1;
  return {host, static_cast<std::uint32_t>(::getpid()), random};
}

}  // namespace

// One connection to each broker. Lives on the worker's shard.
class ProduceLoad::Sender {
 public:
  Sender(runtime::Shard& shard, LoadStats& stats, const ProduceLoadOptions& options,
         Watched<int>& busy, std::int64_t count, std::uint32_t random,
         std::vector<QueueAddress> queues)
      : shard_(shard),
        options_(options),
        stats_(stats),
        busy_(busy),
        left_(options.count > 0 ? count : INT64_MAX),
        random_(random),
        queues_(std::move(queues), random),
        ids_(make_ids(random)),
        client_(std::make_unique<net::RemotingClient>(shard, nullptr, options.security)),
        period_(options.rate > 0 ? std::chrono::duration_cast<steady_clock::duration>(
                                       std::chrono::duration<double>(options.connections *
                                                                     options.batch / options.rate))
                                 : steady_clock::duration{}) {
    message_.topic = options.topic;
    message_.body = make_body(options.body_bytes, random);
    if (!options.mark_prefix.empty()) message_.properties.emplace_back(kArrivalMark, "");
    message_.properties.insert(message_.properties.end(), options.properties.begin(),
                               options.properties.end());
  }

  ~Sender() {
    // Destroying the client fails the requests in flight; their callbacks must ignore that.
    ending_ = true;
    client_.reset();
  }
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  void start() {
    // A random phase keeps rate-limited connections from all sending at once.
    next_due_ = steady_clock::now() + (period_.count() > 0 ? period_ * (random_ % 1000) / 1000
                                                           : steady_clock::duration{});
    pump();
  }

  void stop() {
    left_ = 0;
    pause_.reset();
    report_if_idle();
  }
  void set_queues(std::vector<QueueAddress> queues) {
    queues_ = client::RoundRobin(std::move(queues), random_);
  }

 private:
  void report_if_idle() {
    if (left_ > 0 || inflight_ > 0 || reported_) return;
    reported_ = true;
    busy_.change([](int& senders) { --senders; });
  }

  void pump() {
    report_if_idle();
    const auto now = steady_clock::now();
    if (now < not_before_) {
      pump_at(not_before_);
      return;
    }
    while (left_ > 0 && inflight_ < options_.inflight) {
      if (period_.count() == 0) {
        send(steady_clock::now());
        continue;
      }
      if (next_due_ > now) {
        pump_at(next_due_);
        return;
      }
      // Latency counts from the scheduled time, and a slow broker does not lower the offered rate.
      send(next_due_);
      next_due_ += period_;
    }
  }

  void pump_at(steady_clock::time_point when) {
    pause_ = shard_.at(when, [this] { pump(); });
  }

  void send(steady_clock::time_point begin) {
    const std::int64_t messages = std::min<std::int64_t>(left_, options_.batch);
    left_ -= messages;
    ++inflight_;
    if (!options_.mark_prefix.empty()) {
      message_.properties.front().second = arrival_mark(options_.mark_prefix, begin);
    }
    const QueueAddress& target = queues_.next();
    client_->call(target.address, request(messages, target.queue), options_.timeout,
                  [this, begin, messages, queue = target.queue,
                   address = target.address](Result<protocol::Command> answer) {
                    on_answer(begin, messages, queue, address, std::move(answer));
                  });
  }

  protocol::Command request(std::int64_t messages, const protocol::MessageQueue& queue) {
    const std::int64_t now_ms = system_clock().wall_ms();
    if (options_.deliver_after.count() > 0) {
      message_.deliver_at_ms = now_ms + options_.deliver_after.count();
    }
    const auto properties = client::property_text(message_, ids_.next(now_ms));
    if (options_.batch == 1) {
      return client::send_request(message_, *properties, queue, kLoadGroup, now_ms);
    }
    std::string items;
    items.reserve(static_cast<std::size_t>(messages) *
                  (message_.body.size() + 2 * properties->size()));
    for (std::int64_t i = 0; i < messages; ++i) {
      const auto own = client::property_text(message_, ids_.next(now_ms));
      protocol::append_batch_item(items, {message_.flag, message_.body, *own});
    }
    return client::send_batch_request(message_, std::move(items), *properties, queue, kLoadGroup,
                                      now_ms);
  }

  void on_answer(steady_clock::time_point begin, std::int64_t messages,
                 const protocol::MessageQueue& queue, const std::string& address,
                 Result<protocol::Command> answer) {
    if (ending_) return;
    --inflight_;
    auto receipt = answer ? client::parse_send_answer(*answer, queue, "broker " + address)
                          : Result<client::SendReceipt>(std::unexpected(answer.error()));
    if (receipt) {
      stats_.latency.record(std::chrono::duration_cast<microseconds>(steady_clock::now() - begin));
      stats_.messages += messages;
      stats_.bytes += messages * options_.body_bytes;
    } else {
      stats_.count_error(receipt.error().message);
      not_before_ = steady_clock::now() + kErrorPause;
    }
    pump();
  }

  runtime::Shard& shard_;
  const ProduceLoadOptions& options_;
  LoadStats& stats_;
  Watched<int>& busy_;
  std::int64_t left_;
  const std::uint32_t random_;
  client::RoundRobin queues_;
  protocol::UniqueIdGenerator ids_;
  std::unique_ptr<net::RemotingClient> client_;
  const steady_clock::duration period_;
  client::OutgoingMessage message_;
  int inflight_ = 0;
  bool ending_ = false;
  bool reported_ = false;
  steady_clock::time_point next_due_;
  steady_clock::time_point not_before_;
  std::unique_ptr<runtime::Timer> pause_;
};

ProduceLoad::ProduceLoad(ProduceLoadOptions options, std::vector<QueueAddress> queues)
    : options_(std::move(options)), busy_(options_.connections) {
  std::random_device random;
  workers_.start("produce", options_.threads, options_.connections, [&](auto& worker, int i) {
    worker.add(options_, busy_, count_for_connection(options_.count, options_.connections, i),
               random(), queues);
  });
}

ProduceLoad::~ProduceLoad() = default;

LoadStats ProduceLoad::take_stats() { return workers_.take_stats(); }

void ProduceLoad::set_queues(const std::vector<QueueAddress>& queues) {
  workers_.post_to_all([queues](Sender& sender) { sender.set_queues(queues); });
}

void ProduceLoad::finish() {
  workers_.post_to_all([](Sender& sender) { sender.stop(); });
  wait_done({}, steady_clock::now() + options_.timeout + std::chrono::seconds(1));
}

bool ProduceLoad::wait_done(const std::stop_token& stop, steady_clock::time_point until) {
  return busy_.wait(stop, until, [](int senders) { return senders == 0; });
}

}  // namespace gantry::cli
