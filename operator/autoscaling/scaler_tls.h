// SPDX-License-Identifier: Apache-2.0
// How the scaler's port is secured.
#pragma once

#include <grpcpp/security/server_credentials.h>

#include <memory>
#include <string>

#include "base/result.h"

namespace gantry::ops {

// From tls.crt and tls.key in a directory, such as that of a mounted Secret; renewed ones are taken
// without a restart. No directory: not at all. Errors: the two are missing or do not fit.
Result<std::shared_ptr<grpc::ServerCredentials>> scaler_credentials(const std::string& directory);

}  // namespace gantry::ops
