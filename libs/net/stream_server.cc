// SPDX-License-Identifier: Apache-2.0
#include "net/stream_server.h"

#include "logging/log.h"
#include "net/listener.h"
#include "net/socket_lane.h"
#include "net/socket_stream.h"
#include "net/socket_threads.h"
#include "runtime/open_files.h"

namespace gantry::net {
namespace {

constexpr Logger kLog("net");

bool has_place_for(TcpSocket& socket) {
  const auto descriptor = static_cast<std::size_t>(socket.native_handle());
  if (descriptor < runtime::open_file_shares().connections_below) return true;
  static RateLimit limit(10000);
  kLog.warn(limit, "connections are refused: raise the limit of open files (ulimit -n)");
  return false;
}

}  // namespace

StreamServer::StreamServer(runtime::Shard& shard, StreamServerOptions options, Accepted accepted)
    : backlog_(options.backlog) {
  auto adopt = [&shard, options = std::move(options),
                accepted = std::move(accepted)](TcpSocket socket) {
    if (!has_place_for(socket)) return;
    auto names = prepare_socket(socket);
    if (!names || !bound_unsent(socket)) return;  // the peer has gone already
    accepted(options.threads == nullptr
                 ? make_stream(shard, std::move(socket), options.layer)
                 : options.threads->next().take(std::move(socket), options.layer, Delivers::kBytes),
             std::move(names->peer));
  };
  listener_ = std::make_shared<Listener>(shard, std::move(adopt));
}

StreamServer::~StreamServer() { listener_->close(); }

void StreamServer::stop_accepting() { listener_->close(); }

Result<std::uint16_t> StreamServer::listen(const std::string& address, std::uint16_t port) {
  auto bound = listener_->open(address, port, backlog_);
  if (bound) listener_->accept();
  return bound;
}

}  // namespace gantry::net
