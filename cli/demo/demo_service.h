// SPDX-License-Identifier: Apache-2.0
// A consumer group of the demo, with one member that takes all queues. Owned by the main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/common/context.h"
#include "cli/demo/demo_connection.h"
#include "client/topic_queues.h"

namespace gantry::cli {

class DemoService {
 public:
  enum class Verdict : std::uint8_t {
    kDone,
    kFailed,  // the message is delivered twice more, and then becomes a dead letter
    kHangs,   // its queue stalls until somebody resets the group's offset
  };
  struct Options {
    std::string group, topic;
    std::string tags = "*";
    std::function<Verdict(const client::Message&)> work{};  // if empty, all messages succeed
  };

  // `context` must outlive the service.
  DemoService(Context& context, const std::string& broker, Options options);

  Result<void> send_heartbeat();
  // Consumes some pending messages. Another thread may call it, if only that one uses `context`.
  Result<void> consume();

 private:
  std::string tags_of(const std::string& topic) const;
  Result<void> consume(const client::QueueAddress& at);
  Result<void> tell(protocol::Command request);

  Context& context_;
  const Options options_;
  const std::vector<std::string> topics_;
  DemoConnection connection_;
  protocol::MessageQueueMap<std::int64_t> hanging_at_;
  std::size_t rounds_ = 0;
};

}  // namespace gantry::cli
