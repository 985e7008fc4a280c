// SPDX-License-Identifier: Apache-2.0
#include "bucket/http_transfer.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <cstdio>

namespace gantry::bucket {
namespace {

constexpr long kConnectSeconds = 10, kStalledSeconds = 30, kBufferBytes = 256 << 10;
constexpr std::size_t kResponseBytesMax = INT32_MAX;

struct Transfer {
  std::string_view body;
  const Pause& pause;
  std::size_t sent = 0;
  HttpResponse response{};

  static std::size_t on_read(char* out, std::size_t /*one*/, std::size_t size, void* self) {
    Transfer& transfer = *static_cast<Transfer*>(self);
    const std::size_t count = transfer.body.copy(out, size, transfer.sent);
    transfer.sent += count;
    return count;
  }

  // libcurl starts over if the server has closed an idle connection.
  static int on_seek(void* self, curl_off_t at, int origin) {
    Transfer& transfer = *static_cast<Transfer*>(self);
    if (origin != SEEK_SET || at > std::ssize(transfer.body)) return CURL_SEEKFUNC_FAIL;
    transfer.sent = static_cast<std::size_t>(at);
    return CURL_SEEKFUNC_OK;
  }

  static std::size_t on_write(char* bytes, std::size_t /*one*/, std::size_t size, void* self) {
    std::string& received = static_cast<Transfer*>(self)->response.body;
    if (received.size() + size > kResponseBytesMax) return 0;
    received.append(bytes, size);
    return size;
  }

  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<Transfer*>(self)->pause(std::chrono::milliseconds(0)) ? 0 : 1;
  }
};

void set_body(CURL* curl, const HttpRequest& request, Transfer& transfer) {
  if (request.method == "HEAD") curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  if (request.method == "PUT" || request.method == "POST") {
    curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, kBufferBytes);
    curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE, curl_off_t{std::ssize(request.body)});
  }
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl, CURLOPT_READFUNCTION, &Transfer::on_read);
  curl_easy_setopt(curl, CURLOPT_SEEKFUNCTION, &Transfer::on_seek);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &Transfer::on_write);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &Transfer::on_progress);
  for (const CURLoption option :
       {CURLOPT_READDATA, CURLOPT_SEEKDATA, CURLOPT_WRITEDATA, CURLOPT_XFERINFODATA}) {
    curl_easy_setopt(curl, option, &transfer);
  }
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
}

void read_headers(CURL* curl, HttpResponse& response) {
  for (curl_header* header = curl_easy_nextheader(curl, CURLH_HEADER, -1, nullptr);
       header != nullptr; header = curl_easy_nextheader(curl, CURLH_HEADER, -1, header)) {
    response.headers[boost::to_lower_copy(std::string(header->name))] = header->value;
  }
  const auto date_s = curl_getdate(std::string(response.header("date")).c_str(), nullptr);
  if (date_s > 0) response.date_s = date_s;
}

bool is_transient(CURLcode code) {
  return code != CURLE_PEER_FAILED_VERIFICATION && code != CURLE_SSL_CACERT_BADFILE &&
         code != CURLE_URL_MALFORMAT && code != CURLE_WRITE_ERROR;
}

}  // namespace

HttpTransfers::HttpTransfers(std::string ca_bundle, std::chrono::milliseconds timeout, Pause pause)
    : ca_bundle_(std::move(ca_bundle)), timeout_(timeout), pause_(std::move(pause)) {
  [[maybe_unused]] static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
}

HttpTransfers::~HttpTransfers() {
  for (void* const curl : idle_) curl_easy_cleanup(curl);
}

Result<HttpResponse> HttpTransfers::send(const HttpRequest& request) {
  CURL* curl = nullptr;
  if (const std::scoped_lock lock(mutex_); !idle_.empty()) {
    curl = idle_.back();
    idle_.pop_back();
  }
  if (curl == nullptr) curl = curl_easy_init();
  if (curl == nullptr) return make_error(ErrorCode::kIo, "libcurl cannot be initialised");

  Transfer transfer{request.body, pause_};
  transfer.response.body.reserve(request.expected_bytes);
  std::array<char, CURL_ERROR_SIZE> detail{};
  curl_slist* headers = nullptr;
  for (const auto& [name, value] : request.headers) {
    headers = curl_slist_append(headers, fmt::format("{}: {}", name, value).c_str());
  }
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);  // the path must stay as it was signed
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
  curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, kBufferBytes);
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail.data());
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, long{timeout_.count()});
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, kStalledSeconds);
  if (!ca_bundle_.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, ca_bundle_.c_str());
    curl_easy_setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  set_body(curl, request, transfer);

  const CURLcode code = curl_easy_perform(curl);
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  transfer.response.status = static_cast<int>(status);
  read_headers(curl, transfer.response);
  curl_easy_reset(curl);  // keeps its connections
  curl_slist_free_all(headers);
  {
    const std::scoped_lock lock(mutex_);
    idle_.push_back(curl);
  }
  // A server that rejects a request may close the connection before it has read the body.
  const bool is_refusal =
      status >= 300 && code != CURLE_PARTIAL_FILE &&
      (!transfer.response.body.empty() || transfer.response.headers.contains("location"));
  if (code == CURLE_OK || is_refusal) {
    return std::move(transfer.response);
  }
  return make_error(is_transient(code) ? ErrorCode::kUnavailable : ErrorCode::kIo,
                    fmt::format("{} {} has failed: {}", request.method, request.url,
                                detail[0] != '\0' ? detail.data() : curl_easy_strerror(code)));
}

}  // namespace gantry::bucket
