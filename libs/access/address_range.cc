// SPDX-License-Identifier: Apache-2.0
#include "access/address_range.h"

#include <arpa/inet.h>

#include <array>
#include <optional>
#include <string>

#include "base/decimal.h"

namespace gantry::access {
namespace {

struct Range {
  int family = 0;
  std::array<unsigned char, 16> address{};
  int bits = 0;  // the prefix length
};

constexpr int bits_of(int family) { return family == AF_INET ? 32 : 128; }

std::optional<Range> parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  Range range{.family = address.find(':') == std::string::npos ? AF_INET : AF_INET6};
  if (::inet_pton(range.family, address.c_str(), range.address.data()) != 1) return std::nullopt;
  range.bits = bits_of(range.family);
  if (slash == std::string_view::npos) return range;
  range.bits = parse_integer<int>(text.substr(slash + 1)).value_or(-1);
  if (range.bits < 0 || range.bits > bits_of(range.family)) return std::nullopt;
  return range;
}

}  // namespace

bool is_address_range(std::string_view text) { return parse(text).has_value(); }

bool is_in_range(std::string_view address, std::string_view range) {
  const auto one = parse(address);
  const auto network = parse(range);
  if (!one || !network || one->family != network->family) return false;
  for (int bit = 0; bit < network->bits; ++bit) {
    const auto byte = static_cast<std::size_t>(bit / 8);
    const int mask = 0x80 >> (bit % 8);
    if (((one->address[byte] ^ network->address[byte]) & mask) != 0) return false;
  }
  return true;
}

}  // namespace gantry::access
