// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/consume_load.h"

#include <algorithm>

#include "cli/bench/arrival_mark.h"
#include "client/message.h"
#include "client/pull_consumer.h"
#include "protocol/properties.h"
#include "runtime/shard.h"

namespace gantry::cli {

using client::PullConsumer;
using std::chrono::steady_clock;

// Pulls from some of the queues. Lives on the worker's shard.
class ConsumeLoad::Puller {
 public:
  Puller(runtime::Shard& shard, LoadStats& stats, const ConsumeLoadOptions& options,
         Watched<Progress>& progress, client::PullOptions pull, std::vector<Start> queues)
      : mark_prefix_(options.mark_prefix),
        progress_(progress),
        stats_(stats),
        queues_(std::move(queues)),
        consumer_(shard,
                  {.pull = std::move(pull),
                   .client_id = options.groups.empty() ? "" : "gantry-bench@" + options.mark_prefix,
                   .security = options.security},
                  events()) {}

  void start() {
    for (const Start& from : queues_) consumer_.add(from.queue, from.offset, from.stop_at);
  }

 private:
  PullConsumer::Events events() {
    PullConsumer::Events events;
    events.on_batch = [this](client::PulledBatch batch) {
      count(batch);
      return PullConsumer::Next::kPull;
    };
    events.on_error = [this](const client::QueueAddress&, const Error& error) {
      stats_.count_error(error.message);
    };
    events.on_end = [this](const protocol::MessageQueue&) {
      progress_.change([](Progress& progress) { --progress.queues_left; });
    };
    return events;
  }

  void count(const client::PulledBatch& batch) {
    const auto now = steady_clock::now();
    std::int64_t messages = 0;
    const auto read =
        client::for_each_record(batch.records, [&](const protocol::RecordView& record) {
          if (!mark_prefix_.empty()) {
            const auto mark = protocol::find_property(record.properties, kArrivalMark);
            const auto since = mark ? since_mark(mark_prefix_, *mark, now) : std::nullopt;
            if (!since) return;  // another producer sent this message
            stats_.end_to_end.record(*since);
          }
          ++messages;
          stats_.bytes += static_cast<std::int64_t>(record.body.size());
        });
    if (!read) stats_.count_error(read.error().message);
    stats_.messages += messages;
    stats_.latency.record(batch.took);
    progress_.change([&](Progress& progress) { progress.messages += messages; });
  }

  const std::string mark_prefix_;
  Watched<Progress>& progress_;
  LoadStats& stats_;
  const std::vector<Start> queues_;
  PullConsumer consumer_;
};

ConsumeLoad::ConsumeLoad(ConsumeLoadOptions options, const std::vector<Start>& queues)
    : options_(std::move(options)),
      progress_(Progress{.messages = 0, .queues_left = queues.size()}) {
  if (!options_.groups.empty()) {
    const int groups = static_cast<int>(options_.groups.size());
    workers_.start("consume", options_.threads, groups, [&](auto& worker, int i) {
      client::PullOptions pull = options_.pull;
      pull.group = options_.groups[static_cast<std::size_t>(i)];
      worker.add(options_, progress_, std::move(pull), queues);
    });
    return;
  }
  const int queue_count = static_cast<int>(queues.size());
  const int connections = std::clamp(options_.connections, 1, queue_count);
  workers_.start("consume", options_.threads, connections, [&](auto& worker, int first) {
    std::vector<Start> own;
    for (int i = first; i < queue_count; i += connections)
      own.push_back(queues[static_cast<std::size_t>(i)]);
    worker.add(options_, progress_, options_.pull, std::move(own));
  });
}

ConsumeLoad::~ConsumeLoad() = default;

LoadStats ConsumeLoad::take_stats() { return workers_.take_stats(); }

bool ConsumeLoad::wait_done(const std::stop_token& stop, steady_clock::time_point until) {
  return progress_.wait(stop, until, [this](const Progress& progress) {
    return (options_.count > 0 && progress.messages >= options_.count) || progress.queues_left == 0;
  });
}

bool ConsumeLoad::wait_count(std::int64_t count, const std::stop_token& stop,
                             steady_clock::time_point until) {
  return progress_.wait(stop, until,
                        [&](const Progress& progress) { return progress.messages >= count; });
}

}  // namespace gantry::cli
