// SPDX-License-Identifier: Apache-2.0
// Most requests of a connection repeat the previous JSON header, apart from a few values. Comparing
// the text around those values is much cheaper than parsing it. Pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "protocol/command.h"

namespace gantry::protocol {

// The keys of the header fields that can differ between similar requests.
using VaryingKeys = std::array<std::string_view, 4>;

// The parts of a header that differ between similar requests.
struct HeaderValues {
  std::int32_t opaque = 0;
  std::array<std::string_view, std::tuple_size_v<VaryingKeys>>
      fields{};  // in the order of their keys
};

class HeaderShape {
 public:
  // `request` was decoded from the header at `decoded`. Decoding modifies a header, so `original`
  // is an earlier copy of it. That copy must outlive this object.
  HeaderShape(std::string_view original, const char* decoded, const CommandView& request,
              const VaryingKeys& keys);

  // Succeeds only if decode() would give the same request for `header`, apart from `values`. Values
  // that are part of the fixed text are left unchanged. The others are unescaped into `text`, which
  // needs room for header.size() bytes. Returns their end, or null if `header` does not match.
  char* match(std::string_view header, HeaderValues& values, char* text) const;

 private:
  static constexpr std::size_t kOpaque = std::tuple_size_v<VaryingKeys>;
  struct Gap {
    std::size_t begin = 0, end = 0;  // the value's place in original_
    std::size_t field = kOpaque;     // an index into HeaderValues::fields, or kOpaque
  };

  std::string_view original_;
  std::array<Gap, kOpaque + 1> gaps_;  // the first gap_count_ are used, in text order
  std::size_t gap_count_ = 0;
};

}  // namespace gantry::protocol
