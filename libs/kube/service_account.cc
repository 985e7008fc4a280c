// SPDX-License-Identifier: Apache-2.0
#include "kube/service_account.h"

#include <unistd.h>

#include <cstdlib>

#include "base/ascii.h"
#include "base/decimal.h"
#include "base/text_file.h"

namespace gantry::kube {
namespace {

constexpr std::size_t kFileBytesMax = 64UL << 10;
constexpr const char* kHost = "KUBERNETES_SERVICE_HOST";
constexpr const char* kPort = "KUBERNETES_SERVICE_PORT";

}  // namespace

Environment process_environment() {
  return [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
}

Result<std::string> read_small_file(const std::string& path) {
  const auto text = GANTRY_TRY(read_text(path, kFileBytesMax));
  if (trim(text).empty()) return make_error(ErrorCode::kCorrupt, path + ": is empty");
  return std::string(trim(text));
}

Result<ServiceAccount> find_service_account(const std::string& directory,
                                            const Environment& environment) {
  ServiceAccount account;
  account.host = environment(kHost);
  if (account.host.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      std::string("environment variable ") + kHost +
                          ": expected the address of the Kubernetes API, as every pod has it");
  }
  const std::string port = environment(kPort);
  if (!read_decimal(port, account.port) || account.port == 0) {
    return make_error(ErrorCode::kInvalidArgument, std::string("environment variable ") + kPort +
                                                       " has the value \"" + port +
                                                       "\": expected a port from 1 to 65535");
  }
  account.token_file = directory + "/token";
  account.ca_file = directory + "/ca.crt";
  for (const std::string& file : {account.token_file, account.ca_file}) {
    if (access(file.c_str(), R_OK) == 0) continue;
    return make_error(ErrorCode::kIo, file + ": " + std::strerror(errno) +
                                          "; expected the mounted token of a service account "
                                          "(automountServiceAccountToken)");
  }
  if (auto name = read_small_file(directory + "/namespace")) account.name_space = *std::move(name);
  return account;
}

}  // namespace gantry::kube
