// SPDX-License-Identifier: Apache-2.0
// Users of the broker set and what they may do, as committed. Changed only by StateMachine; readers
// use it on the log shard.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/policy.h"

namespace gantry::state {

// Fields that are not set stay unchanged.
struct UserChange {
  std::string name;
  std::optional<std::string> password{};
  std::optional<bool> is_super{}, enabled{};
  bool is_new = false;  // if true, only creates a user; if false, only updates one
};

// Has no effect if the user does not exist.
struct RulesChange {
  std::string user;
  // Each replaces the rule for the same resource.
  std::vector<access::Rule> put{};
  // Alternatively, removes one rule or all rules.
  struct Which {
    access::Resource resource;
    bool by_default = false;
  };
  std::optional<Which> remove{};
  bool remove_all = false;
};

class UserTable {
 public:
  using Users = std::map<std::string, access::User, std::less<>>;

  const access::User* find(std::string_view name) const {
    const auto found = users_.find(name);
    return found == users_.end() ? nullptr : &found->second;
  }
  const Users& all() const { return users_; }
  std::size_t bytes() const { return bytes_; }  // see footprint.h
  std::size_t growth_by(const UserChange& change) const;
  std::size_t growth_by(const RulesChange& change) const;
  // Changes with every modification, so that callers can invalidate their caches.
  std::uint64_t version() const { return version_; }

 private:
  friend class StateMachine;
  void change(const UserChange& change);
  void change(const RulesChange& change);
  void erase(std::string_view name);
  void put(access::User user);
  // Used when a snapshot is loaded.
  void replace(UserTable with) {
    users_ = std::move(with.users_);
    bytes_ = with.bytes_;
    ++version_;
  }

  Users users_;
  std::size_t bytes_ = 0;
  std::uint64_t version_ = 0;
};

}  // namespace gantry::state
