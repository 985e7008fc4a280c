// SPDX-License-Identifier: Apache-2.0
#include <cassert>
#include <utility>

#include "cli/bench/grpc_channel.h"
#include "cli/bench/grpc_messages.h"
#include "cli/bench/send_channel.h"

namespace gantry::cli {
namespace {

class GrpcSends final : public SendChannel {
 public:
  GrpcSends(runtime::Shard& shard, const ProduceLoadOptions& options,
            protocol::UniqueIdGenerator ids)
      : ids_(std::move(ids)), channel_(shard, options.grpc, options.timeout) {}

  void send(const client::OutgoingMessage& message, std::int64_t copies,
            const client::QueueAddress& target, std::int64_t now_ms, Done done) override {
    assert(copies == 1);
    channel_.call("SendMessage",
                  grpc_send_request(message, ids_.next(now_ms), target.queue, now_ms),
                  [done = std::move(done)](const Result<std::string_view>& frames) mutable {
                    done(parse_grpc_status(frames));
                  });
  }

 private:
  protocol::UniqueIdGenerator ids_;
  GrpcChannel channel_;
};

}  // namespace

std::unique_ptr<SendChannel> make_grpc_sends(runtime::Shard& shard,
                                             const ProduceLoadOptions& options,
                                             protocol::UniqueIdGenerator ids) {
  return std::make_unique<GrpcSends>(shard, options, std::move(ids));
}

}  // namespace gantry::cli
