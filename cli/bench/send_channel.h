// SPDX-License-Identifier: Apache-2.0
// The transport from one sender of a ProduceLoad to the brokers. Used and destroyed on its shard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "base/result.h"
#include "cli/bench/produce_load.h"
#include "client/send_request.h"
#include "client/topic_queues.h"
#include "protocol/message_id.h"

namespace gantry::cli {

class SendChannel {
 public:
  using Done = std::move_only_function<void(const Result<void>&)>;

  virtual ~SendChannel() = default;
  // Sends `copies` of the message in one request. The body is the same in every call. `done` runs
  // once, never inside the call, unless the channel is destroyed first.
  virtual void send(const client::OutgoingMessage& message, std::int64_t copies,
                    const client::QueueAddress& target, std::int64_t now_ms, Done done) = 0;
};

// `options` must outlive the channel.
std::unique_ptr<SendChannel> make_remoting_sends(runtime::Shard& shard,
                                                 const ProduceLoadOptions& options,
                                                 protocol::UniqueIdGenerator ids);
std::unique_ptr<SendChannel> make_grpc_sends(runtime::Shard& shard,
                                             const ProduceLoadOptions& options,
                                             protocol::UniqueIdGenerator ids);

}  // namespace gantry::cli
