// SPDX-License-Identifier: Apache-2.0
#include "protocol/header_shape.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/utf8.h"
#include "protocol/json_scan.h"
#include "protocol/json_unescape.h"

namespace gantry::protocol {
namespace {

// Each of these functions returns the end of what it has read, or null for invalid input.

const char* read_opaque(const char* from, const char* end, std::int32_t& opaque) {
  const bool is_negative = from != end && *from == '-';  // a client's counter has wrapped around
  const char* const digits = is_negative ? from + 1 : from;
  std::int64_t value = 0;
  for (from = digits; from != end && *from >= '0' && *from <= '9'; ++from) {
    value = value * 10 + (*from - '0');
    if (value > INT32_MAX) return nullptr;
  }
  opaque = static_cast<std::int32_t>(is_negative ? -value : value);
  return from == digits || (*digits == '0' && from - digits > 1) ? nullptr : from;
}

// Copies the text up to the next special byte. It can write further, but at most end - from bytes.
const char* copy_plain(const char* from, const char* end, char* to) {
#if defined(__SSE2__)
  for (; end - from >= 16; from += 16, to += 16) {
    const __m128i block = _mm_loadu_si128(reinterpret_cast<const __m128i*>(from));
    _mm_storeu_si128(reinterpret_cast<__m128i*>(to), block);
    if (const std::uint32_t special = json_special_mask16(block))
      return from + std::countr_zero(special);
  }
#endif
  while (from != end && !is_json_special(*from)) *to++ = *from++;
  return from;
}

// Unescapes a string up to its closing quote, and advances `to`.
const char* read_string(const char* from, const char* end, char*& to) {
  for (;;) {
    const char* const special = copy_plain(from, end, to);
    to += special - from;
    from = special;
    if (from == end || static_cast<unsigned char>(*from) < ' ') return nullptr;
    if (*from == '"') return from;
    std::size_t size = 6;
    if (*from != '\\') {
      size = utf8_sequence_size(from, end);
      to = std::copy_n(from, size, to);
    } else if (is_separator_escape(from, end)) {
      *to++ = static_cast<char>(from[5] - '0');
    } else {
      const JsonEscape escape = scan_json_escape(from, end);
      size = escape.size;
      to = utf8_put(to, escape.point);
    }
    if (size == 0) return nullptr;
    from += size;
  }
}

// Returns the index of the closing quote of the valid string whose content begins at `at`.
std::size_t string_end(std::string_view json, std::size_t at) {
  for (;; ++at) {
    at = json.find('"', at);
    const std::size_t backslashes = at - 1 - json.find_last_not_of('\\', at - 1);
    if (backslashes % 2 == 0) return at;
  }
}

}  // namespace

HeaderShape::HeaderShape(std::string_view original, const char* decoded, const CommandView& request,
                         const VaryingKeys& keys)
    : original_(original) {
  for (std::size_t field = 0; field < keys.size(); ++field) {
    const auto value = request.ext.find(keys[field]);
    if (!value) continue;
    const auto begin = static_cast<std::size_t>(value->data() - decoded);
    if (original[begin - 1] == '"')
      gaps_[gap_count_++] = {begin, string_end(original, begin), field};
  }
  if (request.opaque_text != nullptr) {
    const auto begin = static_cast<std::size_t>(request.opaque_text - decoded);
    std::int32_t opaque = 0;
    if (const char* const end =
            read_opaque(&original[begin], original.data() + original.size(), opaque)) {
      gaps_[gap_count_++] = {begin, static_cast<std::size_t>(end - original.data()), kOpaque};
    }
  }
  std::ranges::sort(std::span(gaps_).first(gap_count_), {}, &Gap::begin);
}

[[gnu::flatten]] char* HeaderShape::match(std::string_view header, HeaderValues& values,
                                          char* text) const {
  const char* at = header.data();
  const char* const end = at + header.size();
  std::size_t fixed_begin = 0;
  for (const Gap& gap : std::span(gaps_).first(gap_count_)) {
    const std::size_t fixed = gap.begin - fixed_begin;
    if (static_cast<std::size_t>(end - at) < fixed ||
        std::memcmp(at, &original_[fixed_begin], fixed) != 0)
      return nullptr;
    if (gap.field == kOpaque) {
      at = read_opaque(at + fixed, end, values.opaque);
    } else {
      const char* const value = text;
      at = read_string(at + fixed, end, text);
      values.fields[gap.field] = {value, text};
    }
    if (at == nullptr) return nullptr;
    fixed_begin = gap.end;
  }
  return std::string_view(at, end) == original_.substr(fixed_begin) ? text : nullptr;
}

}  // namespace gantry::protocol
