// SPDX-License-Identifier: Apache-2.0
// Which resource owns each topic, group or user. Every broker set stores all records, so they are
// part of its backups (docs/internals/adr/0013-the-operator-compares-and-has-no-finalizers.md). One
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "client/broker.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

struct Owner {
  enum class State : std::uint8_t {
    kPending,  // the resource has begun to create or adopt it
    kDelete,   // it has succeeded, and had this deletionPolicy when it was last seen
    kRetain,
    kReleased,  // the resource is gone, and its namespace keeps the name
    kDeleted,   // the same, and the operator has deleted or disabled what it owned
    kDisabled,
  };
  std::string name_space{}, name{}, uid{};
  State state = State::kReleased;
  std::int64_t version = 0;  // where broker sets differ, the highest counts
  std::string site{};        // whose Kubernetes cluster has the resource

  bool has_name_of(const CustomResource& resource) const {
    return name_space == resource.name_space && name == resource.name;
  }
  bool is_established() const { return state == State::kDelete || state == State::kRetain; }
  bool is_gone() const { return state >= State::kReleased; }
  bool operator==(const Owner&) const = default;
};

class OwnerRecords {
 public:
  // `kind`: topic, group or user.
  explicit OwnerRecords(const std::string& kind);

  // A pass calls clear(), read() for each set, the changes, and write() for each set.
  // `site` is recorded with the owners that the pass assigns.
  void clear(std::string site);
  Result<void> read(client::Broker& leader);
  Result<void> write(client::Broker& leader);

  const std::map<std::string, Owner>& all() const { return owners_; }
  const Owner* find(const std::string& name) const;
  void assign(const std::string& name, const CustomResource& resource, Owner::State state);
  void release(const std::string& name, Owner::State state);
  // The names that were deleted or disabled while this set was not part of the cluster.
  std::set<std::string> missed_by(const std::string& leader) const;
  // Forgets the oldest names that are not in use, beyond a fixed number.
  void limit_unused(const std::function<bool(const std::string&)>& is_in_use);

 private:
  using Entries = std::vector<protocol::SimpleSubscriptionData>;

  const std::string prefix_;
  std::string site_;
  std::map<std::string, Owner> owners_;
  std::map<std::string, std::map<std::string, Entries>> stored_;  // by leader and system group
};

}  // namespace gantry::ops
