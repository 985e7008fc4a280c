// SPDX-License-Identifier: Apache-2.0
// Bytes that no longer change, so that threads can pass them on without a copy.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

namespace gantry {

using SharedBytes = std::shared_ptr<const std::string>;

// Fewer bytes are cheaper to copy than to share.
inline constexpr std::size_t kSharedBytesMin = 16 << 10;

}  // namespace gantry
