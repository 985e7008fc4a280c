// SPDX-License-Identifier: Apache-2.0
// Named connection settings for clusters, kept in a properties file that only its owner can read.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cli/common/context.h"

namespace gantry::cli {

struct Profile {
  std::string namesrv, user, password, tls, tls_name;
};

struct Profiles {
  std::string path;     // empty if the environment names no home directory
  std::string current;  // empty if no profile is current
  std::map<std::string, Profile> by_name;
};

bool is_profile_name(std::string_view name);
std::unexpected<Failure> profile_not_found(const Profiles& profiles, std::string_view name);

// A missing file has no profiles.
std::expected<Profiles, Failure> load_profiles(const Environment& environment);
// Replaces the file atomically if `change` succeeds. Concurrent changes wait for each other.
Outcome change_profiles(const Environment& environment,
                        const std::function<Outcome(Profiles&)>& change);

// Fills the context's options from the selected profile, if any. A profile's password is used only
// with its own NameServers and user.
Outcome apply_profile(Context& context);

}  // namespace gantry::cli
