// SPDX-License-Identifier: Apache-2.0
// Saturating arithmetic for numbers that a client has chosen: a result that would overflow is
// clamped.
#pragma once

#include <concepts>
#include <limits>
#include <type_traits>

namespace gantry {

template <std::signed_integral T>
constexpr T saturating_add(T a, std::type_identity_t<T> b) {
  T sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b < 0 ? std::numeric_limits<T>::min() : std::numeric_limits<T>::max();
}

template <std::signed_integral T>
constexpr T saturating_sub(T a, std::type_identity_t<T> b) {
  T difference = 0;
  if (!__builtin_sub_overflow(a, b, &difference)) return difference;
  return b < 0 ? std::numeric_limits<T>::max() : std::numeric_limits<T>::min();
}

}  // namespace gantry
