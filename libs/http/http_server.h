// SPDX-License-Identifier: Apache-2.0
// A small HTTP/1.1 server for metrics, health and administration. Not for messages.
//
// One thread serves all connections: it reads requests and writes responses. Handlers run on a few
// workers, which see only complete requests, so no client can tie up a worker. Handlers reach a
// shard's data only through atomics, snapshots or the shard's mailbox.
//
// Limits: a connection serves one request. Bodies over 1 MiB are rejected with 413, paths over 1
// KiB with 414, and requests beyond `queued_max` waiting ones with 503. A request must arrive
// within `request_timeout`, and its response must be read within `answer_timeout`. Beyond
// `connections_max`, the oldest connection is closed to admit a new one.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/token.h"
#include "net/public_gate.h"
#include "tls/context.h"

namespace gantry::http {

struct Request {
  std::string method{};                         // GET, POST, PUT, DELETE
  std::string path{};                           // decoded, without the query
  std::map<std::string, std::string> params{};  // values of `{name}` parts of the pattern
  std::multimap<std::string, std::string> query{};
  std::string body{};
  std::string remote_address{};
  std::string host{};           // the Host header
  std::string authorization{};  // the Authorization header
  bool encrypted = false;

  bool has_query(const std::string& name) const { return query.contains(name); }
};

struct Response {
  int status = 200;
  std::string content_type = "application/json";
  std::string body{};
  std::string location{};                        // the Location header of a redirect, or empty
  std::map<std::string, std::string> headers{};  // further ones
};

using Handler = std::function<Response(const Request&)>;

// Selects the thread that runs a handler.
enum class Lane : std::uint8_t {
  kWorkers,  // the worker pool, for handlers that may take a while
  kProbes,   // a worker reserved for readiness probes
  kAtOnce,   // the connection thread, for liveness probes; the handler must never block
};

// Whether a request other than GET may run.
enum class Permit : std::uint8_t {
  kNotNeeded,
  kGranted,
  kDenied,
  kUnknown,  // the server cannot tell at the moment
};

struct HttpServerOptions {
  std::size_t threads = 2;      // for Lane::kWorkers
  std::size_t queued_max = 32;  // requests that wait for a thread, in each lane
  std::size_t connections_max = 128;
  std::size_t body_bytes_max = 1 << 20;
  std::size_t path_bytes_max = 1 << 10;
  std::size_t unfinished_bytes_max = 8 << 20;  // total over all incomplete requests
  std::size_t answer_bytes_max = 64 << 20;  // total over all responses; a single one may exceed it
  Tokens tokens{};     // if set, requests other than GET must present one of them
  tls::Context tls{};  // if set, the port serves HTTPS as well as HTTP
  // Judges requests other than GET if there are no `tokens`. Runs on a worker. May be empty.
  std::function<Permit(const std::string& authorization, const std::string& address)> permit{};
  net::PublicGate gate{};
  // If set, the server's own pages may change state, and its handlers must call is_own_host().
  bool serves_pages = false;
  std::vector<std::string> own_names{};  // DNS names that browsers may use, besides localhost
  std::chrono::milliseconds request_timeout{5000};
  std::chrono::milliseconds answer_timeout{30000};
};

// Register handlers, call listen(), and then stop() or destroy the server. Make all of these calls
// from one thread.
class HttpServer {
 public:
  explicit HttpServer(HttpServerOptions options = {});
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // A pattern is a path whose segments may be `{name}` (any non-empty segment) or, last,
  // `{name...}` (the rest). Literal segments win over named ones. The GET handler also serves HEAD.
  void get(std::string_view pattern, Handler handler, Lane lane = Lane::kWorkers);
  void post(std::string_view pattern, Handler handler);
  void put(std::string_view pattern, Handler handler);
  void del(std::string_view pattern, Handler handler);

  // Binds and starts serving on its own threads. Returns the bound port, which is useful for port
  // 0. Fails if the address is in use or unknown.
  Result<int> listen(const std::string& address, int port);

  // Stops accepting, finishes running handlers, joins the threads. Idempotent.
  void stop();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::http
