// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_bucket.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <random>

#include "bucket/credentials.h"
#include "bucket/s3_text.h"
#include "io/file_system.h"
#include "secrets/secret_text.h"

namespace gantry::bucket {
namespace {

constexpr std::chrono::milliseconds kFirstBackoff{100}, kBackoffMax{5000};
// Two key files are not replaced at the same instant, and a token may expire in transit.
constexpr int kRejectedKeyRetries = 2;

struct S3Address {
  std::string scheme, host;  // "https://"; with the port and, if virtual-hosted, the bucket
  std::string root;          // "/BUCKET" in path style
  std::string prefix;        // of all keys, with a final '/'
  std::string region;
  Headers encryption;  // of each PUT
};

struct S3Request {
  const char* method;
  std::string path;     // encoded
  std::string query{};  // encoded, and sorted as the signature requires
  Headers headers{};
  std::string_view body{};
};

class S3Bucket final : public Bucket {
 public:
  S3Bucket(S3Address address, CredentialSource::Read keys, std::string ca_bundle, Options options)
      : address_(std::move(address)),
        options_(std::move(options)),
        credentials_(std::move(keys)),
        http_(std::move(ca_bundle), options_.attempt_timeout, options_.pause) {}

  Result<void> put(const std::string& name, std::string_view bytes) override {
    S3Request request{"PUT", path_of(name), {}, address_.encryption, bytes};
    request.headers["content-type"] = "application/octet-stream";
    GANTRY_TRY(send(request));
    return {};
  }

  Result<std::string> get(const std::string& name) override {
    auto response = send({"GET", path_of(name)});
    if (!response) return std::unexpected(std::move(response).error());
    return std::move(response->body);
  }

  Result<std::string> get_range(const std::string& name, std::int64_t at,
                                std::int64_t bytes) override {
    auto response = send(
        {"GET", path_of(name), {}, {{"range", fmt::format("bytes={}-{}", at, at + bytes - 1)}}});
    if (!response) return std::unexpected(std::move(response).error());
    std::string& body = response->body;
    if (response->status == 200 && std::ssize(body) >= at) {  // the server has ignored the range
      body = body.substr(static_cast<std::size_t>(at), static_cast<std::size_t>(bytes));
    }
    if (std::ssize(body) == bytes) return std::move(body);
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("the object {} is shorter than {} bytes", name, at + bytes));
  }

  Result<bool> has(const std::string& name) override {
    const auto response = send({"HEAD", path_of(name)});
    if (response || response.error().code == ErrorCode::kNotFound) return response.has_value();
    return std::unexpected(response.error());
  }

  Result<void> remove(const std::string& name) override {
    const auto response = send({"DELETE", path_of(name)});
    if (response || response.error().code == ErrorCode::kNotFound) return {};
    return std::unexpected(response.error());
  }

  Result<std::vector<Object>> list(const std::string& folder) override {
    constexpr std::string_view kEntry = "<Contents>";
    const std::string prefix = address_.prefix + folder;
    std::vector<Object> objects;
    for (std::string token;;) {
      std::string query = "list-type=2&prefix=" + percent_encoded(prefix);
      if (!token.empty()) query = "continuation-token=" + percent_encoded(token) + '&' + query;
      const auto page = send({"GET", address_.root.empty() ? "/" : address_.root, query});
      if (!page) return std::unexpected(page.error());
      const std::string_view xml = page->body;
      for (auto at = xml.find(kEntry); at != xml.npos; at = xml.find(kEntry, at + 1)) {
        const std::string key = xml_text(xml.substr(at), "Key");
        if (!key.starts_with(prefix) || key.ends_with('/')) continue;
        const std::string size = xml_text(xml.substr(at), "Size");
        objects.push_back({key.substr(address_.prefix.size())});
        std::from_chars(size.data(), size.data() + size.size(), objects.back().bytes);
      }
      if (xml_text(xml, "IsTruncated") != "true") break;
      const std::string before = std::exchange(token, xml_text(xml, "NextContinuationToken"));
      if (token.empty() || token == before) {
        return make_error(ErrorCode::kIo, "the bucket's listing does not say where it continues");
      }
    }
    std::ranges::sort(objects, {}, &Object::name);
    return objects;
  }

 private:
  std::string path_of(const std::string& name) const {
    return address_.root + '/' + percent_encoded(address_.prefix + name, true);
  }

  // Signature Version 4.
  HttpRequest signed_request(const S3Request& request, const Credentials& keys) const {
    const std::string now = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(std::time(nullptr)));
    const std::string day = now.substr(0, now.find('T')), content = sha256_hex(request.body);
    Headers headers = request.headers;
    headers.insert(
        {{"host", address_.host}, {"x-amz-content-sha256", content}, {"x-amz-date", now}});
    if (!keys.token.empty()) headers["x-amz-security-token"] = keys.token;
    if (needs_md5_ && request.method == std::string_view("PUT")) {
      headers["content-md5"] = md5_base64(request.body);
    }
    std::string lines, names;
    for (const auto& [name, value] : headers) {
      lines += fmt::format("{}:{}\n", name, value);
      names += names.empty() ? name : ';' + name;
    }
    const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method,
                                              request.path, request.query, lines, names, content);
    const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, address_.region);
    std::string key = "AWS4" + keys.secret;
    for (const std::string& part :
         {day, address_.region, std::string("s3"), std::string("aws4_request")}) {
      key = hmac_sha256(key, part);
    }
    const std::string signature = hmac_sha256(
        key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", now, scope, sha256_hex(canonical)));
    headers["authorization"] =
        fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                    keys.key_id, scope, names, hex(signature));
    const std::string url = address_.scheme + address_.host + request.path;
    return {request.method, request.query.empty() ? url : url + '?' + request.query,
            std::move(headers), request.body};
  }

  void count(const S3Request& request, const Result<HttpResponse>& response) const {
    Traffic* const traffic = options_.traffic;
    if (traffic == nullptr) return;
    const std::string_view method = request.method;
    ++(method == "PUT" ? traffic->puts : method == "GET" ? traffic->gets : traffic->others);
    if (!response || (response->status >= 300 && response->status != 404)) ++traffic->failures;
    traffic->uploaded_bytes += std::ssize(request.body);
    if (response) traffic->downloaded_bytes += std::ssize(response->body);
  }

  // Decides whether the request is repeated.
  ErrorCode classify(const HttpRequest& request, const HttpResponse& response,
                     const Credentials& keys, int& rejections) {
    const std::string code = xml_text(response.body, "Code");
    const int status = response.status;
    if (code == "NoSuchKey" || (request.method == "HEAD" && status == 404)) {
      return ErrorCode::kNotFound;
    }
    if (status == 416) return ErrorCode::kCorrupt;
    if (code == "ExpiredToken" || code == "InvalidToken" || code == "InvalidAccessKeyId" ||
        code == "SignatureDoesNotMatch" || (request.method == "HEAD" && status / 100 == 4)) {
      credentials_.invalidate();
      if (!keys.is_fixed && ++rejections <= kRejectedKeyRetries) return ErrorCode::kUnavailable;
    }
    // Object Lock requires this digest. Other buckets are spared its cost.
    if (status == 400 && request.method == "PUT" && !request.headers.contains("content-md5") &&
        (response.body.contains("MD5") || response.body.contains("Md5"))) {
      needs_md5_ = true;
      return ErrorCode::kUnavailable;
    }
    const bool is_transient = (status >= 500 && status != 501) || status == 408 || status == 429 ||
                              code == "RequestTimeout" || code == "OperationAborted";
    return is_transient ? ErrorCode::kUnavailable : ErrorCode::kIo;
  }

  Result<HttpResponse> send_once(const S3Request& request, int& rejections) {
    const auto keys = credentials_.get(http_);
    if (!keys) return std::unexpected(keys.error());
    const HttpRequest sent = signed_request(request, *keys);
    auto response = http_.send(sent);
    count(request, response);
    if (!response || response->status / 100 == 2) return response;
    std::string message =
        fmt::format("{} {}: {} {} {}", sent.method, sent.url, response->status,
                    xml_text(response->body, "Code"), xml_text(response->body, "Message"));
    const std::string& region = response->bucket_region;
    if (!region.empty() && region != address_.region) {
      message.insert(0, fmt::format("the bucket is in the region {}, so set AWS_REGION: ", region));
    }
    return make_error(classify(sent, *response, *keys, rejections), std::move(message));
  }

  Result<HttpResponse> send(const S3Request& request) {
    thread_local std::minstd_rand jitter(std::random_device{}());
    const auto end = std::chrono::steady_clock::now() + options_.retry_for;
    if (!options_.pause(std::chrono::milliseconds(0))) {
      return make_error(ErrorCode::kUnavailable, "the request was cancelled");
    }
    int rejections = 0;
    for (auto backoff = kFirstBackoff;; backoff = std::min(2 * backoff, kBackoffMax)) {
      auto response = send_once(request, rejections);
      if (response || response.error().code != ErrorCode::kUnavailable) return response;
      const std::chrono::milliseconds wait(
          std::uniform_int_distribution(backoff.count() / 2, backoff.count())(jitter));
      if (std::chrono::steady_clock::now() + wait > end || !options_.pause(wait)) return response;
    }
  }

  const S3Address address_;
  const Options options_;
  CredentialSource credentials_;
  HttpTransfers http_;
  std::atomic<bool> needs_md5_{false};
};

// AWS's wildcard certificate covers only one label.
bool is_dns_label(std::string_view bucket) {
  return std::ranges::all_of(
      bucket, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; });
}

Result<S3Address> address_of(const std::string& place, const Variables& variables) {
  S3Address address;
  address.region = first_variable(variables, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (address.region.empty()) address.region = "us-east-1";
  const std::string of_aws = fmt::format("https://s3.{}.amazonaws.com", address.region);
  const auto url = endpoint_of(variables, "AWS_ENDPOINT_URL_S3", of_aws);
  if (!url) return std::unexpected(url.error());
  const std::string style = first_variable(variables, {"AWS_S3_ADDRESSING_STYLE"});
  if (!style.empty() && style != "path" && style != "virtual") {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("AWS_S3_ADDRESSING_STYLE is '{}'; expected path or virtual", style));
  }
  const std::string bucket = place.substr(0, place.find('/'));
  address.prefix = (place + '/').substr(bucket.size() + 1);
  address.scheme = url->substr(0, url->find("//") + 2);
  address.host = url->substr(address.scheme.size());
  if (style.empty() ? *url == of_aws && is_dns_label(bucket) : style == "virtual") {
    address.host = percent_encoded(bucket) + '.' + address.host;
  } else {
    address.root = '/' + percent_encoded(bucket);
  }
  for (const auto& [name, header] :
       {std::pair("AWS_S3_SERVER_SIDE_ENCRYPTION", "x-amz-server-side-encryption"),
        std::pair("AWS_S3_SSE_KMS_KEY_ID", "x-amz-server-side-encryption-aws-kms-key-id")}) {
    const std::string value = first_variable(variables, {name});
    if (!value.empty()) address.encryption[header] = value;
  }
  return address;
}

}  // namespace

Result<std::unique_ptr<Bucket>> open_s3_bucket(const std::string& place, Options options) {
  auto address = address_of(place, options.variables);
  if (!address) return std::unexpected(std::move(address).error());
  auto keys = CredentialSource::choose(options.variables, address->region);
  if (!keys) return std::unexpected(std::move(keys).error());
  std::string ca_bundle = first_variable(options.variables, {"AWS_CA_BUNDLE"});
  if (!ca_bundle.empty() && address->scheme == "https://") {
    if (const auto file = io::posix_file_system().open(ca_bundle, io::OpenMode::kRead); !file) {
      return make_error(ErrorCode::kInvalidArgument, "AWS_CA_BUNDLE: " + file.error().message);
    }
  }
  secrets::forbid_core_files();
  return std::make_unique<S3Bucket>(*std::move(address), *std::move(keys), std::move(ca_bundle),
                                    std::move(options));
}

}  // namespace gantry::bucket
