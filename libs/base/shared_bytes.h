// SPDX-License-Identifier: Apache-2.0
// Immutable bytes that threads can share without copying.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

namespace gantry {

using SharedBytes = std::shared_ptr<const std::string>;

// Fewer bytes are cheaper to copy than to share.
inline constexpr std::size_t kSharedBytesMin = 16 << 10;

// Appends bytes to a string. It owns its input, so it can run later and on any thread.
using Encode = std::move_only_function<void(std::string&)>;

// Bytes in a cache. They stay valid and unchanged while a copy of `*owner` exists.
struct CachedBytes {
  std::string_view bytes;
  const std::shared_ptr<char[]>* owner = nullptr;  // valid until the cache's next call
};

}  // namespace gantry
