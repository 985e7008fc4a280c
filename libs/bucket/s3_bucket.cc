// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_bucket.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <random>
#include <set>

#include "bucket/credentials.h"
#include "bucket/s3_hosts.h"
#include "bucket/s3_replies.h"
#include "bucket/s3_text.h"
#include "io/file_system.h"
#include "secrets/secret_text.h"
#include "url/url.h"

namespace gantry::bucket {
namespace {

constexpr std::chrono::milliseconds kFirstBackoff{100}, kBackoffMax{5000};
// Two key files are not replaced at the same instant, and a token may expire in transit.
constexpr int kRejectedKeyRetries = 2;
constexpr int kRedirectsMax = 5;
constexpr std::int64_t kSkewSecondsMax = 60;

struct S3Address {
  url::Url endpoint;
  std::string bucket;
  std::string origin;  // with the bucket in its host, if virtual-hosted
  std::string root;    // "/BUCKET" in path style
  std::string prefix;  // for all keys; ends with '/'
  std::string region;
  Headers encryption;  // sent with each PUT
};

struct S3Request {
  const char* method;
  std::string path;     // encoded
  std::string query{};  // encoded, and sorted as the signature requires
  Headers headers{};
  std::string_view body{};
  std::size_t expected_bytes = 0;
  // Validates a successful response. If it returns kUnavailable, the request is retried.
  std::function<Result<void>(HttpResponse&)> accept{};
};

// The adjustments that earlier attempts have made to a request.
struct S3Attempt {
  std::string origin, path;
  bool uses_crc = false;  // instead of a signed hash of the body
  std::int64_t skew_s = 0;
  int rejections = 0, redirects = 0;
};

Result<void> accept_unless_error(const HttpResponse& response) {
  if (!is_error_page(response.body)) return {};
  return make_error(ErrorCode::kUnavailable,
                    "the response is an error page " + xml_text(response.body, "Code"));
}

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
    request.accept = accept_unless_error;
    GANTRY_TRY(send(request));
    return {};
  }

  Result<std::string> get(const std::string& name) override {
    S3Request request{"GET", path_of(name)};
    // An object may look like an error page, but only an object has these headers.
    request.accept = [](const HttpResponse& got) {
      const bool is_object = got.headers.contains("etag") || got.headers.contains("last-modified");
      return is_object ? Result<void>() : accept_unless_error(got);
    };
    auto response = GANTRY_TRY(send(request));
    return std::move(response.body);
  }

  Result<std::string> get_range(const std::string& name, std::int64_t at,
                                std::int64_t bytes) override {
    std::string all;
    while (std::ssize(all) < bytes) {  // a server may send less than the range
      const std::int64_t from = at + std::ssize(all), left = bytes - std::ssize(all);
      auto response =
          send({.method = "GET",
                .path = path_of(name),
                .headers = {{"range", fmt::format("bytes={}-{}", from, from + left - 1)}},
                .expected_bytes = static_cast<std::size_t>(left),
                .accept = [&](HttpResponse& got) { return cut_to_range(got, from, left); }});
      if (!response) return std::unexpected(std::move(response).error());
      if (std::ssize(response->body) == bytes) return std::move(response->body);
      all += response->body;
    }
    return all;
  }

  Result<bool> has(const std::string& name) override {
    const auto response = send({"HEAD", path_of(name)});
    if (response || response.error().code == ErrorCode::kNotFound) return response.has_value();
    return std::unexpected(response.error());
  }

  Result<void> remove(const std::string& name) override {
    const auto response =
        send({.method = "DELETE", .path = path_of(name), .accept = accept_unless_error});
    if (response || response.error().code == ErrorCode::kNotFound) return {};
    return std::unexpected(response.error());
  }

  Result<std::vector<Object>> list(const std::string& folder) override {
    const std::string prefix = address_.prefix + folder;
    std::vector<Object> objects;
    Result<ListingPage> page;
    S3Request request{"GET", address_.root.empty() ? "/" : address_.root};
    request.accept = [&](const HttpResponse& got) -> Result<void> {
      page = parse_listing(got.body);
      if (!page) return std::unexpected(page.error());
      return {};
    };
    std::set<std::string> asked;
    do {
      if (!asked.insert(page->next).second) {
        return make_error(ErrorCode::kIo, "the bucket's listing does not say where it continues");
      }
      std::set<std::string> query{"list-type=2", "prefix=" + url::encoded(prefix)};
      if (!page->next.empty()) query.insert(page->next);
      request.query = fmt::format("{}", fmt::join(query, "&"));
      GANTRY_TRY(send(request));
      for (const auto& [key, bytes] : page->objects) {
        if (key.starts_with(prefix) && !key.ends_with('/'))
          objects.push_back({key.substr(address_.prefix.size()), bytes});
      }
    } while (!page->next.empty());
    std::ranges::sort(objects, {}, &Object::name);
    objects.erase(std::ranges::unique(objects, {}, &Object::name).begin(), objects.end());
    return objects;
  }

  bool is_remote() const override { return true; }

 private:
  std::string path_of(const std::string& name) const {
    return address_.root + '/' + encoded_path(address_.prefix + name);
  }

  // Signature Version 4. Debian 12's libcurl would sign wrongly (ADR 0065).
  HttpRequest signed_request(const S3Request& request, const S3Attempt& attempt,
                             const Credentials& keys) const {
    const std::string now =
        fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(std::time(nullptr) + attempt.skew_s));
    const std::string day = now.substr(0, now.find('T'));
    const std::string content = attempt.uses_crc ? "UNSIGNED-PAYLOAD" : sha256_hex(request.body);
    const std::string host = attempt.origin.substr(attempt.origin.find("//") + 2);
    Headers headers = request.headers;
    headers.insert({{"host", host}, {"x-amz-content-sha256", content}, {"x-amz-date", now}});
    if (attempt.uses_crc) headers["x-amz-checksum-crc32"] = crc32_base64(request.body);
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
                                              attempt.path, request.query, lines, names, content);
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
    const std::string url = attempt.origin + attempt.path;
    return {request.method, request.query.empty() ? url : url + '?' + request.query,
            std::move(headers), request.body, request.expected_bytes};
  }

  void count(const S3Request& request, const Result<HttpResponse>& response) const {
    Traffic* const traffic = options_.traffic;
    if (traffic == nullptr) return;
    const std::string_view method = request.method;
    ++(method == "PUT" ? traffic->puts : method == "GET" ? traffic->gets : traffic->others);
    if (!response ||
        (response->status >= 300 && response->status != 307 && response->status != 404))
      ++traffic->failures;
    traffic->uploaded_bytes += std::ssize(request.body);
    if (response) traffic->downloaded_bytes += std::ssize(response->body);
  }

  // The target must be the same object: any other page could pass for a successful write.
  bool follow(std::string_view location, const S3Request& request, S3Attempt& attempt) const {
    const auto to =
        url::parse((location.starts_with('/') ? attempt.origin : "") + std::string(location));
    if (!to || ++attempt.redirects > kRedirectsMax ||
        !may_redirect(address_.endpoint, address_.bucket, *to)) {
      return false;
    }
    const std::string path = encoded_path(url::form_decoded(to->path));
    if (!path.ends_with(request.path.substr(address_.root.size()))) return false;
    attempt.origin = to->origin();
    attempt.path = path;
    return true;
  }

  // Decides whether the request is retried.
  ErrorCode classify(const HttpRequest& request, const HttpResponse& response,
                     const Credentials& keys, S3Attempt& attempt) {
    const std::string code = xml_text(response.body, "Code");
    const int status = response.status;
    if (code == "NoSuchKey" || (request.method == "HEAD" && status == 404)) {
      return ErrorCode::kNotFound;
    }
    if (status == 416) return ErrorCode::kCorrupt;
    // Servers have several codes for a wrong time, and the response to HEAD has none.
    if ((status == 400 || status == 401 || status == 403) && response.date_s) {
      const std::int64_t skew_s = *response.date_s - std::time(nullptr);
      if (std::abs(skew_s - attempt.skew_s) > kSkewSecondsMax) {
        skew_s_ = skew_s;
        return ErrorCode::kUnavailable;
      }
    }
    if (code == "RequestTimeTooSkewed" || code == "RequestExpired") return ErrorCode::kUnavailable;
    const bool is_bad_key = code == "ExpiredToken" || code == "InvalidToken" ||
                            code == "TokenRefreshRequired" || code == "InvalidAccessKeyId";
    if (is_bad_key || code == "SignatureDoesNotMatch" ||
        (request.method == "HEAD" && status / 100 == 4)) {
      credentials_.invalidate();
      if (!keys.is_fixed && ++attempt.rejections <= kRejectedKeyRetries)
        return ErrorCode::kUnavailable;
    }
    // Object Lock requires this digest. Other buckets are spared its cost.
    if (status == 400 && request.method == "PUT" && !request.headers.contains("content-md5") &&
        (response.body.contains("MD5") || response.body.contains("Md5"))) {
      needs_md5_ = true;
      return ErrorCode::kUnavailable;
    }
    const bool is_transient = is_transient_reply(status, code);
    // Some servers do not support CRCs, and a bucket's policy may require a signed body.
    if (attempt.uses_crc && !is_bad_key && (status == 400 || status == 403 || status == 501) &&
        (!is_transient || code == "XAmzContentSHA256Mismatch")) {
      attempt.uses_crc = false;
      return ErrorCode::kUnavailable;
    }
    return is_transient ? ErrorCode::kUnavailable : ErrorCode::kIo;
  }

  Result<HttpResponse> send_once(const S3Request& request, S3Attempt& attempt) {
    const auto keys = GANTRY_TRY(credentials_.get(http_));
    attempt.skew_s = skew_s_;
    const HttpRequest sent = signed_request(request, attempt, keys);
    auto response = http_.send(sent);
    count(request, response);
    if (!response) return response;
    if (response->status / 100 == 2) {
      const Result<void> accepted = request.accept ? request.accept(*response) : Result<void>();
      if (accepted) return response;
      if (options_.traffic != nullptr) ++options_.traffic->failures;
      return make_error(accepted.error().code,
                        fmt::format("{} {}: {}", sent.method, sent.url, accepted.error().message));
    }
    const std::string_view location =
        response->status / 100 == 3 ? response->header("location") : "";
    if (!location.empty() && follow(location, request, attempt)) return send_once(request, attempt);
    std::string message =
        fmt::format("{} {}: {} {} {}", sent.method, sent.url, response->status,
                    xml_text(response->body, "Code"), xml_text(response->body, "Message"));
    if (!location.empty()) {
      message += fmt::format("; the redirect to {} is not followed",
                             location.substr(0, location.find('?')));
    }
    const std::string_view region = response->header("x-amz-bucket-region");
    if (!region.empty() && region != address_.region) {
      message.insert(0, fmt::format("the bucket is in the region {}, so set AWS_REGION: ", region));
    }
    return make_error(classify(sent, *response, keys, attempt), std::move(message));
  }

  Result<HttpResponse> send(const S3Request& request) {
    thread_local std::minstd_rand jitter(std::random_device{}());
    const auto end = std::chrono::steady_clock::now() + options_.retry_for;
    if (!options_.pause(std::chrono::milliseconds(0))) {
      return make_error(ErrorCode::kUnavailable, "the request was cancelled");
    }
    // TLS authenticates the body, so a CRC is enough, at a fraction of the cost of SHA-256.
    const bool tries_crc =
        address_.endpoint.scheme == "https" && !request.body.empty() && !refuses_crc_;
    S3Attempt attempt;
    attempt.uses_crc = tries_crc;
    for (auto backoff = kFirstBackoff;; backoff = std::min(2 * backoff, kBackoffMax)) {
      attempt.origin = address_.origin;
      attempt.path = request.path;
      attempt.redirects = 0;
      auto response = send_once(request, attempt);
      if (response && tries_crc && !attempt.uses_crc) refuses_crc_ = true;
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
  std::atomic<bool> needs_md5_{false}, refuses_crc_{false};
  std::atomic<std::int64_t> skew_s_{0};  // how far the server's clock is ahead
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
  const std::string of_aws = aws_endpoint("s3", address.region);
  const auto url = GANTRY_TRY(endpoint_of(variables, "AWS_ENDPOINT_URL_S3", of_aws));
  const std::string style = first_variable(variables, {"AWS_S3_ADDRESSING_STYLE"});
  if (!style.empty() && style != "path" && style != "virtual") {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("AWS_S3_ADDRESSING_STYLE is '{}'; expected path or virtual", style));
  }
  const std::string bucket = place.substr(0, place.find('/'));
  const auto endpoint = url::parse(url);
  if (!endpoint) return make_error(ErrorCode::kInvalidArgument, "AWS_REGION is no region's name");
  address.endpoint = *endpoint;
  address.bucket = bucket;
  address.prefix = (place + '/').substr(bucket.size() + 1);
  address.origin = url;
  if (style.empty() ? url == of_aws && is_dns_label(bucket) : style == "virtual") {
    address.origin.insert(url.find("//") + 2, url::encoded(bucket) + '.');
  } else {
    address.root = '/' + url::encoded(bucket);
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
  auto address = GANTRY_TRY(address_of(place, options.variables));
  auto keys = GANTRY_TRY(CredentialSource::choose(options.variables, address.region));
  std::string ca_bundle = first_variable(options.variables, {"AWS_CA_BUNDLE"});
  if (!ca_bundle.empty() && address.endpoint.scheme == "https") {
    if (const auto file = io::posix_file_system().open(ca_bundle, io::OpenMode::kRead); !file) {
      return make_error(ErrorCode::kInvalidArgument, "AWS_CA_BUNDLE: " + file.error().message);
    }
  }
  secrets::forbid_core_files();
  return std::make_unique<S3Bucket>(std::move(address), std::move(keys), std::move(ca_bundle),
                                    std::move(options));
}

}  // namespace gantry::bucket
