// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/grpc_channel.h"

#include <fmt/core.h>
#include <nghttp2/nghttp2.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <new>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "grpc_server/grpc_frames.h"

namespace gantry::cli {

struct GrpcChannel::Callbacks {
  static Call* call_of(void* channel, std::int32_t stream) {
    auto& calls = static_cast<GrpcChannel*>(channel)->calls_;
    const auto found = calls.find(static_cast<std::uint32_t>(stream));
    return found == calls.end() ? nullptr : &found->second;
  }

  static ssize_t read_request(nghttp2_session*, std::int32_t stream, std::uint8_t* out,
                              std::size_t room, std::uint32_t* flags, nghttp2_data_source*,
                              void* channel) {
    Call* const call = call_of(channel, stream);
    if (call == nullptr || call->unsent.empty()) return NGHTTP2_ERR_DEFERRED;
    const std::size_t bytes = call->unsent.copy(reinterpret_cast<char*>(out), room);
    call->unsent.erase(0, bytes);
    if (call->unsent.empty() && call->kind == Kind::kCall) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(bytes);
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_bytes, const std::uint8_t* value, std::size_t value_bytes,
                       std::uint8_t, void* channel) {
    Call* const call = call_of(channel, frame->hd.stream_id);
    if (call == nullptr) return 0;
    const std::string_view key(reinterpret_cast<const char*>(name), name_bytes);
    if (key == "grpc-status") call->status.assign(value, value + value_bytes);
    if (key == "grpc-message") call->status_text.assign(value, value + value_bytes);
    if (key == "grpc-status" && call->kind == Kind::kStream) end(channel, *call);
    return 0;
  }

  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t stream, const std::uint8_t* data,
                     std::size_t bytes, void* channel) {
    Call* const call = call_of(channel, stream);
    if (call == nullptr || !call->done) return 0;
    call->frames.append(reinterpret_cast<const char*>(data), bytes);
    if (std::string_view frames = call->frames;
        call->kind == Kind::kStream && grpc_server::take_frame(frames)) {
      static_cast<GrpcChannel*>(channel)->finish(*call, std::string_view(call->frames));
    }
    return 0;
  }

  static int on_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* channel) {
    if (Call* const call = call_of(channel, stream)) end(channel, *call);
    static_cast<GrpcChannel*>(channel)->calls_.erase(static_cast<std::uint32_t>(stream));
    return 0;
  }

  static void end(void* channel, Call& call) {
    GrpcChannel& self = *static_cast<GrpcChannel*>(channel);
    if (call.status == "0") return self.finish(call, std::string_view(call.frames));
    const std::string why = call.status.empty()
                                ? "the call ended without a gRPC status"
                                : fmt::format("gRPC status {} {}", call.status, call.status_text);
    self.finish(call, make_error(ErrorCode::kUnavailable,
                                 fmt::format("{}: {}", self.endpoint_.address, why)));
  }
};

GrpcChannel::GrpcChannel(runtime::Shard& shard, const GrpcEndpoint& endpoint,
                         std::chrono::milliseconds timeout)
    : endpoint_(endpoint),
      grpc_timeout_(fmt::format("{}m", std::min<std::int64_t>(timeout.count(), 99'999'999))),
      client_id_(fmt::format("gantry-bench@{:016x}", random_())),
      session_(nullptr, nghttp2_session_del),
      link_(shard, *this, endpoint.address, endpoint.layer, timeout) {}

GrpcChannel::~GrpcChannel() = default;

void GrpcChannel::begin_session() {
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_close);
  nghttp2_session* session = nullptr;
  const int status = nghttp2_session_client_new(&session, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  if (status != 0) throw std::bad_alloc();
  session_.reset(session);
  constexpr std::int32_t kWindowBytes = 1 << 20;  // as in gRPC for Java
  const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytes};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, &window, 1);
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kWindowBytes);
}

void GrpcChannel::update_signature() {
  const std::time_t second = system_clock().wall_ms() / 1000;
  if (std::exchange(signed_second_, second) == second) return;
  std::tm utc{};
  std::array<char, 32> text{};
  date_.assign(text.data(), std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ",
                                          ::gmtime_r(&second, &utc)));
  if (endpoint_.user.empty()) return;
  const std::string& password = endpoint_.user.password;
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned bytes = 0;
  HMAC(EVP_sha1(), password.data(), static_cast<int>(password.size()),
       reinterpret_cast<const unsigned char*>(date_.data()), date_.size(), digest.data(), &bytes);
  authorization_ =
      fmt::format("MQv2-HMAC-SHA1 Credential={}, SignedHeaders=x-mq-date-time, Signature=",
                  endpoint_.user.user);
  for (const unsigned char byte : std::span(digest).first(bytes)) {
    authorization_ += fmt::format("{:02X}", byte);
  }
}

void GrpcChannel::call(std::string_view method, std::string_view request, Done done, Kind kind) {
  if (!session_) begin_session();
  update_signature();
  const std::string path = fmt::format("/apache.rocketmq.v2.MessagingService/{}", method);
  const std::string request_id = fmt::format("{:016x}{:016x}", random_(), random_());
  std::vector<nghttp2_nv> headers;
  const auto add = [&](std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {  // nghttp2 copies them
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    headers.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  };
  add(":method", "POST");
  add(":scheme", endpoint_.layer ? "https" : "http");
  add(":authority", endpoint_.address);
  add(":path", path);
  add("content-type", "application/grpc");
  add("te", "trailers");
  add("x-mq-language", "JAVA");
  add("x-mq-protocol", "v2");
  add("x-mq-client-version", "5.2.0");
  add("x-mq-client-id", client_id_);
  add("x-mq-request-id", request_id);
  add("x-mq-date-time", date_);
  if (!authorization_.empty()) add("authorization", authorization_);
  if (kind == Kind::kCall) add("grpc-timeout", grpc_timeout_);

  Call call{.kind = kind, .done = std::move(done)};
  request.copy(grpc_server::append_frame(call.unsent, request.size()), request.size());
  const nghttp2_data_provider body{.source = {}, .read_callback = Callbacks::read_request};
  const std::int32_t stream = nghttp2_submit_request(session_.get(), nullptr, headers.data(),
                                                     headers.size(), &body, nullptr);
  link_.output();
  link_.expect_response();
  if (stream > 0) {
    calls_.emplace(static_cast<std::uint32_t>(stream), std::move(call));
    return;
  }
  // The call fails with the connection. Until then it is stored under an unused stream id.
  calls_.emplace(calls_.empty() ? 1U << 31 : std::max(1U << 31, calls_.rbegin()->first + 1),
                 std::move(call));
  link_.close_soon({ErrorCode::kUnavailable, nghttp2_strerror(stream)});
}

void GrpcChannel::finish(Call& call, const Result<std::string_view>& frames) {
  if (!call.done) return;
  link_.got_response();
  std::exchange(call.done, nullptr)(frames);
}

Result<std::size_t> GrpcChannel::on_input(std::span<char> bytes) {
  const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (nghttp2_session_mem_recv(session_.get(), data, bytes.size()) < 0) {
    return make_error(ErrorCode::kCorrupt, "the server does not speak HTTP/2");
  }
  link_.output();  // HTTP/2 may have to acknowledge something
  return bytes.size();
}

void GrpcChannel::before_write(std::string& output) {
  const std::uint8_t* frames = nullptr;
  for (ssize_t bytes = 0; (bytes = nghttp2_session_mem_send(session_.get(), &frames)) > 0;) {
    output.append(reinterpret_cast<const char*>(frames), static_cast<std::size_t>(bytes));
  }
}

void GrpcChannel::on_lost(const Error& error) {
  session_.reset();
  for (auto& [stream, call] : std::exchange(calls_, {})) {
    if (call.done) call.done(std::unexpected(error));
  }
}

}  // namespace gantry::cli
