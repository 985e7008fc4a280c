// SPDX-License-Identifier: Apache-2.0
// A consumer that replies to requests: it sends each body back to its sender, through the broker
// that delivered it. Runs on its own shard.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/bench/consume_load.h"
#include "cli/bench/load_stats.h"
#include "client/pull_consumer.h"
#include "protocol/command.h"
#include "protocol/record.h"
#include "runtime/shard.h"

namespace gantry::net {
class RemotingClient;
}

namespace gantry::cli {

// The property that tells a client which of its requests a reply is for.
inline constexpr const char* kCorrelationId = "CORRELATION_ID";

class Replier {
 public:
  // Replies only to clients whose names start with `askers`. Starts at once.
  Replier(std::chrono::milliseconds timeout, std::string askers,
          const net::ClientSecurity& security, const std::vector<ConsumeLoad::Start>& queues);
  ~Replier();
  Replier(const Replier&) = delete;
  Replier& operator=(const Replier&) = delete;

  // Adds only the errors since the last call. Replies are counted where they arrive.
  void take_stats(LoadStats& into);

 private:
  client::PullConsumer::Events events();
  void reply(const protocol::RecordView& request, const std::string& broker);
  void count(const std::string& address, const Result<protocol::Command>& answer);

  const std::chrono::milliseconds timeout_;
  const std::string askers_;
  std::map<std::string, std::string> addresses_;  // by broker name
  runtime::Shard shard_{"reply"};
  LoadStats errors_;
  bool ending_ = false;
  std::unique_ptr<net::RemotingClient> client_;
  std::unique_ptr<client::PullConsumer> consumer_;
};

}  // namespace gantry::cli
