// SPDX-License-Identifier: Apache-2.0
// Runs a PullConsumer on its own shard for the main thread. Pulled messages arrive in a mailbox
// that holds at most one batch per queue. Constructed, used and destroyed on one thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <variant>

#include "client/pull_consumer.h"
#include "runtime/shard.h"

namespace gantry::cli {

class PullLoop {
 public:
  struct Failed {
    client::QueueAddress queue;
    Error error;
  };
  struct Ended {
    protocol::MessageQueue queue;
  };
  using Event = std::variant<client::PulledBatch, Failed, Ended>;

  explicit PullLoop(client::PullConsumer::Options options);
  ~PullLoop();
  PullLoop(const PullLoop&) = delete;
  PullLoop& operator=(const PullLoop&) = delete;

  // As PullConsumer::add.
  void add(const client::QueueAddress& queue, std::int64_t offset,
           std::optional<std::int64_t> stop_at);
  // Resumes pulling the queue. Call it after processing a PulledBatch.
  void resume(const protocol::MessageQueue& queue);
  // Returns nullopt if `until` passes or `stop` is requested first.
  std::optional<Event> next(const std::stop_token& stop,
                            std::chrono::steady_clock::time_point until);

 private:
  void push(Event event);

  std::mutex mutex_;
  std::condition_variable_any arrived_;
  std::deque<Event> events_;
  runtime::Shard shard_{"pull"};
  std::unique_ptr<client::PullConsumer> consumer_;  // on shard_
};

}  // namespace gantry::cli
