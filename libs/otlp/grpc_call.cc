// SPDX-License-Identifier: Apache-2.0
#include "otlp/grpc_call.h"

#include <curl/curl.h>
#include <fmt/core.h>
#include <openssl/ssl.h>

#include <array>
#include <memory>

#include "base/ascii.h"
#include "base/bytes.h"
#include "url/url.h"

namespace gantry::otlp {
namespace {

struct GrpcStatus {
  std::string code, message;
};

// libcurl passes trailers to the same callback as headers.
std::size_t on_header(char* data, std::size_t /*size*/, std::size_t bytes, void* target) {
  constexpr std::size_t kValueBytesMax = 256;
  const std::string_view line(data, bytes), name = line.substr(0, line.find(':'));
  const std::string_view value = trim(line.substr(std::min(name.size() + 1, bytes)));
  GrpcStatus& status = *static_cast<GrpcStatus*>(target);
  if (name == "grpc-status") status.code = value.substr(0, kValueBytesMax);
  if (name == "grpc-message") status.message = value.substr(0, kValueBytesMax);
  return bytes;
}

std::size_t discard_body(char* /*data*/, std::size_t /*size*/, std::size_t bytes,
                         void* /*target*/) {
  return bytes;
}

// Unlike libcurl's built-in paths, OpenSSL's follow SSL_CERT_FILE and SSL_CERT_DIR.
CURLcode trust_system_cas(CURL* /*curl*/, void* context, void* /*target*/) {
  const bool is_set = SSL_CTX_set_default_verify_paths(static_cast<SSL_CTX*>(context)) == 1;
  return is_set ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
}

}  // namespace

Result<Endpoint> Endpoint::parse(std::string_view text) {
  const auto parsed = url::parse((text.contains("://") ? "" : "https://") + std::string(text));
  if (!parsed || !parsed->is_origin()) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}': expected http://host:port or https://host:port", text));
  }
  return Endpoint{parsed->origin(), parsed->scheme == "https"};
}

Result<void> call_grpc(const Endpoint& endpoint, std::string_view path, const Headers& headers,
                       std::string_view message, std::chrono::milliseconds timeout) {
  [[maybe_unused]] static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> fields(
      curl_slist_append(nullptr, "content-type: application/grpc"), curl_slist_free_all);
  std::array<char, CURL_ERROR_SIZE> detail{};
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(curl_easy_init(),
                                                                   curl_easy_cleanup);
  if (!handle || !fields) return make_error(ErrorCode::kUnavailable, "out of memory");
  curl_slist_append(fields.get(), "te: trailers");
  for (const auto& [name, value] : headers)
    curl_slist_append(fields.get(), (value.empty() ? name + ";" : name + ": " + value).c_str());

  constexpr std::size_t kPrefixBytes = 5;  // a flag for compression, and the length
  std::string body(kPrefixBytes, '\0');
  store_be<std::uint32_t>(body.data() + 1, static_cast<std::uint32_t>(message.size()));
  body.append(message);
  const std::string url = endpoint.origin + std::string(path);
  GrpcStatus status;
  CURL* const curl = handle.get();
  curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE});
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_CAINFO, static_cast<const char*>(nullptr));
  curl_easy_setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, &trust_system_cas);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, fields.get());
  curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, curl_off_t{std::ssize(body)});
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.data());
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, &on_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &status);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &discard_body);
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail.data());
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, long{timeout.count()});
  const CURLcode code = curl_easy_perform(curl);
  if (status.code == "0") return {};
  long http_status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &http_status);
  // The exporter logs each error whose text is new, so leave out details that contain a duration.
  return make_error(
      ErrorCode::kUnavailable,
      !status.code.empty() ? fmt::format("gRPC status {} {}", status.code, status.message)
      : code == CURLE_PEER_FAILED_VERIFICATION
          ? fmt::format("its certificate is not trusted: {}", detail.data())
      : code == CURLE_SSL_CONNECT_ERROR
          ? "the TLS handshake failed; without TLS, the address must begin with http://"
      : code != CURLE_OK
          ? curl_easy_strerror(code)
          : fmt::format("the response has HTTP status '{}' and no gRPC status", http_status));
}

}  // namespace gantry::otlp
