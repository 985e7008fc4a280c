// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/produce_load.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <random>

#include "base/clock.h"
#include "cli/bench/arrival_mark.h"
#include "cli/bench/load_stats.h"
#include "cli/bench/send_channel.h"
#include "client/send_request.h"
#include "protocol/message_id.h"
#include "runtime/shard.h"

namespace gantry::cli {
namespace {

using client::QueueAddress;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

// All senders share the list, in which neighbours belong to different brokers and topics.
using SharedQueues = std::shared_ptr<const std::vector<QueueAddress>>;

SharedQueues interleaved(std::vector<QueueAddress> queues) {
  return std::make_shared<std::vector<QueueAddress>>(client::RoundRobin(std::move(queues)).all());
}

// Returns printable bytes that do not compress well.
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
         Watched<int>& busy, int index, std::uint32_t random, std::string body, SharedQueues queues)
      : shard_(shard),
        options_(options),
        stats_(stats),
        busy_(busy),
        left_(options.count > 0 ? count_for_connection(options.count, options.connections, index)
                                : INT64_MAX),
        index_(index),
        random_(random),
        queues_(std::move(queues)),
        next_queue_(random),
        channel_((options.grpc.address.empty() ? make_remoting_sends : make_grpc_sends)(
            shard, options, make_ids(random))),
        period_(options.rate > 0 ? std::chrono::duration_cast<steady_clock::duration>(
                                       std::chrono::duration<double>(options.connections *
                                                                     options.batch / options.rate))
                                 : steady_clock::duration{}) {
    message_.body = std::move(body);
    if (!options.mark_prefix.empty()) message_.properties.emplace_back(kArrivalMark, "");
    message_.properties.insert(message_.properties.end(), options.properties.begin(),
                               options.properties.end());
  }

  void start() {
    if (!options_.is_application) begin_sending();
  }

  int index() const { return index_; }

  // The message has no arrival mark, so consumers do not count it.
  void connect(Watched<int>& connected) {
    client::OutgoingMessage first;
    first.body = message_.body;
    channel_->send(
        first, 1, next_queue(), system_clock().wall_ms(),
        [this, &connected](const Result<void>& sent) {
          if (!sent) stats_.count_error(sent.error().message);
          connected.change([&](int& count) { count = sent && count >= 0 ? count + 1 : -1; });
        });
  }

  void begin_sending() {
    // The connections take turns, so that together they send at even intervals.
    next_due_ = steady_clock::now() + period_ / options_.connections * index_;
    pump(steady_clock::now());
  }

  void stop() {
    left_ = 0;
    pause_.reset();
    report_if_idle();
  }
  void set_queues(SharedQueues queues) { queues_ = std::move(queues); }

 private:
  const QueueAddress& next_queue() { return (*queues_)[next_queue_++ % queues_->size()]; }

  void report_if_idle() {
    if (left_ > 0 || inflight_ > 0 || reported_) return;
    reported_ = true;
    busy_.change([](int& senders) { --senders; });
  }

  void pump(steady_clock::time_point now) {
    report_if_idle();
    if (now < not_before_) {
      pump_at(not_before_);
      return;
    }
    while (left_ > 0 && inflight_ < options_.inflight) {
      if (period_.count() == 0) {
        send(now);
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
    pause_ = shard_.at(when, [this] { pump(steady_clock::now()); });
  }

  void send(steady_clock::time_point begin) {
    const std::int64_t messages = std::min<std::int64_t>(left_, options_.batch);
    left_ -= messages;
    ++inflight_;
    if (!options_.mark_prefix.empty()) {
      message_.properties.front().second = arrival_mark(options_.mark_prefix, begin);
    }
    if (options_.is_application) {
      constexpr unsigned kTags = 4;
      message_.tag = fmt::format("tag{}", random_() % kTags);
      message_.keys = {fmt::format("key-{}-{}", index_, random_())};
    }
    const std::int64_t now_ms = system_clock().wall_ms();
    if (options_.deliver_after.count() > 0) {
      message_.deliver_at_ms = now_ms + options_.deliver_after.count();
    }
    channel_->send(
        message_, messages, next_queue(), now_ms,
        [this, begin, messages](const Result<void>& sent) { on_answer(begin, messages, sent); });
  }

  void on_answer(steady_clock::time_point begin, std::int64_t messages, const Result<void>& sent) {
    --inflight_;
    const auto now = steady_clock::now();
    if (sent) {
      stats_.latency.record(std::chrono::duration_cast<microseconds>(now - begin));
      stats_.messages += messages;
      stats_.bytes += messages * options_.body_bytes;
    } else {
      stats_.count_error(sent.error().message);
      not_before_ = now + kErrorPause;
    }
    pump(now);
  }

  runtime::Shard& shard_;
  const ProduceLoadOptions& options_;
  LoadStats& stats_;
  Watched<int>& busy_;
  std::int64_t left_;
  const int index_;
  std::minstd_rand random_;
  SharedQueues queues_;
  std::size_t next_queue_;
  const std::unique_ptr<SendChannel> channel_;
  const steady_clock::duration period_;
  client::OutgoingMessage message_;
  int inflight_ = 0;
  bool reported_ = false;
  steady_clock::time_point next_due_;
  steady_clock::time_point not_before_;
  std::unique_ptr<runtime::Timer> pause_;
};

ProduceLoad::ProduceLoad(ProduceLoadOptions options, std::vector<QueueAddress> queues)
    : options_(std::move(options)), busy_(options_.connections) {
  std::random_device random;
  const std::string body = make_body(options_.body_bytes, random());
  const SharedQueues shared = interleaved(std::move(queues));
  workers_.start("produce", options_.threads, options_.connections, [&](auto& worker, int i) {
    worker.add(options_, busy_, i, random(), body, shared);
  });
}

ProduceLoad::~ProduceLoad() = default;

void ProduceLoad::connect_and_start(const std::stop_token& stop) {
  constexpr int kAtOnce = 32;
  bool is_well = true;
  for (int first = 0; is_well && first < options_.connections; first += kAtOnce) {
    const int end = std::min(first + kAtOnce, options_.connections);
    workers_.post_to_all([this, first, end](Sender& sender) {
      if (sender.index() >= first && sender.index() < end) sender.connect(connected_);
    });
    connected_.wait(stop, steady_clock::now() + 2 * options_.timeout, [&](int count) {
      is_well = count == end;
      return is_well || count < 0;
    });
  }
  workers_.post_to_all([](Sender& sender) { sender.begin_sending(); });
}

LoadStats ProduceLoad::take_stats() { return workers_.take_stats(); }

void ProduceLoad::set_queues(const std::vector<QueueAddress>& queues) {
  workers_.post_to_all(
      [shared = interleaved(queues)](Sender& sender) { sender.set_queues(shared); });
}

void ProduceLoad::finish() {
  workers_.post_to_all([](Sender& sender) { sender.stop(); });
  wait_done({}, steady_clock::now() + options_.timeout + std::chrono::seconds(1));
}

bool ProduceLoad::wait_done(const std::stop_token& stop, steady_clock::time_point until) {
  return busy_.wait(stop, until, [](int senders) { return senders == 0; });
}

}  // namespace gantry::cli
