// SPDX-License-Identifier: Apache-2.0
// The settings that Kubernetes gives a container to reach the API: two environment variables and a
// directory with the token, the CA and the namespace.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"

namespace gantry::kube {

inline constexpr const char* kServiceAccountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

struct ServiceAccount {
  std::string host;  // the API server's name or address; IPv6 has no brackets
  std::uint16_t port = 0;
  std::string token_file;
  std::string ca_file;
  std::string name_space;  // empty if the directory has no namespace file
};

// Returns the variable's value, or an empty string if it is not set.
using Environment = std::function<std::string(const char* name)>;
Environment process_environment();

// Errors name the variable or file that is missing. The token is not read here.
Result<ServiceAccount> find_service_account(const std::string& directory,
                                            const Environment& environment);

// Reads a file of at most 64 KiB, and trims surrounding whitespace. Fails if the file is empty.
Result<std::string> read_small_file(const std::string& path);

}  // namespace gantry::kube
