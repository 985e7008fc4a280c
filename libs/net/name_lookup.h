// SPDX-License-Identifier: Apache-2.0
// Resolves one host name without blocking the shard. Lives on one shard.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/shard.h"

namespace gantry::net {

class NameLookup {
 public:
  // Receives the address as text: the first IPv4 address, or else the first of any kind.
  using Done = std::move_only_function<void(Result<std::string> ip)>;

  explicit NameLookup(runtime::Shard& shard);
  ~NameLookup();  // abandons a lookup in flight
  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;

  // Shard only. `done` runs once, on the shard and never inside find(), unless another find()
  // supersedes it first. The only timeout is that of the system's resolver.
  void find(const std::string& host, Done done);
  // Like find(), but passes all addresses. The list is empty if the name cannot be resolved.
  void find_all(const std::string& host,
                std::move_only_function<void(std::vector<std::string> ips)> done);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace gantry::net
