// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: resolves host names with the system's resolver, without blocking the shard.
// Each lookup has its own thread, so an unresponsive DNS server delays neither other names nor
// process exit.
//
// There is one per shard, created on first use and destroyed with the shard's loop. Shard only.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/shard.h"

namespace gantry::net {

using Addresses = std::vector<boost::asio::ip::address>;

class NameResolver final : public boost::asio::io_context::service {
 public:
  using Done = std::move_only_function<void(const Result<Addresses>&)>;
  using Ask = std::function<Result<Addresses>(const std::string& host)>;  // any thread; may block

  // Limits the concurrent lookups. Further ones fail with kUnavailable.
  static constexpr std::size_t kNamesMax = 64;

  static boost::asio::io_context::id id;  // required of an Asio service
  static NameResolver& of(runtime::Shard& shard);
  explicit NameResolver(boost::asio::io_context& io);
  ~NameResolver() override;

  // `done` runs on the shard, never inside find(). Concurrent calls for one name share a lookup.
  // Fails with kUnavailable if the name has no address.
  void find(const std::string& host, Done done);
  // For tests: replaces the system's resolver, starting with the next lookup.
  void ask_with(Ask ask);

 private:
  struct State;
  void shutdown() override;

  std::shared_ptr<State> state_;
};

}  // namespace gantry::net
