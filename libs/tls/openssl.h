// SPDX-License-Identifier: Apache-2.0
// Helpers for callers of OpenSSL's C interface.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace gantry::tls {

template <auto Function>
struct FreeWith {
  template <class T>
  void operator()(T* value) const {
    Function(value);
  }
};
template <class T, auto Free>
using Owned = std::unique_ptr<T, FreeWith<Free>>;

// Returns OpenSSL's message for this thread's last error, or `otherwise` if there is none.
std::string openssl_error(std::string_view otherwise);

}  // namespace gantry::tls
