// SPDX-License-Identifier: Apache-2.0
#include "otlp/grpc_call.h"

#include <fmt/core.h>
#include <netdb.h>
#include <nghttp2/nghttp2.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "base/ascii.h"
#include "base/bytes.h"
#include "tls/context.h"

namespace gantry::otlp {
namespace {

using std::chrono::milliseconds;
using Bio = std::unique_ptr<BIO, decltype(&BIO_free_all)>;

std::unexpected<Error> failure(std::string why) {
  ERR_clear_error();
  return make_error(ErrorCode::kUnavailable, std::move(why));
}

// Each later read and write of the socket also waits for at most `timeout`.
Result<Bio> connect_socket(const Endpoint& endpoint, milliseconds timeout) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int code =
          ::getaddrinfo(endpoint.host.c_str(), endpoint.port.c_str(), &hints, &found)) {
    return failure(::gai_strerror(code));
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> addresses(found, ::freeaddrinfo);
  const timeval limit{.tv_sec = timeout.count() / 1000, .tv_usec = timeout.count() % 1000 * 1000};
  int error = 0;
  for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
    const int fd = ::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0 &&
        ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
        ::connect(fd, at->ai_addr, at->ai_addrlen) == 0) {
      return Bio(BIO_new_socket(fd, BIO_CLOSE), BIO_free_all);
    }
    error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    if (fd >= 0) ::close(fd);
  }
  return failure(std::strerror(error));
}

Result<Bio> start_tls(Bio socket, std::string host) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  if (!context) return failure("TLS cannot be set up");
  GANTRY_TRY(tls::require_trust(*context, {.name = host}));
  Bio secured(BIO_new_ssl(context.get(), 1), BIO_free_all);
  SSL* ssl = nullptr;
  if (!secured || BIO_ctrl(secured.get(), BIO_C_GET_SSL, 0, static_cast<void*>(&ssl)) != 1) {
    return failure("TLS cannot be set up");
  }
  constexpr std::array<unsigned char, 3> kHttp2 = {2, 'h', '2'};
  SSL_set_alpn_protos(ssl, kHttp2.data(), kHttp2.size());
  SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data());
  BIO_push(secured.get(), socket.release());
  if (SSL_do_handshake(ssl) == 1) return secured;
  const long verdict = SSL_get_verify_result(ssl);
  return failure(
      verdict != X509_V_OK
          ? fmt::format("its certificate is not trusted: {}",
                        X509_verify_cert_error_string(verdict))
          : "the TLS handshake failed; without TLS, the address must begin with http://");
}

// The state of the only stream.
struct Call {
  std::string_view unsent;
  std::string http_status{}, grpc_status{}, grpc_message{};
  bool is_closed = false;

  static ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* out, std::size_t room,
                           std::uint32_t* flags, nghttp2_data_source*, void* self) {
    std::string_view& rest = static_cast<Call*>(self)->unsent;
    const std::size_t bytes = std::min(room, rest.size());
    std::memcpy(out, rest.data(), bytes);
    rest.remove_prefix(bytes);
    if (rest.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(bytes);
  }
  static int on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                       std::size_t name_bytes, const std::uint8_t* value, std::size_t value_bytes,
                       std::uint8_t, void* self) {
    constexpr std::size_t kValueBytesMax = 256;
    Call& call = *static_cast<Call*>(self);
    const std::string key(name, name + name_bytes);
    const std::string text(value, value + std::min(value_bytes, kValueBytesMax));
    if (key == ":status") call.http_status = text;
    if (key == "grpc-status") call.grpc_status = text;
    if (key == "grpc-message") call.grpc_message = text;
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t, std::uint32_t, void* self) {
    static_cast<Call*>(self)->is_closed = true;
    return 0;
  }
};

using Session = std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)>;

Result<Session> begin_session(Call& call, Headers fields) {
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0) return failure("out of memory");
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Call::on_header);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Call::on_close);
  nghttp2_session* made = nullptr;
  const int status = nghttp2_session_client_new(&made, callbacks, &call);
  nghttp2_session_callbacks_del(callbacks);
  if (status != 0) return failure(nghttp2_strerror(status));
  Session session(made, nghttp2_session_del);
  std::vector<nghttp2_nv> pairs;
  for (auto& [name, value] : fields) {
    std::ranges::transform(name, name.begin(), to_lower_ascii);
    pairs.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                     reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                     NGHTTP2_NV_FLAG_NONE});
  }
  const nghttp2_data_provider body{.source = {}, .read_callback = Call::read_body};
  if (nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, nullptr, 0) != 0 ||
      nghttp2_submit_request(made, nullptr, pairs.data(), pairs.size(), &body, nullptr) < 0) {
    return failure("the request cannot be encoded");
  }
  return session;
}

Result<void> exchange_frames(BIO& link, nghttp2_session& session, const Call& call,
                             milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::array<std::uint8_t, 16384> input{};
  while (!call.is_closed) {
    if (std::chrono::steady_clock::now() > deadline) return failure("the call timed out");
    const std::uint8_t* frames = nullptr;
    std::string output;
    for (ssize_t bytes = 0; (bytes = nghttp2_session_mem_send(&session, &frames)) > 0;) {
      output.append(frames, frames + bytes);
    }
    for (std::size_t done = 0, written = 0; done < output.size(); done += written) {
      if (BIO_write_ex(&link, output.data() + done, output.size() - done, &written) != 1) {
        return failure("the connection was closed, or the call timed out");
      }
    }
    std::size_t bytes = 0;
    if (BIO_read_ex(&link, input.data(), input.size(), &bytes) != 1) {
      return failure("the connection was closed, or the call timed out");
    }
    if (nghttp2_session_mem_recv(&session, input.data(), bytes) < 0) {
      return failure("the server does not speak HTTP/2");
    }
  }
  return {};
}

}  // namespace

Result<Endpoint> Endpoint::parse(std::string_view text) {
  Endpoint endpoint;
  endpoint.uses_tls = !text.starts_with("http://");
  std::string_view rest = text;
  if (!endpoint.uses_tls || text.starts_with("https://")) rest.remove_prefix(text.find("//") + 2);
  if (rest.ends_with('/')) rest.remove_suffix(1);
  const std::size_t colon = rest.ends_with(']') ? std::string_view::npos : rest.rfind(':');
  endpoint.port = colon != std::string_view::npos ? rest.substr(colon + 1)
                  : endpoint.uses_tls             ? "443"
                                                  : "80";
  rest = rest.substr(0, colon);
  endpoint.host =
      rest.starts_with('[') && rest.ends_with(']') ? rest.substr(1, rest.size() - 2) : rest;
  if (endpoint.host.empty() || endpoint.host.contains('/') || endpoint.port.empty() ||
      endpoint.port.find_first_not_of("0123456789") != std::string::npos) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}': expected http://host:port or https://host:port", text));
  }
  return endpoint;
}

Result<void> call_grpc(const Endpoint& endpoint, std::string_view path, const Headers& headers,
                       std::string_view message, milliseconds timeout) {
  auto link = connect_socket(endpoint, timeout);
  if (link && endpoint.uses_tls) link = start_tls(*std::move(link), endpoint.host);
  if (!link) return std::unexpected(std::move(link).error());

  constexpr std::size_t kPrefixBytes = 5;  // not compressed, and the length
  std::string body(kPrefixBytes, '\0');
  store_be<std::uint32_t>(body.data() + 1, static_cast<std::uint32_t>(message.size()));
  body.append(message);
  const std::string host = endpoint.host.contains(':') ? "[" + endpoint.host + "]" : endpoint.host;
  Headers fields = {{":method", "POST"},
                    {":scheme", endpoint.uses_tls ? "https" : "http"},
                    {":authority", host + ":" + endpoint.port},
                    {":path", std::string(path)},
                    {"content-type", "application/grpc"},
                    {"te", "trailers"}};
  fields.insert(fields.end(), headers.begin(), headers.end());
  Call call{.unsent = body};
  const auto session = GANTRY_TRY(begin_session(call, std::move(fields)));
  GANTRY_TRY(exchange_frames(**link, *session, call, timeout));
  if (call.grpc_status == "0") return {};
  return failure(
      call.grpc_status.empty()
          ? fmt::format("the response has HTTP status '{}' and no gRPC status", call.http_status)
          : fmt::format("gRPC status {} {}", call.grpc_status, call.grpc_message));
}

}  // namespace gantry::otlp
