// SPDX-License-Identifier: Apache-2.0
// The few messages of apache.rocketmq.v2.MessagingService that a benchmark needs, in Protobuf's
// wire format. Pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/send_request.h"
#include "protocol/message_queue.h"

namespace gantry::cli {

// Views into a response.
struct GrpcDelivery {
  std::string_view id;
  std::string_view receipt;
  std::string_view mark;  // see arrival_mark.h
  std::size_t body_bytes = 0;
};

std::string grpc_send_request(const client::OutgoingMessage& message, std::string_view id,
                              const protocol::MessageQueue& queue, std::int64_t now_ms);
// The Telemetry command that introduces a simple consumer.
std::string grpc_consumer_settings(std::string_view group,
                                   const std::vector<protocol::MessageQueue>& queues,
                                   std::chrono::milliseconds poll);
std::string grpc_receive_request(std::string_view group, const protocol::MessageQueue& queue,
                                 std::chrono::milliseconds poll);
std::string grpc_ack_request(std::string_view group, std::string_view topic,
                             const GrpcDelivery& delivery);

// `frames` is a response as GrpcChannel returns it. Both fail unless its status is OK.
Result<void> parse_grpc_status(const Result<std::string_view>& frames);
Result<std::vector<GrpcDelivery>> parse_grpc_deliveries(const Result<std::string_view>& frames);

}  // namespace gantry::cli
