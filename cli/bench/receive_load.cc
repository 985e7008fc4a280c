// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/receive_load.h"

#include <set>
#include <utility>

#include "cli/bench/arrival_mark.h"
#include "cli/bench/grpc_messages.h"

namespace gantry::cli {
namespace {

constexpr std::chrono::milliseconds kReceivePoll{15'000};

// The queue id -1 stands for all queues of a broker.
std::vector<protocol::MessageQueue> whole_brokers(const std::vector<client::QueueAddress>& queues) {
  std::set<protocol::MessageQueue> found;
  for (const client::QueueAddress& at : queues) {
    found.insert({at.queue.topic, at.queue.broker_name, -1});
  }
  return {found.begin(), found.end()};
}

}  // namespace

// The consumer of one group. Lives on the worker's shard.
class ReceiveLoad::Receiver {
 public:
  Receiver(runtime::Shard& shard, LoadStats& stats, ReceiveLoad& load, std::string group)
      : shard_(shard),
        stats_(stats),
        load_(load),
        group_(std::move(group)),
        pauses_(load.sources_.size()),
        channel_(shard, load.options_.grpc, kReceivePoll + load.options_.timeout) {}

  void start() {
    channel_.call(
        "Telemetry", grpc_consumer_settings(group_, load_.sources_, kReceivePoll),
        [this](const Result<std::string_view>& frames) {
          if (const auto status = parse_grpc_status(frames); !status) return fail(status.error());
          for (std::size_t i = 0; i < pauses_.size(); ++i) receive(i, Poll::kFirst);
        },
        GrpcChannel::Kind::kStream);
  }

 private:
  enum class Poll : std::uint8_t { kFirst, kWaiting };

  void receive(std::size_t source, Poll poll) {
    const auto wait = poll == Poll::kFirst ? std::chrono::milliseconds(1) : kReceivePoll;
    channel_.call("ReceiveMessage", grpc_receive_request(group_, load_.sources_[source], wait),
                  [this, source, poll, begin = std::chrono::steady_clock::now()](
                      const Result<std::string_view>& frames) {
                    on_received(source, begin, parse_grpc_deliveries(frames));
                    if (poll == Poll::kWaiting) return;
                    load_.progress_.change([](Progress& progress) { --progress.first_polls_left; });
                  });
  }

  void on_received(std::size_t source, std::chrono::steady_clock::time_point begin,
                   const Result<std::vector<GrpcDelivery>>& deliveries) {
    if (!deliveries) {
      fail(deliveries.error());
      pauses_[source] =
          shard_.after(kErrorPause, [this, source] { receive(source, Poll::kWaiting); });
      return;
    }
    const auto now = std::chrono::steady_clock::now();
    for (const GrpcDelivery& delivery : *deliveries) {
      const auto since = since_mark(load_.options_.mark_prefix, delivery.mark, now);
      if (since) stats_.end_to_end.record(*since);
      acknowledge(load_.sources_[source].topic, delivery, since.has_value());
    }
    if (!deliveries->empty()) {
      stats_.latency.record(std::chrono::duration_cast<std::chrono::microseconds>(now - begin));
    }
    receive(source, Poll::kWaiting);
  }

  void acknowledge(const std::string& topic, const GrpcDelivery& delivery, bool counts) {
    channel_.call(
        "AckMessage", grpc_ack_request(group_, topic, delivery),
        [this, counts, bytes = delivery.body_bytes](const Result<std::string_view>& frames) {
          if (const auto status = parse_grpc_status(frames); !status) return fail(status.error());
          if (!counts) return;
          ++stats_.messages;
          stats_.bytes += static_cast<std::int64_t>(bytes);
          load_.progress_.change([](Progress& progress) { ++progress.messages; });
        });
  }

  void fail(const Error& error) {
    stats_.count_error(error.message);
    load_.progress_.change([](Progress& progress) { progress.has_failed = true; });
  }

  runtime::Shard& shard_;
  LoadStats& stats_;
  ReceiveLoad& load_;
  const std::string group_;
  std::vector<std::unique_ptr<runtime::Timer>> pauses_;  // by source
  GrpcChannel channel_;
};

ReceiveLoad::ReceiveLoad(ReceiveLoadOptions options,
                         const std::vector<client::QueueAddress>& queues)
    : options_(std::move(options)),
      sources_(whole_brokers(queues)),
      progress_(Progress{.first_polls_left = sources_.size() * options_.groups.size()}) {
  workers_.start("receive", options_.threads, static_cast<int>(options_.groups.size()),
                 [&](auto& worker, int i) {
                   worker.add(*this, options_.groups[static_cast<std::size_t>(i)]);
                 });
}

ReceiveLoad::~ReceiveLoad() = default;

LoadStats ReceiveLoad::take_stats() { return workers_.take_stats(); }

void ReceiveLoad::wait_started(const std::stop_token& stop) {
  // The channel's own timeouts expire earlier.
  progress_.wait(stop, std::chrono::steady_clock::now() + 3 * (kReceivePoll + options_.timeout),
                 [](const Progress& progress) {
                   return progress.first_polls_left == 0 || progress.has_failed;
                 });
}

bool ReceiveLoad::wait_count(std::int64_t count, const std::stop_token& stop,
                             std::chrono::steady_clock::time_point until) {
  return progress_.wait(stop, until,
                        [&](const Progress& progress) { return progress.messages >= count; });
}

}  // namespace gantry::cli
