// SPDX-License-Identifier: Apache-2.0
#include "http/http_server.h"

#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "errors/cause.h"
#include "http/browser_guard.h"
#include "http/listener.h"
#include "http/router.h"
#include "logging/log.h"

namespace gantry::http {
namespace {

constexpr Logger kLog("http");
constexpr Logger kAccess("access");
constexpr Logger kAudit("audit");

Cause cause_of_status(int status) {
  switch (status) {
    case 401:
      return Cause::kNoToken;
    case 404:
    case 405:
    case 415:
    case 501:
      return Cause::kUnsupportedRequest;
    case 413:
    case 414:
    case 431:
      return Cause::kRequestTooLarge;
    case 500:
      return Cause::kSystemFailure;
    case 503:
      return Cause::kBusy;
    default:
      return Cause::kMalformedRequest;
  }
}

// `text` must need no escapes in JSON.
Response error(int status, Cause cause, std::string_view text) {
  return {.status = status, .body = "{\"error\":\"" + numbered(cause, std::string(text)) + "\"}"};
}

Response error(int status, std::string_view text) {
  return error(status, cause_of_status(status), text);
}

}  // namespace

class HttpServer::Impl {
 public:
  explicit Impl(HttpServerOptions options) : options_(std::move(options)) {}

  Router& router() { return router_; }

  Result<int> listen(const std::string& address, int port) {
    if (listener_) return make_error(ErrorCode::kConflict, "http: already listening");
    browsers_ = {
        .serves_pages = options_.serves_pages,
        .is_on_loopback = address.starts_with("127.") || address == "::1" || address == "localhost",
        .own_names = options_.own_names};
    Listener::Service service{
        .lane_of = [this](const Request& in) { return router_.find(in.method, in.path).lane; },
        .serve = [this](Incoming& in) { return serve(in); },
        .refuse = [](int status, std::string_view why) { return error(status, why); }};
    listener_ = GANTRY_TRY(Listener::open(options_, std::move(service), address, port));
    return listener_->port();
  }

  void stop() { listener_.reset(); }

 private:
  Response serve(Incoming& in) const {
    try {
      return respond(in);
    } catch (...) {  // the exception's text may contain data that a client must not see
      kLog.error("handler failed method={} path={}", in.request.method, in.request.path);
      return error(500, "internal error");
    }
  }

  Response respond(Incoming& in) const {
    Request& request = in.request;
    if (request.path.size() > options_.path_bytes_max) return error(414, "path too long");
    if (in.headers["content-type"].starts_with("multipart/") ||
        in.headers.contains("content-encoding")) {
      return error(415, "neither multipart nor encoded bodies are accepted");
    }
    auto match = router_.find(request.method, request.path);
    if (match.handler == nullptr) {
      const std::string allowed = router_.allowed(request.path);
      Response refusal =
          allowed.empty() ? error(404, "not found") : error(405, "method not allowed");
      refusal.headers["Allow"] = allowed;
      return refusal;
    }
    const bool changes = request.method != "GET" && request.method != "HEAD";
    // Probes tell only whether the server is healthy, and monitors often pose as browsers.
    if (match.lane == Lane::kWorkers) {
      if (auto refusal = refusal_of_browser(in, changes)) return *std::move(refusal);
    }
    const Permit permit =
        changes ? permit_for(request.authorization, request.remote_address) : Permit::kNotNeeded;
    if (permit == Permit::kUnknown)
      return error(503, Cause::kNotServing, "the server is not serving");
    if (permit == Permit::kDenied) {
      kAccess.warn(refusals_, "{} {} refused: no valid token from={}", request.method, request.path,
                   request.remote_address);
      Response refusal =
          error(401, options_.tokens.empty()
                         ? "this request changes state: expected the token of a super user"
                         : "this request changes state: expected the token of httpTokenFile");
      refusal.headers["WWW-Authenticate"] = "Bearer";
      return refusal;
    }
    request.params = std::move(match.params);
    Response response = (*match.handler)(request);
    if (permit == Permit::kGranted) audit(request, response.status);
    if (request.encrypted && response.location.starts_with("http:")) {
      response.location.replace(0, response.location.find(':'), "https");
    }
    return response;
  }

  Permit permit_for(const std::string& authorization, const std::string& address) const {
    if (!options_.tokens.empty())
      return shows_token(authorization, options_.tokens) ? Permit::kGranted : Permit::kDenied;
    return options_.permit ? options_.permit(authorization, address) : Permit::kNotNeeded;
  }

  std::optional<Response> refusal_of_browser(Incoming& in, bool changes) const {
    const Request& request = in.request;
    const BrowserVerdict verdict = judge_browser({.changes = changes,
                                                  .encrypted = request.encrypted,
                                                  .host = request.host,
                                                  .origin = in.headers["origin"],
                                                  .fetch_site = in.headers["sec-fetch-site"],
                                                  .user_agent = in.headers["user-agent"]},
                                                 browsers_);
    if (verdict == BrowserVerdict::kAdmitted) return std::nullopt;
    const std::string_view why =
        verdict == BrowserVerdict::kForeignPage
            ? "pages of other sites may not change anything here"
            : "the host name may belong to another site: use the IP address or localhost";
    kAccess.warn(refusals_, "{} {} refused: {} from={}", request.method, request.path, why,
                 request.remote_address);
    return error(403, Cause::kFromWebPage, why);
  }

  // Does not log an identical PUT again, because sidecars repeat theirs every few seconds.
  void audit(const Request& in, int status) const {
    const std::string line =
        fmt::format("{} {} status={} from={}", in.method, in.path, status, in.remote_address);
    const std::scoped_lock lock(audit_mutex_);
    if (in.method == "PUT") {
      const std::string now = line + in.body;
      if (std::exchange(last_puts_[in.path], now) == now) return;
    } else {
      last_puts_.clear();
    }
    kAudit.info("{}", line);
  }

  mutable std::mutex audit_mutex_;
  mutable std::map<std::string, std::string> last_puts_;  // by path; guarded by audit_mutex_
  mutable RateLimit refusals_{1000};
  const HttpServerOptions options_;
  BrowserPolicy browsers_;  // set before the threads start
  Router router_;
  std::unique_ptr<Listener> listener_;  // last, because its threads use the members above
};

HttpServer::HttpServer(HttpServerOptions options) : impl_(std::make_unique<Impl>(options)) {}
HttpServer::~HttpServer() = default;

void HttpServer::get(std::string_view pattern, Handler handler, Lane lane) {
  impl_->router().add("GET", pattern, std::move(handler), lane);
}
void HttpServer::post(std::string_view pattern, Handler handler) {
  impl_->router().add("POST", pattern, std::move(handler));
}
void HttpServer::put(std::string_view pattern, Handler handler) {
  impl_->router().add("PUT", pattern, std::move(handler));
}
void HttpServer::del(std::string_view pattern, Handler handler) {
  impl_->router().add("DELETE", pattern, std::move(handler));
}

Result<int> HttpServer::listen(const std::string& address, int port) {
  return impl_->listen(address, port);
}

void HttpServer::stop() { impl_->stop(); }

}  // namespace gantry::http
