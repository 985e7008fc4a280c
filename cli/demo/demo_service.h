// SPDX-License-Identifier: Apache-2.0
// A consumer group of the demo, with one member that takes all queues. Owned by the main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/common/context.h"
#include "client/topic_queues.h"

namespace gantry::cli {

class DemoService {
 public:
  // False: the message is given back. It comes twice more, and then it is a dead letter.
  using Work = std::function<bool(const client::Message&)>;

  DemoService(const Context& parent, std::string group, std::string topic, Work work);

  Result<void> send_heartbeat(const std::string& broker);
  // Consumes some of what is waiting.
  Result<void> consume();

 private:
  Result<void> consume(const client::QueueAddress& at);
  Result<void> tell(const std::string& broker, protocol::Command request);

  Context context_;
  const std::string group_;
  const std::vector<std::string> topics_;
  const Work work_;
};

}  // namespace gantry::cli
