// SPDX-License-Identifier: Apache-2.0
#include "protocol/properties.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>

#include "base/bytes.h"

namespace gantry::protocol {
namespace {

constexpr std::uint64_t kEachByte = 0x0101010101010101;

// Looks at eight bytes. Sets the high bit of each that ends an entry and is followed by `initial`.
// The last byte is the lowest.
std::uint64_t entry_ends_before(const char* bytes, char initial) {
  constexpr std::uint64_t kLowBits = 0x7F * kEachByte;
  const std::uint64_t differs =
      (load_be<std::uint64_t>(bytes) ^ (2 * kEachByte)) |
      (load_be<std::uint64_t>(bytes + 1) ^ (static_cast<unsigned char>(initial) * kEachByte));
  return ~(((differs & kLowBits) + kLowBits) | differs | kLowBits);
}

}  // namespace

// Filters call it for every message, so it goes backwards, eight bytes at a time.
std::optional<std::string_view> find_property(std::string_view text, std::string_view name) {
  if (text.size() <= name.size()) return std::nullopt;
  const auto is_named = [&](std::size_t entry) {
    return text[entry + name.size()] == '\x01' && text.substr(entry).starts_with(name);
  };
  const auto value_of = [&](std::size_t entry) {
    const std::string_view rest = text.substr(entry + name.size() + 1);
    return rest.substr(0, rest.find('\x02'));
  };
  const char initial = name.empty() ? '\x01' : name.front();
  std::size_t last = text.size() - name.size() - 1;  // where the entry can start at the latest
  for (; last >= 8; last -= 8) {
    for (auto ends = entry_ends_before(&text[last - 8], initial); ends != 0; ends &= ends - 1) {
      const std::size_t entry = last - static_cast<std::size_t>(std::countr_zero(ends)) / 8;
      if (is_named(entry)) return value_of(entry);
    }
  }
  for (; last > 0; --last) {
    if (text[last - 1] == '\x02' && is_named(last)) return value_of(last);
  }
  return is_named(0) ? std::optional(value_of(0)) : std::nullopt;
}

Properties Properties::parse(std::string_view text) {
  // In a longer text, a linear search for each name could take seconds.
  constexpr std::size_t kShortBytes = 1024;
  Properties result;
  std::map<std::string_view, std::size_t> places;
  for_each_property(text, [&](std::string_view name, std::string_view value) {
    if (text.size() <= kShortBytes) return result.set(name, value);
    const auto [place, is_new] = places.try_emplace(name, places.size());
    if (is_new) result.entries_.emplace_back(name, "");
    result.entries_[place->second].second = value;
  });
  return result;
}

std::optional<std::string_view> Properties::find(std::string_view name) const {
  for (const auto& [key, value] : entries_) {
    if (key == name) return value;
  }
  return std::nullopt;
}

void Properties::set(std::string_view name, std::string_view value) {
  for (auto& [key, old] : entries_) {
    if (key == name) {
      old = value;
      return;
    }
  }
  entries_.emplace_back(name, value);
}

void Properties::erase(std::string_view name) {
  std::erase_if(entries_, [&](const auto& entry) { return entry.first == name; });
}

std::string Properties::text() const {
  std::string out;
  for (const auto& [name, value] : entries_) append_property(out, name, value);
  return out;
}

void append_property(std::string& out, std::string_view name, std::string_view value) {
  out.append(name);
  out.push_back('\x01');
  out.append(value);
  out.push_back('\x02');
}

}  // namespace gantry::protocol
