// SPDX-License-Identifier: Apache-2.0
#include "base/units.h"

#include <initializer_list>
#include <utility>

#include "base/ascii.h"
#include "base/decimal.h"

namespace gantry {
namespace {

using Unit = std::pair<std::string_view, std::int64_t>;

std::optional<std::int64_t> parse_with_unit(std::string_view text,
                                            std::initializer_list<Unit> units) {
  text = trim(text);
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);  // as in Java
  const auto number = take_leading_number<std::int64_t>(text);
  for (const auto& [name, factor] : units) {
    if (std::int64_t value = 0; number && equal_ignoring_case(name, trim(text)) &&
                                !__builtin_mul_overflow(*number, factor, &value))
      return value;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::int64_t> parse_size(std::string_view text) {
  constexpr std::int64_t kKi = 1024, kMi = kKi * kKi, kGi = kMi * kKi, kTi = kGi * kKi;
  // clang-format off
  return parse_with_unit(text, {{"", 1}, {"b", 1}, {"k", kKi}, {"kb", kKi}, {"kib", kKi},
                                {"m", kMi}, {"mb", kMi}, {"mib", kMi}, {"g", kGi}, {"gb", kGi},
                                {"gib", kGi}, {"t", kTi}, {"tib", kTi}});
  // clang-format on
}

std::optional<std::int64_t> parse_millis(std::string_view text, std::int64_t bare_ms) {
  // clang-format off
  return parse_with_unit(text, {{"", bare_ms}, {"ms", 1}, {"s", 1000}, {"m", 60'000},
                                {"min", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}});
  // clang-format on
}

}  // namespace gantry
