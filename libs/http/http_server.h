// SPDX-License-Identifier: Apache-2.0
// A small HTTP/1.1 server for metrics, health and administration. Not for messages.
//
// One thread has all connections: it reads requests and writes answers. Handlers run on a few
// workers, which only ever see complete requests, so no client can keep a worker. Handlers reach a
// shard's data only through atomics, snapshots or the shard's mailbox.
//
// Limits: a connection serves one request. Bodies over 1 MiB are refused with 413, paths over 1 KiB
// with 414; while `queued_max` requests wait for a worker, others are refused with 503. A request
// has `request_timeout` to arrive, its answer `answer_timeout` to be taken. Beyond
// `connections_max` the connection that has been open longest is closed to make room for a new one.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/token.h"
#include "tls/context.h"

namespace gantry::http {

struct Request {
  std::string method{};                         // GET, POST, PUT, DELETE
  std::string path{};                           // decoded, without the query
  std::map<std::string, std::string> params{};  // values of `{name}` parts of the pattern
  std::multimap<std::string, std::string> query{};
  std::string body{};
  std::string remote_address{};
  std::string host{};           // the header Host
  std::string authorization{};  // the header Authorization
  bool encrypted = false;

  bool has_query(const std::string& name) const { return query.contains(name); }
};

struct Response {
  int status = 200;
  std::string content_type = "application/json";
  std::string body{};
  std::string location{};  // header Location of a redirection; empty: none
};

using Handler = std::function<Response(const Request&)>;

// Who runs a handler.
enum class Lane : std::uint8_t {
  kWorkers,  // the workers: for whatever may take a while
  kProbes,   // a worker that nothing else can take: readiness
  kAtOnce,   // the thread that has the connections: liveness. The handler must never wait.
};

struct HttpServerOptions {
  std::size_t threads = 2;      // of Lane::kWorkers
  std::size_t queued_max = 32;  // requests that wait for a thread, in each lane
  std::size_t connections_max = 128;
  std::size_t body_bytes_max = 1 << 20;
  std::size_t path_bytes_max = 1 << 10;
  std::size_t unfinished_bytes_max = 8 << 20;  // of all requests that are not complete
  std::size_t answer_bytes_max = 64 << 20;     // of all answers, unless it is a single one
  Tokens tokens{};     // requests other than GET must show one of them; empty: none
  tls::Context tls{};  // with it, the port serves HTTPS as well as HTTP
  std::chrono::milliseconds request_timeout{5000};
  std::chrono::milliseconds answer_timeout{30000};
};

// Register handlers, then `listen`, then `stop` (or destroy). Registration and listen/stop belong
// to one thread.
class HttpServer {
 public:
  explicit HttpServer(HttpServerOptions options = {});
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // A pattern is a path whose parts may be `{name}` (any one non-empty part) or, last, `{name...}`
  // (the rest). Literal parts win over named ones. HEAD is answered through GET.
  void get(std::string_view pattern, Handler handler, Lane lane = Lane::kWorkers);
  void post(std::string_view pattern, Handler handler);
  void put(std::string_view pattern, Handler handler);
  void del(std::string_view pattern, Handler handler);

  // Binds and starts serving on own threads; returns the port (useful for port 0). Errors: address
  // in use or unknown.
  Result<int> listen(const std::string& address, int port);

  // Stops accepting, finishes running handlers, joins the threads. Idempotent.
  void stop();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::http
