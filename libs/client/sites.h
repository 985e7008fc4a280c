// SPDX-License-Identifier: Apache-2.0
// Lists the members of a site, and changes the roles of its broker sets
// (docs/internals/protocol/sites.md). Calls block for their requests, but never sleep. Owned by one
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "protocol/sites.h"

namespace gantry::client {

class Connections;

// One broker set at one site.
struct SiteSet {
  std::string name{};
  std::vector<protocol::SiteMember> members{};

  // Null while the set has no front.
  const protocol::SiteMember* front() const;
  // The front, or else any member.
  const protocol::SiteMember& speaker() const { return front() ? *front() : members.front(); }
};

// Returns the sets, ordered by name, of the first NameServer that knows any. The list is empty if
// no broker has a siteName, or the NameServers do not know sites. An empty `cluster` means all.
Result<std::vector<SiteSet>> site_sets(Connections& connections,
                                       const std::vector<std::string>& name_servers,
                                       const std::string& cluster = {});

// The sets that only one site has. Both are empty while the other site's sets are unknown.
struct UnpairedSets {
  std::set<std::string> only_here, only_there;
};
UnpairedSets unpaired_sets(const std::vector<SiteSet>& sets);

// Returns the target of a switch that names no site: the standby or, if the sets have different
// primaries or a switch is in progress, the primary of the newest change. Call it once and keep the
// result, because the switch changes it. kBusy means that it is not known yet.
Result<std::string> default_switch_target(const std::vector<SiteSet>& sets);

enum class SiteAction : std::uint8_t { kSwitch, kPromote, kDrill, kRejoin };

struct SetProgress {
  enum class State : std::uint8_t {
    kDone,
    kReady,    // only from check(): the set would accept the change
    kWaiting,  // retry soon
    kFailed,
  };
  std::string set{};
  State state = State::kWaiting;
  std::string detail{};  // why it waits or has failed
  // For kReady, this is the front's own response, which includes groups_to_reset.
  std::optional<protocol::SiteMember> front{};
};

struct SiteProgress {
  std::vector<SetProgress> sets;  // never empty

  // The worst state of any set, in the order of the enum.
  SetProgress::State state() const;
  // "SET: detail; …" for the sets that wait or have failed.
  std::string summary() const;
};

// Call check() until its state is not kWaiting. If it is kReady, call advance() until that is kDone
// or kFailed. The brokers hold the progress, so a new object continues an interrupted change.
class SiteChange {
 public:
  struct Options {
    SiteAction action = SiteAction::kSwitch;
    std::string to{};  // a switch needs it
    bool accepts_loss = false;
    bool gives_up_missing = false;
    std::string cluster{};                  // empty means all
    std::string only_set{};                 // empty means all
    std::set<std::string> expected_sets{};  // awaited even if the NameServers do not list them
  };

  // `connections` must outlive this. All `name_servers` must belong to one site.
  SiteChange(Connections& connections, std::vector<std::string> name_servers, Options options);

  // Both return an error if no NameServer responds, and kNotFound if no set is listed or expected.
  // Asks whether each set would accept the change, and changes nothing.
  Result<SiteProgress> check() { return round(true); }
  // Requests the change from each set that has not completed it.
  Result<SiteProgress> advance() { return round(false); }

 private:
  Result<SiteProgress> round(bool only_checks);
  SetProgress step(const SiteSet& set, bool only_checks);
  // Returns what the set still lacks, or an empty string if the change is complete.
  Result<std::string> remainder(const SiteSet& set) const;

  Connections& connections_;
  const std::vector<std::string> name_servers_;
  Options options_;
  std::set<std::string> begun_;
};

}  // namespace gantry::client
