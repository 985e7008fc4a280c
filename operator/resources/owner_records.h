// SPDX-License-Identifier: Apache-2.0
// Records which resource owns each topic, group or user. Every broker set stores all records, so
// its backups include them
// (docs/internals/adr/0013-the-operator-compares-and-has-no-finalizers.md). Not thread-safe.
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
    kDelete,   // the resource owns it, and had this deletionPolicy when last seen
    kRetain,
    kReleased,  // the resource is gone, and its namespace keeps the name
    kDeleted,   // like kReleased, and the operator has deleted or disabled what it owned
    kDisabled,
  };
  std::string name_space{}, name{}, uid{};
  State state = State::kReleased;
  std::int64_t version = 0;  // if broker sets disagree, the highest version wins
  std::string site{};        // the site whose Kubernetes cluster has the resource

  bool has_name_of(const CustomResource& resource) const {
    return name_space == resource.name_space && name == resource.name;
  }
  bool is_established() const { return state == State::kDelete || state == State::kRetain; }
  bool is_gone() const { return state >= State::kReleased; }
  bool operator==(const Owner&) const = default;
};

class OwnerRecords {
 public:
  // `kind` is "topic", "group" or "user".
  explicit OwnerRecords(const std::string& kind);

  // A pass calls clear(), then read() for each set, makes its changes, and calls write() for each
  // set. `site` is recorded with the owners that the pass assigns.
  void clear(std::string site);
  Result<void> read(client::Broker& leader);
  Result<void> write(client::Broker& leader);

  const std::map<std::string, Owner>& all() const { return owners_; }
  const Owner* find(const std::string& name) const;
  void assign(const std::string& name, const CustomResource& resource, Owner::State state);
  void release(const std::string& name, Owner::State state);
  // The names that were deleted or disabled while this set was not part of the cluster.
  std::set<std::string> missed_by(const std::string& leader) const;
  // Keeps a fixed number of unused names, and forgets the oldest ones beyond it.
  void limit_unused(const std::function<bool(const std::string&)>& is_in_use);

 private:
  using Entries = std::vector<protocol::SimpleSubscriptionData>;

  const std::string prefix_;
  std::string site_;
  std::map<std::string, Owner> owners_;
  std::map<std::string, std::map<std::string, Entries>> stored_;  // by leader and system group
};

}  // namespace gantry::ops
