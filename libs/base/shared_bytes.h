// SPDX-License-Identifier: Apache-2.0
// Bytes that no longer change, so that threads can pass them on without a copy.
#pragma once

#include <memory>
#include <string>

namespace gantry {

using SharedBytes = std::shared_ptr<const std::string>;

}  // namespace gantry
