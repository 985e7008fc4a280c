// SPDX-License-Identifier: Apache-2.0
// The remoting server and clients of libs/net, over simulated TCP.
#include <cassert>
#include <map>

#include "base/bytes.h"
#include "base/lifetime.h"
#include "net/refuse_requests.h"
#include "net/remoting_client.h"
#include "net/remoting_server.h"
#include "tests/sim/features/platform/fiber.h"
#include "tests/sim/features/platform/pipe.h"

namespace gantry::net {
namespace {

using featuresim::Pipe;
using std::chrono::milliseconds;

// Output waits until it has a pipe.
class PipeConnection final : public Connection, private runtime::IterationHook {
 public:
  PipeConnection(runtime::Shard& shard, ConnectionHandler& handler)
      : IterationHook(Phase::kNet), shard_(shard), handler_(handler) {}
  ~PipeConnection() override {
    shard_.unschedule(*this);
    if (pipe_) pipe_->abandon();
  }

  std::function<void()> on_gone;
  std::unique_ptr<RequestDecoder> decoder;
  bool closes_when_silent = false;
  std::int64_t active_ms = featuresim::now_ms();

  void attach(std::shared_ptr<Pipe> pipe) {
    pipe_ = std::move(pipe);
    pipe_->on_data = [this](std::string& bytes) { receive(bytes); };
    pipe_->on_closed = [this] { finish(); };
    handler_.on_open(*this);
    for (const auto& [opaque, frame] : std::exchange(unsent_, {})) output_ += frame;
    touch();
  }
  bool is_established() const { return pipe_ != nullptr; }

  void finish() {
    if (std::exchange(is_finished_, true)) return;
    close({});
    for (auto& [opaque, call] : std::exchange(calls_, {}))
      call.reply(make_error(ErrorCode::kUnavailable, "the connection is closed"));
    if (pipe_) handler_.on_close(*this);
    std::exchange(on_gone, nullptr)();
  }

  ConnectionId id() const override { return id_; }
  const HostPort& peer() const override { return pipe_->peer; }
  const HostPort& local() const override { return pipe_->local; }
  bool open() const override { return !is_finished_ && (!pipe_ || pipe_->is_open()); }
  std::string& output() override { return output_; }
  void touch() override { shard_.schedule(*this); }
  std::size_t output_pending() const override { return output_.size(); }

  void send(const protocol::Command& command) override {
    protocol::encode(command, pipe_ ? output_ : unsent_[command.opaque]);
    touch();
  }
  void send_oneway(protocol::Command request) override {
    request.opaque = ++opaque_;
    request.flag |= protocol::kFlagOneway;
    send(request);
  }
  void call(protocol::Command request, milliseconds timeout, Reply reply) override {
    if (is_finished_) {
      return shard_.post([reply = std::move(reply)]() mutable {
        reply(make_error(ErrorCode::kUnavailable, "the connection is closed"));
      });
    }
    request.opaque = ++opaque_;
    calls_[opaque_] = {std::move(reply),
                       shard_.after(timeout, [this, opaque = opaque_, reads = reads_] {
                         unsent_.erase(opaque);
                         if (closes_when_silent && reads == reads_) close({});
                         calls_.extract(opaque).mapped().reply(
                             make_error(ErrorCode::kTimeout, "no response in time"));
                       })};
    send(request);
  }
  void close(std::string_view /*reason*/) override {
    on_iteration_end();
    if (pipe_) pipe_->close();
  }

 private:
  struct Call {
    Reply reply;
    std::unique_ptr<runtime::Timer> timer;
  };

  void on_iteration_end() override {
    active_ms = featuresim::now_ms();
    if (pipe_) pipe_->write(std::exchange(output_, {}));
  }

  void receive(std::span<char> frames) {
    ++reads_;
    active_ms = featuresim::now_ms();
    while (!frames.empty() && open()) {
      const auto size = load_be<std::uint32_t>(frames.data());
      protocol::CommandView command;
      if (!decoder) protocol::decode(frames.subspan(4, size), command).value();
      frames =
          frames.subspan(decoder ? decoder->decode(frames, 4 + size, command).value() : 4 + size);
      if (!command.is_response()) {
        handler_.on_request(*this, command);
      } else if (auto call = calls_.extract(command.opaque)) {
        call.mapped().reply(protocol::to_command(command));
      }
    }
  }

  static inline ConnectionId last_id = 0;
  const ConnectionId id_ = ++last_id;
  runtime::Shard& shard_;
  ConnectionHandler& handler_;
  std::shared_ptr<Pipe> pipe_;
  std::string output_;
  std::map<std::int32_t, std::string> unsent_;
  std::map<std::int32_t, Call> calls_;
  std::int32_t opaque_ = 0, reads_ = 0;
  bool is_finished_ = false;
};

struct PipeConnections : std::map<ConnectionId, std::unique_ptr<PipeConnection>> {
  PipeConnection& add(runtime::Shard& shard, ConnectionHandler& handler) {
    auto made = std::make_unique<PipeConnection>(shard, handler);
    const ConnectionId id = made->id();
    made->on_gone = [this, id] { erase(id); };
    return *((*this)[id] = std::move(made));
  }
  PipeConnection* get(ConnectionId id) { return contains(id) ? at(id).get() : nullptr; }
  void finish_all() {
    while (!empty()) begin()->second->finish();
  }
};

}  // namespace

struct RemotingServer::Impl {
  runtime::Shard& shard;
  ConnectionHandler& handler;
  MakeDecoder make_decoder;
  PipeConnections connections{};
  std::shared_ptr<void> port{};
  std::unique_ptr<runtime::Timer> idle_timer{};
};

RemotingServer::RemotingServer(runtime::Shard& shard, ConnectionHandler& handler,
                               RemotingServerOptions options)
    : impl_(new Impl{shard, handler, std::move(options.make_decoder)}) {
  impl_->idle_timer = shard.every(milliseconds(5000), [this, idle_ms = options.idle_max.count()] {
    for (const auto& [id, connection] : impl_->connections) {
      if (featuresim::now_ms() - connection->active_ms > idle_ms) connection->close({});
    }
  });
}
RemotingServer::~RemotingServer() { impl_->connections.finish_all(); }

Result<std::uint16_t> RemotingServer::listen(const std::string& /*address*/, std::uint16_t port) {
  impl_->port = Pipe::listen(featuresim::process_of(impl_->shard), port, [this](auto pipe) {
    PipeConnection& connection = impl_->connections.add(impl_->shard, impl_->handler);
    if (impl_->make_decoder) connection.decoder = impl_->make_decoder(pipe->peer);
    connection.attach(std::move(pipe));
  });
  return port;
}
void RemotingServer::stop_accepting() { impl_->port.reset(); }
void RemotingServer::close_all(std::string_view reason) {
  for (const auto& [id, connection] : impl_->connections) connection->close(reason);
}
Connection* RemotingServer::find(ConnectionId id) { return impl_->connections.get(id); }
RemotingServerStats RemotingServer::stats() const {
  return {.connections = impl_->connections.size()};
}

std::string lane_to(const std::string& address, std::uint64_t lane) {
  return address + '#' + std::to_string(lane);
}

struct RemotingClient::Impl {
  runtime::Shard& shard;
  ConnectionHandler* handler;
  ClientSecurity security;
  RefuseRequests refuse{};
  PipeConnections connections{};
  std::map<std::string, ConnectionId> by_address{};
  std::move_only_function<void(const std::string&)> lost{};
  std::shared_ptr<bool> alive = std::make_shared<bool>();

  PipeConnection& connect(const std::string& address) {
    if (auto* const known = connections.get(by_address[address]); known != nullptr && known->open())
      return *known;
    PipeConnection& made = connections.add(shard, handler != nullptr ? *handler : refuse);
    const ConnectionId id = by_address[address] = made.id();
    made.closes_when_silent = true;
    made.on_gone = [this, address, id] {
      const bool was_established = connections.extract(id).mapped()->is_established();
      if (was_established && lost && by_address[address] == id) lost(address);
    };
    Pipe::dial(featuresim::process_of(shard), address.substr(0, address.find('#')),
               [this, weak = std::weak_ptr(alive), id](const auto& pipe) {
                 PipeConnection* const waiting = weak.expired() ? nullptr : connections.get(id);
                 if (waiting != nullptr) return pipe ? waiting->attach(pipe) : waiting->finish();
                 if (pipe) pipe->abandon();
               });
    return made;
  }
};

RemotingClient::RemotingClient(runtime::Shard& shard, ConnectionHandler* handler,
                               ClientSecurity security, milliseconds /*connect_timeout*/)
    : impl_(new Impl{shard, handler, std::move(security)}) {}
RemotingClient::~RemotingClient() {
  impl_->lost = nullptr;
  impl_->connections.finish_all();
}

void RemotingClient::call(const std::string& address, protocol::Command request,
                          milliseconds timeout, Connection::Reply reply) {
  if (impl_->security.sign) impl_->security.sign(request);
  impl_->connect(address).call(std::move(request), timeout, std::move(reply));
}
void RemotingClient::send_oneway(const std::string& address, protocol::Command request) {
  if (impl_->security.sign) impl_->security.sign(request);
  impl_->connect(address).send_oneway(std::move(request));
}
void RemotingClient::leave(const std::string& address) {
  const auto* const known = impl_->connections.get(impl_->by_address[address]);
  if (known != nullptr && known->is_established()) impl_->by_address.erase(address);
}
void RemotingClient::close(const std::string& address, std::string_view reason) {
  if (auto* const known = impl_->connections.get(impl_->by_address[address])) known->close(reason);
}
void RemotingClient::abort(const std::string& address, std::string_view reason) {
  PipeConnection* const connection = impl_->connections.get(impl_->by_address[address]);
  if (connection == nullptr) return;
  connection->is_established() ? connection->close(reason) : connection->finish();
}
void RemotingClient::close_all() {
  for (const auto& [id, connection] : impl_->connections) connection->close({});
  for (const auto& [address, id] : std::exchange(impl_->by_address, {})) {
    auto* const known = impl_->connections.get(id);
    if (known != nullptr && !known->is_established()) known->finish();
  }
}
bool RemotingClient::unresolved(const std::string& /*address*/) const { return false; }
void RemotingClient::on_lost(std::move_only_function<void(const std::string&)> lost) {
  impl_->lost = std::move(lost);
}

struct BlockingClient::Impl {
  std::string address;
  RemotingClient client;
};

BlockingClient::BlockingClient(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
BlockingClient::~BlockingClient() = default;

Result<std::unique_ptr<BlockingClient>> BlockingClient::connect(const std::string& address,
                                                                milliseconds /*timeout*/,
                                                                ClientSecurity security) {
  std::unique_ptr<Impl> impl(
      new Impl{address, {featuresim::client_shard(), nullptr, std::move(security)}});
  return std::unique_ptr<BlockingClient>(new BlockingClient(std::move(impl)));
}

Result<protocol::Command> BlockingClient::call(protocol::Command request, milliseconds timeout) {
  std::optional<Result<protocol::Command>> response;
  featuresim::suspend([&](const featuresim::Wake& wake) {
    impl_->client.call(impl_->address, std::move(request), timeout, [&response, wake](auto result) {
      response.emplace(std::move(result));
      wake();
    });
  });
  return std::move(response).value();
}

}  // namespace gantry::net
