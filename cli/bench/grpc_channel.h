// SPDX-License-Identifier: Apache-2.0
// Calls RocketMQ's MessagingService over one HTTP/2 connection, with the headers of the Java
// client. Constructed on any thread; used and destroyed on its shard.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <string_view>

#include "access/credentials.h"
#include "base/result.h"
#include "cli/bench/link.h"

struct nghttp2_session;

namespace gantry::cli {

struct GrpcEndpoint {
  std::string address;  // "host:port"
  net::StreamLayer layer;
  access::Credentials user;
};

class GrpcChannel final : private Link::Handler {
 public:
  // Receives the response's messages, each with its gRPC prefix. Runs once, never inside call().
  // Does not run if the channel is destroyed first.
  using Done = std::move_only_function<void(const Result<std::string_view>& frames)>;
  // A stream stays open, and its first message is the response.
  enum class Kind : std::uint8_t { kCall, kStream };

  // `endpoint` must outlive the channel.
  GrpcChannel(runtime::Shard& shard, const GrpcEndpoint& endpoint,
              std::chrono::milliseconds timeout);
  ~GrpcChannel() override;
  GrpcChannel(const GrpcChannel&) = delete;
  GrpcChannel& operator=(const GrpcChannel&) = delete;

  void call(std::string_view method, std::string_view request, Done done, Kind kind = Kind::kCall);

 private:
  struct Call {
    Kind kind = Kind::kCall;
    Done done{};  // empty once it has run
    std::string unsent{};
    std::string frames{};
    std::string status{};
    std::string status_text{};
  };
  struct Callbacks;

  Result<std::size_t> on_input(std::span<char> bytes) override;
  void before_write(std::string& output) override;
  void on_lost(const Error& error) override;
  void begin_session();
  void update_signature();
  void finish(Call& call, const Result<std::string_view>& frames);

  const GrpcEndpoint& endpoint_;
  const std::string grpc_timeout_;
  std::mt19937_64 random_{std::random_device{}()};
  const std::string client_id_;
  std::int64_t signed_second_ = 0;
  std::string date_;
  std::string authorization_;
  std::map<std::uint32_t, Call> calls_;  // by stream
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
  Link link_;
};

}  // namespace gantry::cli
