// SPDX-License-Identifier: Apache-2.0
// TLS for the scaler's port.
#pragma once

#include <grpcpp/security/server_credentials.h>

#include <memory>
#include <string>

#include "base/result.h"

namespace gantry::ops {

// Loads tls.crt and tls.key from `directory`, such as a mounted Secret, and reloads them when they
// are renewed. An empty `directory` disables TLS. Fails if the files are missing or do not match.
Result<std::shared_ptr<grpc::ServerCredentials>> scaler_credentials(const std::string& directory);

}  // namespace gantry::ops
