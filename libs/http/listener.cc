// SPDX-License-Identifier: Apache-2.0
#include "http/listener.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/ssl/impl/src.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <list>
#include <ranges>
#include <thread>

#include "url/url.h"

namespace gantry::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast::http;
using asio::awaitable, asio::use_awaitable, asio::ip::tcp, std::chrono::milliseconds;
using Parser = beast::request_parser<beast::string_body>;

constexpr int kBacklog = 128;
constexpr std::size_t kHeadBytesMax = 16 << 10, kReadBytes = 16 << 10;
constexpr milliseconds kLeavingTime{1000}, kLastResponsesTime{2000}, kAcceptPause{100};

// In the order in which connections give their slots up. One that is being served never does.
enum class Phase : std::uint8_t { kLeaving, kReading, kWriting, kServed };

struct Client : std::enable_shared_from_this<Client> {
  explicit Client(tcp::socket accepted)
      : socket(std::move(accepted)), deadline(socket.get_executor()) {}

  awaitable<std::size_t> read() {
    if (tls) return tls->async_read_some(asio::buffer(input), use_awaitable);
    return socket.async_read_some(asio::buffer(input), use_awaitable);
  }
  awaitable<std::size_t> write(std::string_view bytes) {
    if (tls) return asio::async_write(*tls, asio::buffer(bytes), use_awaitable);
    return asio::async_write(socket, asio::buffer(bytes), use_awaitable);
  }
  // Makes the pending operation throw, which ends the client's coroutine.
  void close() {
    boost::system::error_code ignored;
    socket.close(ignored);
    deadline.cancel();
  }
  void enter(Phase next, milliseconds time) {
    phase = next;
    deadline.expires_after(time);
    deadline.async_wait([client = weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = client.lock();
      if (!cancelled && self && self->phase != Phase::kServed) self->close();
    });
  }

  tcp::socket socket;
  std::optional<asio::ssl::stream<tcp::socket&>> tls;
  asio::steady_timer deadline;
  Phase phase = Phase::kReading;
  std::size_t held_bytes = 0;  // of its request or its response
  std::array<char, kReadBytes> input{};
};

// An IPv4 client of a dual-stack listener keeps its IPv4 address.
std::string address_text(const asio::ip::address& address) {
  if (address.is_v4()) return address.to_string();
  const asio::ip::address_v6 unscoped(address.to_v6().to_bytes());
  return unscoped.is_v4_mapped() ? make_address_v4(asio::ip::v4_mapped, unscoped).to_string()
                                 : unscoped.to_string();
}

Incoming incoming_of(Parser::value_type message) {
  Incoming in;
  for (const auto& field : message)
    in.headers.emplace(boost::to_lower_copy(std::string(field.name_string())), field.value());
  const std::string_view target = message.target().substr(0, message.target().find('#'));
  const std::string_view path = target.substr(0, target.find('?'));
  in.request = {.method = std::string(message.method_string()),
                .path = url::decoded(path),
                .body = std::move(message.body()),
                .host = in.headers["host"],
                .authorization = in.headers["authorization"]};
  for (const auto part :
       std::views::split(target.substr(std::min(path.size() + 1, target.size())), '&')) {
    const std::string pair(part.begin(), part.end()), name = pair.substr(0, pair.find('='));
    const std::string value = pair.substr(std::min(name.size() + 1, pair.size()));
    if (!name.empty()) in.request.query.emplace(url::form_decoded(name), url::form_decoded(value));
  }
  return in;
}

std::string bytes_of(Response response, bool with_body) {
  response.headers["Content-Type"] = response.content_type;
  response.headers["Location"] = response.location;
  std::string bytes =
      fmt::format("HTTP/1.1 {} {}\r\nConnection: close\r\nContent-Length: {}\r\n", response.status,
                  obsolete_reason(beast::int_to_status(static_cast<unsigned>(response.status))),
                  response.body.size());
  for (const auto& [name, value] : response.headers) {
    if (!value.empty() && value.find_first_of("\r\n") == std::string::npos)
      bytes += fmt::format("{}: {}\r\n", name, value);
  }
  bytes += "\r\n";
  if (with_body) bytes += response.body;
  return bytes;
}

class AsioListener final : public Listener {
 public:
  AsioListener(const HttpServerOptions& options, Service service)
      : options_(options), service_(std::move(service)), workers_(options.threads), probes_(1) {}

  ~AsioListener() override {
    if (!thread_.joinable()) return;
    asio::post(io_, [this] {
      acceptor_.close();
      for (Client* const client : clients_) {
        if (client->phase < Phase::kWriting) client->close();
        if (client->phase == Phase::kWriting) client->enter(Phase::kWriting, kLastResponsesTime);
      }
    });
    thread_.join();
  }

  int port() const override { return port_; }

  // Throws if the address is unknown or in use.
  void start(const std::string& address, int port) {
    std::vector<tcp::endpoint> endpoints;
    // 0.0.0.0 means every address of both families, where the system has IPv6.
    if (address == "0.0.0.0") endpoints.emplace_back(tcp::v6(), port);
    for (const auto& found :
         tcp::resolver(io_).resolve(address, std::to_string(port), tcp::resolver::passive))
      endpoints.push_back(found.endpoint());
    for (const tcp::endpoint& endpoint : endpoints) {
      try {
        tcp::acceptor acceptor(io_, endpoint.protocol());
        acceptor.set_option(tcp::acceptor::reuse_address(true));
        if (endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(false));
        acceptor.bind(endpoint);
        acceptor.listen(kBacklog);
        acceptor_ = std::move(acceptor);
        break;
      } catch (const boost::system::system_error&) {
        if (&endpoint == &endpoints.back()) throw;
      }
    }
    port_ = acceptor_.local_endpoint().port();
    asio::co_spawn(io_, accept(), asio::detached);
    thread_ = std::thread([this] { io_.run(); });
  }

 private:
  struct Pool {
    explicit Pool(std::size_t count) : size(count), threads(count) {}
    std::size_t size, requests = 0;  // those that run or wait
    asio::thread_pool threads;
  };

  auto open_clients(Phase phase) const {
    return std::views::filter(clients_, [phase](const Client* client) {
      return client->phase == phase && client->socket.is_open();
    });
  }

  // Closes the oldest connection of the first phase that has one.
  bool free_slot() {
    for (const Phase phase : {Phase::kLeaving, Phase::kReading, Phase::kWriting}) {
      if (auto clients = open_clients(phase); !clients.empty()) {
        clients.front()->close();
        return true;
      }
    }
    return false;
  }

  // While several clients in `phase` hold more than `bytes_max`, closes the one that holds most.
  void keep_below(Phase phase, std::size_t bytes_max) {
    for (;;) {
      auto clients = open_clients(phase);
      const auto bytes = std::ranges::fold_left(std::views::transform(clients, &Client::held_bytes),
                                                std::size_t{0}, std::plus());
      if (bytes <= bytes_max || std::ranges::distance(clients) <= 1) return;
      std::ranges::max(clients, {}, &Client::held_bytes)->close();
    }
  }

  awaitable<void> accept() {
    while (acceptor_.is_open()) {
      boost::system::error_code error;
      tcp::socket socket(io_);
      co_await acceptor_.async_accept(socket, asio::redirect_error(use_awaitable, error));
      if (!acceptor_.is_open()) break;
      if (!error) {
        asio::co_spawn(io_, serve(std::make_shared<Client>(std::move(socket))), asio::detached);
      } else if (!free_slot()) {  // out of descriptors or memory
        asio::steady_timer pause(io_, kAcceptPause);
        co_await pause.async_wait(use_awaitable);
      }
    }
  }

  awaitable<void> serve(std::shared_ptr<Client> client) {
    const auto is_open = [](const Client* one) { return one->socket.is_open(); };
    if (std::cmp_greater_equal(std::ranges::count_if(clients_, is_open), options_.connections_max))
      free_slot();
    const auto entry = clients_.insert(clients_.end(), client.get());
    try {
      if (acceptor_.is_open()) co_await exchange(*client);
    } catch (const std::exception&) {  // the client has left, or was too slow
      client->close();
    }
    clients_.erase(entry);
  }

  awaitable<void> exchange(Client& client) {
    client.enter(Phase::kReading, options_.request_timeout);
    client.socket.set_option(tcp::no_delay(true));
    co_await client.socket.async_receive(asio::buffer(client.input, 1), tcp::socket::message_peek,
                                         use_awaitable);
    if (client.input[0] == tls::kHandshakeByte && !options_.tls.empty()) {
      const tls::SslContext current = options_.tls.get();
      SSL_CTX_up_ref(current.get());
      asio::ssl::context borrowed(current.get());
      client.tls.emplace(client.socket, borrowed);
      co_await client.tls->async_handshake(asio::ssl::stream_base::server, use_awaitable);
    }
    std::string bytes = co_await respond(client);
    client.enter(Phase::kWriting,
                 acceptor_.is_open() ? options_.answer_timeout : kLastResponsesTime);
    client.held_bytes = bytes.size();
    keep_below(Phase::kWriting, options_.answer_bytes_max);
    co_await client.write(bytes);
    std::string().swap(bytes);
    if (!acceptor_.is_open()) co_return;
    // Closing at once would reset the connection if the client is still sending, and it might never
    // see the response.
    client.enter(Phase::kLeaving, kLeavingTime);
    if (client.tls) {
      SSL_set_shutdown(client.tls->native_handle(), SSL_RECEIVED_SHUTDOWN);  // so it only sends
      co_await client.tls->async_shutdown(use_awaitable);
      client.tls.reset();
    }
    client.socket.shutdown(tcp::socket::shutdown_send);
    for (boost::system::error_code error; !error;) {
      co_await client.socket.async_read_some(asio::buffer(client.input),
                                             asio::redirect_error(use_awaitable, error));
    }
  }

  // Returns the response that refuses the request, or nothing once the request is complete.
  awaitable<std::optional<Response>> read_request(Client& client, Parser& parser) {
    parser.header_limit(kHeadBytesMax);
    parser.body_limit(options_.body_bytes_max);
    for (std::string pending; !parser.is_done();) {
      const bool had_head = parser.is_header_done();
      boost::system::error_code error = beast::error::need_more;
      if (!pending.empty()) pending.erase(0, parser.put(asio::buffer(pending), error));
      if (error == beast::error::need_more) {
        // Beast limits neither the sum of the header lines nor the framing of chunks.
        if (client.held_bytes > kHeadBytesMax + (had_head ? 2 * options_.body_bytes_max : 0)) {
          error = had_head ? beast::error::body_limit : beast::error::header_limit;
        } else {
          const std::size_t size = co_await client.read();
          pending.append(client.input.data(), size);
          client.held_bytes += size;
          keep_below(Phase::kReading, options_.unfinished_bytes_max);
          continue;
        }
      }
      if (!had_head && client.held_bytes - pending.size() > kHeadBytesMax)
        error = beast::error::header_limit;
      if (error == beast::error::header_limit) co_return service_.refuse(431, "head too large");
      if (error == beast::error::body_limit) co_return service_.refuse(413, "body too large");
      if (error) co_return service_.refuse(400, "not an HTTP/1 request: " + error.message());
      if (had_head || !parser.is_header_done()) continue;
      if (parser.get().count(beast::field::transfer_encoding) > 0 && !parser.chunked())
        co_return service_.refuse(501, "transfer encoding not supported");
      if (boost::beast::iequals(parser.get()[beast::field::expect], "100-continue"))
        co_await client.write("HTTP/1.1 100 Continue\r\n\r\n");
    }
    co_return std::nullopt;
  }

  awaitable<std::string> respond(Client& client) {
    const std::string remote = address_text(client.socket.remote_endpoint().address());
    const std::string local = address_text(client.socket.local_endpoint().address());
    Parser parser;
    if (auto refusal = co_await read_request(client, parser))
      co_return bytes_of(*std::move(refusal), true);
    if (!options_.gate.admits(remote, local))
      co_return bytes_of(service_.refuse(403, options_.gate.refusal(remote)), true);
    client.phase = Phase::kServed;
    Incoming in = incoming_of(parser.release());
    in.request.remote_address = remote;
    in.request.encrypted = client.tls.has_value();
    const bool with_body = in.request.method != "HEAD";
    const Lane lane = service_.lane_of(in.request);
    if (lane == Lane::kAtOnce) co_return bytes_of(service_.serve(in), with_body);
    Pool& pool = lane == Lane::kProbes ? probes_ : workers_;
    if (pool.requests >= pool.size + options_.queued_max)
      co_return bytes_of(service_.refuse(503, "too many requests are waiting"), with_body);
    ++pool.requests;
    std::string bytes = co_await asio::co_spawn(pool.threads, handle(in, with_body), use_awaitable);
    --pool.requests;
    co_return bytes;
  }

  awaitable<std::string> handle(Incoming& in, bool with_body) const {
    co_return bytes_of(service_.serve(in), with_body);
  }

  const HttpServerOptions options_;
  const Service service_;
  asio::io_context io_{1};
  Pool workers_, probes_;
  tcp::acceptor acceptor_{io_};
  int port_ = 0;
  std::list<Client*> clients_;  // oldest first; only `thread_` uses it
  std::thread thread_;
};

}  // namespace

Result<std::unique_ptr<Listener>> Listener::open(const HttpServerOptions& options, Service service,
                                                 const std::string& address, int port) {
  try {
    auto listener = std::make_unique<AsioListener>(options, std::move(service));
    listener->start(address, port);
    return listener;
  } catch (const boost::system::system_error& e) {
    const bool lacks_thread = e.code() == boost::system::errc::resource_unavailable_try_again;
    return make_error(lacks_thread ? ErrorCode::kUnavailable : ErrorCode::kIo,
                      fmt::format("http: {}:{}: {}", address, port, e.code().message()));
  } catch (const std::system_error& e) {  // a thread could not be created
    return make_error(ErrorCode::kUnavailable, std::string("http: ") + e.what());
  }
}

}  // namespace gantry::http
