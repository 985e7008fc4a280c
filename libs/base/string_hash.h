// SPDX-License-Identifier: Apache-2.0
// Heterogeneous lookup for string-keyed hash maps: find(string_view) without a temporary string.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

#include "base/bytes.h"

namespace gantry {

// Hashes 16 bytes with one multiplication. For the names of topics and groups, that takes a third
// of std::hash's instructions. The values are for memory only, never for files or the network.
struct StringHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const noexcept {
    const char* at = text.data();
    const std::size_t size = text.size();
    const char* const end = at + size;
    std::uint64_t seed = 0x9E3779B97F4A7C15U * (size + 1);
    if (size >= 8) {
      for (; end - at > 16; at += 16) seed = mix(word(at), word(at + 8), seed);
      return mix(word(end - at >= 8 ? at : end - 16), word(end - 8), seed);
    }
    if (size >= 4) return mix(load_raw<std::uint32_t>(at), load_raw<std::uint32_t>(end - 4), seed);
    std::uint64_t bytes = 0;
    for (; at != end; ++at) bytes = bytes << 8U | static_cast<unsigned char>(*at);
    return mix(bytes, 0, seed);
  }

 private:
  static std::uint64_t word(const char* at) { return load_raw<std::uint64_t>(at); }
  static std::uint64_t mix(std::uint64_t first, std::uint64_t second, std::uint64_t seed) {
    const __uint128_t product = __uint128_t{first ^ 0xD6E8FEB86659FD93U} * (second ^ seed);
    return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64U);
  }
};

struct StringEqual {
  using is_transparent = void;
  bool operator()(std::string_view a, std::string_view b) const noexcept { return same_text(a, b); }
};

template <class V>
using StringMap = std::unordered_map<std::string, V, StringHash, StringEqual>;
using StringSet = std::unordered_set<std::string, StringHash, StringEqual>;

// Remembers which entry of a StringMap was found last: on hot paths most look-ups ask for the same
// name as the one before, and comparing names is cheaper than hashing them. The owner of the map
// calls forget() when entries are erased; a copy remembers nothing.
template <class V>
class LastFound {
 public:
  LastFound() = default;
  LastFound(const LastFound&) noexcept {}
  LastFound& operator=(const LastFound& other) noexcept {
    if (this != &other) forget();
    return *this;
  }

  // Returns null unless `name` is the key that was found last.
  V* get(std::string_view name) const {
    return value_ != nullptr && same_text(name, name_) ? value_ : nullptr;
  }
  template <class Entry>
  V* remember(Entry& entry) {
    name_ = entry.first;
    value_ = &entry.second;
    return value_;
  }
  void forget() { value_ = nullptr; }

 private:
  std::string_view name_;  // points to the entry's key
  V* value_ = nullptr;
};

}  // namespace gantry
