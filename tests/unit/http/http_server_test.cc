// SPDX-License-Identifier: Apache-2.0
// The server over loopback, spoken to with plain sockets, so that also what a well-behaved client
// would never send can be sent.
#include "http/http_server.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <latch>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "http/health.h"
#include "http/http_client.h"
#include "http/metrics_endpoint.h"
#include "http/token.h"
#include "logging/log.h"

namespace gantry::http {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// One connection; sends bytes and reads to the end.
class Connection {
 public:
  explicit Connection(int port) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connected_ = ::connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  }
  ~Connection() { ::close(socket_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool connected() const { return connected_; }

  void send(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) return;  // the server has closed; what it said can still be read
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
  }

  // To the end of the connection, or until what was read ends with `end`.
  std::string read_until(std::string_view end) {
    std::string text;
    char buffer[4096];
    for (ssize_t n; (n = ::recv(socket_, buffer, sizeof buffer, 0)) > 0;) {
      text.append(buffer, static_cast<std::size_t>(n));
      if (!end.empty() && text.ends_with(end)) break;
    }
    return text;
  }
  std::string read_all() { return read_until({}); }

 private:
  int socket_;
  bool connected_ = false;
};

class HttpServerTest : public testing::Test {
 protected:
  void start(HttpServerOptions options = {}) {
    server = std::make_unique<HttpServer>(options);
    server->get("/echo/{name}", [](const Request& request) {
      std::string text = request.method + " " + request.params.at("name");
      for (const auto& [key, value] : request.query) text += " " + key + "=" + value;
      return Response{.status = 201, .content_type = "text/plain", .body = text};
    });
    server->post("/body", [](const Request& request) {
      return Response{.body = std::to_string(request.body.size()) + request.body.substr(0, 10)};
    });
    server->del("/thing", [](const Request&) { return Response{.status = 204}; });
    server->get("/moved", [](const Request& request) {
      return Response{.status = 307, .location = request.query.find("to")->second};
    });
    server->get("/throws", [](const Request&) -> Response { throw std::runtime_error("secret"); });
    const auto bound = server->listen("127.0.0.1", 0);
    ASSERT_TRUE(bound) << bound.error().message;
    port = *bound;
  }

  std::string ask(std::string_view request) const {
    Connection connection(port);
    connection.send(request);
    return connection.read_all();
  }

  std::string get(const std::string& path) const {
    return ask("GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n");
  }

  std::string post(std::string_view headers, std::string_view body) const {
    return ask("POST /body HTTP/1.1\r\nHost: x\r\n" + std::string(headers) + "\r\n" +
               std::string(body));
  }

  std::unique_ptr<HttpServer> server;
  int port = 0;
};

TEST_F(HttpServerTest, serves_paths_with_parameters_and_query) {
  start();
  const std::string answer = get("/echo/%25RETRY%25g?verbose&a=1%202");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 201 "));
  EXPECT_THAT(answer, HasSubstr("Content-Type: text/plain\r\n"));
  EXPECT_THAT(answer, EndsWith("\r\n\r\nGET %RETRY%g a=1 2 verbose="));
}

TEST_F(HttpServerTest, decodes_the_target) {
  start();
  EXPECT_THAT(get("/echo/%RETRY%g+%4"), EndsWith("\r\n\r\nGET %RETRY%g+%4"));
  EXPECT_THAT(get("/echo/%c3%A4%-1?a=b+c%2B&&=x&d=e=f#g"), EndsWith("GET ä%-1 a=b c+ d=e=f"));
}

// A few bytes of these headers could cost much time.
TEST_F(HttpServerTest, ignores_ranges_and_encodings) {
  start();
  const std::string answer =
      ask("GET /echo/x HTTP/1.1\r\nRange: bytes=0-,0-\r\nA: b\r\nrange: bytes=0-\r\n"
          "accept-encoding: br, gzip\r\n\r\n");
  EXPECT_EQ(answer,
            "HTTP/1.1 201 Created\r\nConnection: close\r\nContent-Length: 5\r\n"
            "Content-Type: text/plain\r\n\r\nGET x");
}

TEST_F(HttpServerTest, a_location_cannot_add_headers) {
  start();
  EXPECT_THAT(get("/moved?to=/a"), HasSubstr("\r\nLocation: /a\r\n"));
  EXPECT_THAT(get("/moved?to=/a%0D%0ASet-Cookie:b"), Not(HasSubstr("Set-Cookie")));
}

TEST_F(HttpServerTest, head_answers_without_body) {
  start();
  const std::string answer = ask("HEAD /echo/x HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 201 "));
  EXPECT_THAT(answer, HasSubstr("Content-Length: "));
  EXPECT_THAT(answer, EndsWith("\r\n\r\n"));
}

TEST_F(HttpServerTest, unknown_paths_and_methods) {
  start();
  EXPECT_THAT(get("/nothing"), StartsWith("HTTP/1.1 404 "));
  const std::string answer = get("/thing");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(answer, HasSubstr("Allow: DELETE\r\n"));
  EXPECT_THAT(ask("PATCH /thing HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n"),
              StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(ask("DELETE /thing HTTP/1.1\r\nHost: x\r\n\r\n"), StartsWith("HTTP/1.1 204 "));
}

TEST_F(HttpServerTest, passes_bodies_up_to_the_limit) {
  start({.body_bytes_max = 100});
  EXPECT_THAT(post("Content-Length: 5\r\n", "hello"), EndsWith("\r\n\r\n5hello"));
  EXPECT_THAT(post("Content-Length: 100\r\n", std::string(100, 'x')),
              EndsWith("\r\n\r\n100xxxxxxxxxx"));
  EXPECT_THAT(post("Transfer-Encoding: chunked\r\n", "5\r\nhello\r\n0\r\n\r\n"),
              EndsWith("\r\n\r\n5hello"));
}

TEST_F(HttpServerTest, asks_a_waiting_client_for_the_body) {
  start();
  Connection client(port);
  client.send("POST /body HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_EQ(client.read_until("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  client.send("hi");
  EXPECT_THAT(client.read_all(), EndsWith("\r\n\r\n2hi"));
}

TEST_F(HttpServerTest, the_framing_of_chunks_has_a_limit) {
  start({.body_bytes_max = 100});
  EXPECT_THAT(post("Transfer-Encoding: chunked\r\n", "1;" + std::string(50'000, 'x')),
              StartsWith("HTTP/1.1 413 "));
}

// curl -X PUT sends neither header; the connection stays open, so that nobody may wait for its end.
TEST_F(HttpServerTest, a_request_without_a_body_needs_no_length) {
  start();
  EXPECT_THAT(post("", ""), EndsWith("\r\n\r\n0"));
}

TEST_F(HttpServerTest, refuses_larger_bodies_without_reading_them) {
  start({.body_bytes_max = 100});
  // The rest of the body is never sent: an answer shows that the server does not wait for it.
  EXPECT_THAT(post("Content-Length: 101\r\n", ""), StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(post("Content-Length: 9999999999999999\r\n", ""), StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(
      post("Transfer-Encoding: chunked\r\n", "60\r\n" + std::string(0x60, 'x') + "\r\n60\r\n" +
                                                 std::string(0x60, 'x') + "\r\n0\r\n\r\n"),
      StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServerTest, refuses_other_odd_requests) {
  start();
  EXPECT_THAT(get("/" + std::string(2000, 'a')), StartsWith("HTTP/1.1 414 "));
  EXPECT_THAT(post("Content-Type: multipart/form-data; boundary=b\r\nContent-Length: 1\r\n", "x"),
              StartsWith("HTTP/1.1 415 "));
  EXPECT_THAT(post("Content-Encoding: gzip\r\nContent-Length: 1\r\n", "x"),
              StartsWith("HTTP/1.1 415 "));
  EXPECT_THAT(post("A: " + std::string(17'000, 'b') + "\r\n", ""), StartsWith("HTTP/1.1 431 "));
  std::string many;
  while (many.size() < 17'000) many += "A: b\r\n";
  EXPECT_THAT(post(many, ""), StartsWith("HTTP/1.1 431 "));
  EXPECT_THAT(post("Transfer-Encoding: gzip\r\n", ""), StartsWith("HTTP/1.1 501 "));
  for (const char* length : {"x", "-1", "99999999999999999999"}) {
    EXPECT_THAT(post(std::string("Content-Length: ") + length + "\r\n", ""),
                StartsWith("HTTP/1.1 400 "));
  }
  EXPECT_THAT(post("Transfer-Encoding: chunked\r\n", "2\r\nabc\r\n0\r\n\r\n"),
              StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(ask("nonsense\r\n\r\n"), StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(ask("GET / HTTP/2\r\n\r\n"), StartsWith("HTTP/1.1 400 "));
}

TEST_F(HttpServerTest, a_failing_handler_is_answered_with_500_and_tells_nothing) {
  logging::init_logging({.sink = [](std::string_view) {}});
  start();
  const std::int64_t errors = logging::error_count();
  const std::string answer = get("/throws");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 500 "));
  EXPECT_THAT(answer, Not(HasSubstr("secret")));
  EXPECT_EQ(logging::error_count(), errors + 1);
  logging::init_logging({});
}

TEST_F(HttpServerTest, a_connection_serves_one_request) {
  start();
  const std::string request = "GET /echo/x HTTP/1.1\r\nHost: x\r\n\r\n";
  const std::string answer = ask(request + request);
  EXPECT_THAT(answer, AllOf(HasSubstr("Connection: close\r\n"), EndsWith("\r\n\r\nGET x")));
  EXPECT_EQ(answer.find("HTTP/1.1", 1), std::string::npos);
}

TEST_F(HttpServerTest, a_put_without_a_body_needs_no_length) {
  start();
  server->stop();
  server->put("/state", [](const Request& r) { return Response{.body = "[" + r.body + "]"}; });
  ASSERT_TRUE(server->listen("127.0.0.1", port));
  EXPECT_THAT(ask("PUT /state HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("\r\n\r\n[]"));
}

TEST_F(HttpServerTest, with_a_token_only_who_shows_it_may_change_something) {
  start({.tokens = fixed_token("sixteen-and-more")});
  EXPECT_THAT(get("/echo/x"), StartsWith("HTTP/1.1 201 "));
  EXPECT_THAT(post("", ""), AllOf(StartsWith("HTTP/1.1 401 "), HasSubstr("httpTokenFile")));
  for (const std::string wrong : {"sixteen-and-mor", "sixteen-and-morE", "sixteen-and-more+", ""}) {
    EXPECT_THAT(post("Authorization: Bearer " + wrong + "\r\n", ""), StartsWith("HTTP/1.1 401 "));
  }
  EXPECT_THAT(ask("DELETE /thing HTTP/1.1\r\nHost: x\r\n\r\n"), StartsWith("HTTP/1.1 401 "));
  EXPECT_THAT(post("Authorization: Bearer sixteen-and-more\r\n", ""), StartsWith("HTTP/1.1 200 "));

  const ClientRequest change{
      .method = "DELETE", .host_port = "127.0.0.1:" + std::to_string(port), .path = "/thing"};
  EXPECT_EQ(send(change)->status, 401);
  show_token(fixed_token("sixteen-and-more"));
  EXPECT_EQ(send(change)->status, 204);
  show_token({});
}

TEST(TokenTest, each_line_of_a_file_is_one) {
  const std::string path = testing::TempDir() + "token";
  std::ofstream(path) << "sixteen-and-more\nand-a-second-token\n";
  EXPECT_THAT(follow_tokens(path)->get(),
              testing::ElementsAre("sixteen-and-more", "and-a-second-token"));
  EXPECT_TRUE(follow_tokens("")->empty());
  std::ofstream(path) << "sixteen-and-more\nshort\n";
  EXPECT_THAT(follow_tokens(path).error().message,
              AllOf(HasSubstr(path), HasSubstr("at least 16")));
  EXPECT_THAT(follow_tokens("/no/such").error().message, HasSubstr("/no/such"));
}

TEST_F(HttpServerTest, a_port_in_use_is_an_error) {
  start();
  HttpServer other;
  const auto bound = other.listen("127.0.0.1", port);
  ASSERT_FALSE(bound);
  EXPECT_THAT(bound.error().message,
              HasSubstr("127.0.0.1:" + std::to_string(port) + ": Address already in use"));
  EXPECT_FALSE(other.listen("no.such.host.invalid", 0));
}

TEST_F(HttpServerTest, stop_is_idempotent_and_the_port_is_free_again) {
  start();
  const int first_port = port;
  server->stop();
  server->stop();
  EXPECT_FALSE(Connection(first_port).connected());
  const auto again = server->listen("127.0.0.1", first_port);
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(*again, first_port);
  EXPECT_THAT(get("/echo/x"), StartsWith("HTTP/1.1 201 "));
}

TEST_F(HttpServerTest, stop_lets_a_running_handler_finish) {
  start();
  std::latch entered(1);
  std::latch go_on(1);
  HttpServer slow;
  slow.get("/slow", [&](const Request&) {
    entered.count_down();
    go_on.wait();
    return Response{.body = "done"};
  });
  const auto bound = slow.listen("127.0.0.1", 0);
  ASSERT_TRUE(bound);
  Connection connection(*bound);
  connection.send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n");
  entered.wait();
  std::jthread stopper([&] { slow.stop(); });
  go_on.count_down();
  EXPECT_THAT(connection.read_all(), EndsWith("done"));
}

constexpr std::chrono::hours kNever{1};

TEST_F(HttpServerTest, slow_clients_hold_nobody_up) {
  start({.threads = 1, .request_timeout = kNever});
  std::vector<std::unique_ptr<Connection>> slow;
  for (int i = 0; i < 16; ++i) {
    slow.push_back(std::make_unique<Connection>(port));
    slow.back()->send("GET /echo/slow HTTP/1.1\r\nHo");
  }
  EXPECT_THAT(get("/echo/x"), StartsWith("HTTP/1.1 201 "));
  // All of them were there the whole time.
  for (const auto& connection : slow) {
    connection->send("st: x\r\n\r\n");
    EXPECT_THAT(connection->read_all(), EndsWith("GET slow"));
  }
}

TEST_F(HttpServerTest, probes_need_no_worker) {
  std::latch entered(1);
  std::latch go_on(1);
  HttpServer busy({.threads = 1, .queued_max = 1});
  busy.get("/slow", [&](const Request&) {
    entered.count_down();
    go_on.wait();
    return Response{.body = "done"};
  });
  busy.get("/quick", [](const Request&) { return Response{.body = "quick"}; });
  HealthChecks checks;
  checks.mount(busy);
  const auto bound = busy.listen("127.0.0.1", 0);
  ASSERT_TRUE(bound);
  port = *bound;
  Connection slow(port);
  slow.send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n");
  entered.wait();
  // One of these waits for the worker, the other finds the queue full.
  Connection first(port);
  Connection second(port);
  first.send("GET /quick HTTP/1.1\r\nHost: x\r\n\r\n");
  second.send("GET /quick HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(get("/livez"), EndsWith("ok"));
  EXPECT_THAT(get("/startupz"), EndsWith("ok"));
  EXPECT_THAT(get("/readyz"), EndsWith("ok"));
  go_on.count_down();
  EXPECT_THAT(slow.read_all(), EndsWith("done"));
}

TEST_F(HttpServerTest, a_full_queue_is_answered_with_503) {
  start({.threads = 0, .queued_max = 0});
  EXPECT_THAT(get("/echo/x"), StartsWith("HTTP/1.1 503 "));
}

TEST_F(HttpServerTest, a_request_has_to_arrive_in_time) {
  start({.request_timeout = std::chrono::milliseconds(20)});
  Connection slow(port);
  slow.send("GET /echo/x HTTP/1.1\r\n");
  EXPECT_EQ(slow.read_all(), "");  // closed
}

TEST_F(HttpServerTest, the_oldest_incomplete_request_gives_its_place_to_the_newest) {
  start({.connections_max = 2, .request_timeout = kNever});
  Connection oldest(port);
  Connection other(port);
  oldest.send("GET /echo/1 HTTP/1.1\r\n");
  other.send("GET /echo/2 HTTP/1.1\r\n");
  EXPECT_THAT(get("/echo/x"), EndsWith("GET x"));
  EXPECT_EQ(oldest.read_all(), "");
  other.send("\r\n");
  EXPECT_THAT(other.read_all(), EndsWith("GET 2"));
}

TEST_F(HttpServerTest, incomplete_requests_share_a_limit_of_bytes) {
  start({.unfinished_bytes_max = 10'000, .request_timeout = kNever});
  Connection small(port);
  small.send("GET /echo/small HTTP/1.1\r\n");
  Connection large(port);
  large.send("POST /body HTTP/1.1\r\nContent-Length: 100000\r\n\r\n" + std::string(50'000, 'x'));
  EXPECT_EQ(large.read_all(), "");
  small.send("\r\n");
  EXPECT_THAT(small.read_all(), EndsWith("GET small"));
}

TEST_F(HttpServerTest, answers_that_nobody_reads_share_a_limit_of_bytes) {
  constexpr std::size_t kSize = 32 << 20;  // more than the kernel takes off the server
  HttpServer large({.answer_bytes_max = kSize + (1 << 20)});
  large.get("/large", [](const Request&) { return Response{.body = std::string(kSize, 'x')}; });
  const auto bound = large.listen("127.0.0.1", 0);
  ASSERT_TRUE(bound);
  Connection idle(*bound);
  idle.send("GET /large HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(idle.read_until("H"), StartsWith("H"));  // it is being answered
  Connection reader(*bound);
  reader.send("GET /large HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_GT(reader.read_all().size(), kSize);
  EXPECT_LT(idle.read_all().size(), kSize);
}

TEST(HttpEndpoints, health_and_metrics) {
  constexpr metrics::MetricSpec kUp{.name = "test_up", .help = "Up"};
  metrics::Registry registry;
  const auto up = registry.gauge(kUp);
  up->set(1);
  HealthChecks checks;
  checks.add(Probe::kReady, "leader", [] { return CheckResult(NotReady{.text = "no quorum"}); });
  checks.add(Probe::kReady, "log", []() -> CheckResult { return std::nullopt; });
  HttpServer server;
  checks.mount(server);
  mount_metrics(server, registry);
  const auto port = server.listen("127.0.0.1", 0);
  ASSERT_TRUE(port);
  const auto get = [&](const std::string& path) {
    Connection connection(*port);
    connection.send("GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n");
    return connection.read_all();
  };
  EXPECT_THAT(get("/livez"), EndsWith("\r\n\r\nok"));
  EXPECT_THAT(get("/healthz"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(get("/startupz"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(get("/readyz"), StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(get("/readyz?verbose"), HasSubstr("[-]leader failed: no quorum\n[+]log ok\n"));
  EXPECT_THAT(get("/readyz?exclude=leader"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(get("/readyz/log"), EndsWith("\r\n\r\nok"));
  EXPECT_THAT(get("/readyz/leader"), StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(get("/readyz/none"), StartsWith("HTTP/1.1 404 "));
  const std::string text = get("/metrics");
  EXPECT_THAT(text, HasSubstr("Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE test_up gauge\ntest_up 1\n"));
}

}  // namespace
}  // namespace gantry::http
