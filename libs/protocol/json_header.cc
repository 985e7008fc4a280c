// SPDX-License-Identifier: Apache-2.0
// For speed, the special bytes in strings (quote, backslash, control, non-ASCII) are found 64 at a
// time as a bit mask. The end of a string is then the next set bit, and no byte of plain content is
// read twice. Strings with escapes take the slow path, unescape().
#include "protocol/json_header.h"

#include <bit>
#include <cstring>
#include <limits>
#include <string>

#include "base/bytes.h"
#include "base/decimal.h"
#include "base/utf8.h"
#include "protocol/json_number.h"
#include "protocol/json_scan.h"
#include "protocol/json_unescape.h"

namespace gantry::protocol {
namespace {

[[gnu::noinline]] std::uint64_t load_padded_mask(const char* block, const char* end) {
  char copy[kJsonBlock] = {};
  std::memcpy(copy, block, static_cast<std::size_t>(end - block));
  return json_special_mask(copy);
}

// Bit i says whether block[i] is special; bits from `end` on are 0.
[[gnu::noinline]] std::uint64_t load_mask(const char* block, const char* end,
                                          const char* readable_end) {
  const std::ptrdiff_t left = end - block;
  if (left >= std::ptrdiff_t{kJsonBlock}) [[likely]]
    return json_special_mask(block);
  const bool is_readable = readable_end - block >= std::ptrdiff_t{kJsonBlock};
  return (is_readable ? json_special_mask(block) : load_padded_mask(block, end)) &
         ((std::uint64_t{1} << left) - 1);
}

// Yields the positions of special bytes in order, and then `end`. It is small, so that loops can
// keep a copy in registers.
class SpecialBytes {
 public:
  SpecialBytes(char* begin, char* end, const char* readable_end)
      : mask_(load_mask(begin, end, readable_end)),
        block_(begin),
        end_(end),
        readable_end_(readable_end) {}

  [[gnu::always_inline]] char* pop() {
    while (mask_ == 0) [[unlikely]] {
      if (end_ - block_ <= std::ptrdiff_t{kJsonBlock}) return end_;
      block_ += kJsonBlock;
      mask_ = load_mask(block_, end_, readable_end_);
    }
    char* const at = block_ + std::countr_zero(mask_);
    mask_ &= mask_ - 1;
    return at;
  }

  // Returns the first position at or after `from`, and drops the earlier ones.
  [[gnu::always_inline]] char* pop_from(char* from) {
    if (from - block_ >= std::ptrdiff_t{kJsonBlock}) [[unlikely]] {
      block_ = from;
      mask_ = load_mask(block_, end_, readable_end_);
    } else if (from > block_) {
      mask_ &= ~std::uint64_t{0} << (from - block_);
    }
    return pop();
  }

 private:
  std::uint64_t mask_;
  char* block_;
  char* end_;
  const char* readable_end_;
};

// A memmove for the short runs between escapes. `to` must be below `from`.
void move_down(char* to, const char* from, std::size_t size) {
  if (size >= 8) {
    // Load the tail first, because the copies below may overwrite it.
    std::uint64_t tail;
    std::memcpy(&tail, from + size - 8, 8);
    for (std::size_t i = 0; i + 8 <= size; i += 8) {
      std::uint64_t word;
      std::memcpy(&word, from + i, 8);
      std::memcpy(to + i, &word, 8);
    }
    std::memcpy(to + size - 8, &tail, 8);
    return;
  }
  for (std::size_t i = 0; i < size; ++i) to[i] = from[i];
}

class HeaderParser {
 public:
  HeaderParser(std::span<char> header, const char* readable_end, CommandView& out)
      : begin_(header.data()),
        p_(begin_),
        end_(begin_ + header.size()),
        specials_(begin_, end_, readable_end),
        out_(out) {}

  bool parse();
  std::string_view what() const { return what_; }
  std::size_t error_at() const { return static_cast<std::size_t>(error_at_ - begin_); }

 private:
  static constexpr std::string_view kBom = "\xEF\xBB\xBF";

  bool fail(const char* at, std::string_view what) {
    error_at_ = at;
    what_ = what;
    return false;
  }
  char peek() const { return p_ < end_ ? *p_ : '\0'; }
  void skip_space() {
    while (p_ < end_ && (*p_ == ' ' || *p_ == '\n' || *p_ == '\r' || *p_ == '\t')) ++p_;
  }
  // Skips `c` and any whitespace around it. Normally there is no whitespace.
  bool expect(char c, std::string_view what) {
    if (peek() != c) [[unlikely]] {
      skip_space();
      if (peek() != c) return fail(p_, what);
    }
    ++p_;
    if (static_cast<unsigned char>(peek()) <= ' ') [[unlikely]]
      skip_space();
    return true;
  }
  // Moves past `text` if it comes next.
  [[gnu::always_inline]] bool take(std::string_view text) {
    if (end_ - p_ < std::ssize(text) || std::memcmp(p_, text.data(), text.size()) != 0)
      return false;
    p_ += text.size();
    return true;
  }
  // After a member or element, consumes either ',' (sets `more`) or `close`.
  bool next_or_close(char close, bool& more);
  bool next_or_close_slow(char close, bool& more);

  bool parse_string(std::string_view& text);
  [[gnu::noinline]] bool unescape(char* content, char* special, std::string_view& text);
  bool parse_number(std::string_view& text, bool* whole = nullptr);
  bool parse_literal(std::string_view& text);
  // A string, number or boolean as text; null as nullopt.
  bool parse_scalar(std::optional<std::string_view>& text);

  bool parse_member();
  bool parse_value_of(std::string_view key);
  bool parse_int(std::int32_t& value);
  bool parse_int_slow(std::int32_t& value);
  bool parse_language();
  bool parse_opaque() {
    out_.opaque_text = p_;
    return parse_int(out_.opaque);
  }
  bool parse_ext_fields();
  bool add_plain_fields();
  bool parse_ext_field();
  bool skip_value(int depth);
  bool skip_container(int depth);

  char* begin_;
  char* p_;
  char* end_;
  SpecialBytes specials_;
  CommandView& out_;
  std::size_t ext_count_ = 0;  // of all extFields members together
  std::string_view what_;
  const char* error_at_ = nullptr;
};

inline bool HeaderParser::next_or_close(char close, bool& more) {
  if (end_ - p_ >= 2 && *p_ == ',' && p_[1] == '"') [[likely]] {
    ++p_;
    more = true;
    return true;
  }
  if (p_ < end_ && *p_ == close) {
    ++p_;
    more = false;
    return true;
  }
  return next_or_close_slow(close, more);
}

bool HeaderParser::next_or_close_slow(char close, bool& more) {
  skip_space();
  const char c = peek();
  if (c != ',' && c != close) {
    return fail(p_, close == '}' ? "expected ',' or '}'" : "expected ',' or ']'");
  }
  ++p_;
  more = c == ',';
  if (more) skip_space();
  return true;
}

inline bool HeaderParser::parse_string(std::string_view& text) {
  if (peek() != '"') return fail(p_, "expected a string");
  specials_.pop_from(p_);  // the opening quote
  char* const content = p_ + 1;
  char* const special = specials_.pop();
  if (special != end_ && *special == '"') [[likely]] {
    text = {content, special};
    p_ = special + 1;
    return true;
  }
  return unescape(content, special, text);
}

// Parses a string that is not plain ASCII. `special` points to its first special byte.
bool HeaderParser::unescape(char* content, char* special, std::string_view& text) {
  char* to = special;
  for (char* from = special;;) {
    if (special == end_) return fail(end_, "string without end");
    const auto moved = static_cast<std::size_t>(special - from);
    if (to != from) move_down(to, from, moved);
    to += moved;
    from = special;
    const auto c = static_cast<unsigned char>(*from);
    if (c == '"') {
      text = {content, to};
      p_ = from + 1;
      return true;
    }
    if (c < 0x20) return fail(from, "control character in a string");
    if (c == '\\' && is_separator_escape(from, end_)) {
      *to++ = static_cast<char>(from[5] - '0');
      from += 6;
    } else if (c == '\\') {
      const JsonEscape escape = scan_json_escape(from, end_);
      if (escape.size == 0) return fail(from, escape.what);
      to = utf8_put(to, escape.point);
      from += escape.size;
    } else {
      const std::size_t size = utf8_sequence_size(from, end_);
      if (size == 0) return fail(from, "bytes that are not UTF-8 in a string");
      for (std::size_t i = 0; i < size; ++i) *to++ = *from++;
    }
    special = specials_.pop_from(from);
  }
}

bool HeaderParser::parse_number(std::string_view& text, bool* whole) {
  const JsonNumber number = scan_json_number(p_, end_);
  if (number.size == 0) return fail(p_, number.what);
  text = {p_, number.size};
  p_ += number.size;
  if (whole != nullptr) *whole = number.whole;
  return true;
}

bool HeaderParser::parse_literal(std::string_view& text) {
  const std::string_view left(p_, static_cast<std::size_t>(end_ - p_));
  for (const std::string_view literal : {"true", "false", "null"}) {
    if (left.starts_with(literal)) {
      text = left.substr(0, literal.size());
      p_ += literal.size();
      return true;
    }
  }
  return fail(p_, "expected a value");
}

bool HeaderParser::parse_scalar(std::optional<std::string_view>& text) {
  const char c = peek();
  std::string_view found;
  if (c == '"') [[likely]] {
    if (!parse_string(found)) return false;
  } else if (c == '-' || (c >= '0' && c <= '9')) {
    if (!parse_number(found)) return false;
  } else if (c == '{' || c == '[') {
    return fail(p_, "expected a string, number, boolean or null");
  } else {
    if (!parse_literal(found)) return false;
    if (found == "null") {
      text.reset();
      return true;
    }
  }
  text = found;
  return true;
}

// Parses a 32-bit integer.
[[gnu::always_inline]] inline bool HeaderParser::parse_int(std::int32_t& value) {
  constexpr std::ptrdiff_t kSafeDigits = 9;
  const char* p = p_;
  std::int32_t parsed = 0;
  while (p < end_ && *p >= '0' && *p <= '9' && p - p_ < kSafeDigits) {
    parsed = parsed * 10 + (*p++ - '0');
  }
  const bool plain = p < end_ && (*p == ',' || *p == '}') && p > p_ && (*p_ != '0' || p - p_ == 1);
  if (!plain) [[unlikely]]
    return parse_int_slow(value);
  value = parsed;
  p_ += p - p_;
  return true;
}

// Handles signs, ten digits and trailing whitespace. Like Java, accepts a string. Null is 0.
bool HeaderParser::parse_int_slow(std::int32_t& value) {
  skip_space();
  const char* const at = p_;
  std::string_view text;
  bool whole = true;
  if (peek() == '"') {
    if (!parse_string(text)) return false;
  } else if (peek() == 'n') {
    if (!parse_literal(text)) return false;
    value = 0;
    return true;
  } else if (!parse_number(text, &whole)) {
    return false;
  }
  std::int32_t parsed = 0;
  if (!whole || !read_decimal(text, parsed)) {
    return fail(at, "expected a whole number of 32 bits");
  }
  value = parsed;
  return true;
}

bool HeaderParser::parse_language() {
  skip_space();
  if (peek() == '"') {
    std::string_view name;
    if (!parse_string(name)) return false;
    out_.language = language_from_name(name);
    return true;
  }
  std::int32_t code = 0;
  if (!parse_int(code)) return false;
  out_.language = language_from_code(code);
  return true;
}

bool HeaderParser::parse_ext_fields() {
  out_.ext.clear();
  skip_space();
  if (peek() == 'n') {
    std::string_view null_text;
    const char* const at = p_;
    return parse_literal(null_text) &&
           (null_text == "null" || fail(at, "expected an object or null"));
  }
  if (!expect('{', "expected an object or null")) return false;
  out_.ext.set_present();
  if (peek() == '}') {
    ++p_;
    return true;
  }
  for (bool more = true; more;) {
    if (add_plain_fields()) return true;
    if (!parse_ext_field()) return false;
    if (!next_or_close('}', more)) return false;
  }
  return true;
}

// Adds consecutive fields of the form "key":"value" with plain text. In most headers, only the
// properties have another form. Returns true if it has reached the end of the object.
inline bool HeaderParser::add_plain_fields() {
  const auto three_at = [](const char* at) { return load_raw<std::uint32_t>(at) & 0xFFFFFFU; };
  constexpr std::uint32_t kColon = '"' | ':' << 8 | '"' << 16, kComma = '"' | ',' << 8 | '"' << 16;
  if (peek() != '"') return false;
  SpecialBytes specials = specials_;
  specials.pop_from(p_);
  const char* const limit = end_ - sizeof(std::uint32_t);
  char* quote = p_;  // it opens the next key
  bool is_closed = false;
  for (std::size_t left = kExtFieldsMax - ext_count_; left > 0 && !is_closed; --left) {
    char* const key_end = specials.pop();
    specials.pop();  // the opening quote of the value, if all is plain
    char* const value_end = specials.pop();
    if (value_end > limit || three_at(key_end) != kColon ||
        key_end - quote - 1 > std::ptrdiff_t{kExtKeyBytesMax}) {
      break;
    }
    if (three_at(value_end) != kComma) [[unlikely]] {
      is_closed = value_end[0] == '"' && value_end[1] == '}';
      if (!is_closed) break;
    }
    out_.ext.add({quote + 1, key_end}, {key_end + 3, value_end});
    ++ext_count_;
    quote = value_end + 2;
    specials.pop();
  }
  p_ = quote;
  return is_closed;
}

bool HeaderParser::parse_ext_field() {
  std::string_view key;
  if (!parse_string(key)) return false;
  if (!expect(':', "expected ':'")) return false;
  std::optional<std::string_view> value;
  if (!parse_scalar(value)) return false;
  if (++ext_count_ > kExtFieldsMax) return fail(p_, "more than 512 extFields");
  if (key.size() > kExtKeyBytesMax) return fail(p_, "a key of more than 255 bytes");
  value ? out_.ext.add(key, *value) : out_.ext.erase(key);
  return true;
}

bool HeaderParser::skip_value(int depth) {
  if (peek() == '{' || peek() == '[') return skip_container(depth);
  std::optional<std::string_view> text;
  return parse_scalar(text);
}

bool HeaderParser::skip_container(int depth) {
  if (depth >= kJsonDepthMax) return fail(p_, "nested too deep");
  const bool object = *p_ == '{';
  const char close = object ? '}' : ']';
  ++p_;
  skip_space();
  if (peek() == close) {
    ++p_;
    return true;
  }
  for (bool more = true; more;) {
    std::string_view key;
    if (object && !(parse_string(key) && expect(':', "expected ':'"))) return false;
    if (!skip_value(depth + 1)) return false;
    if (!next_or_close(close, more)) return false;
  }
  return true;
}

bool HeaderParser::parse_value_of(std::string_view key) {
  switch (key.size()) {
    case 4:
      if (key == "code") return parse_int(out_.code);
      if (key == "flag") return parse_int(out_.flag);
      break;
    case 6:
      if (key == "opaque") return parse_opaque();
      if (key == "remark") return parse_scalar(out_.remark);
      break;
    case 7:
      if (key == "version") return parse_int(out_.version);
      break;
    case 8:
      if (key == "language") return parse_language();
      break;
    case 9:
      if (key == "extFields") return parse_ext_fields();
      break;
    default:
      break;
  }
  return skip_value(1);
}

inline bool HeaderParser::parse_member() {
  // The members as clients write them. Comparing the text is cheaper than finding its strings.
  switch (end_ - p_ >= 2 ? p_[1] : '\0') {
    case 'c':
      if (take(R"("code":)")) return parse_int(out_.code);
      break;
    case 'e':
      if (take(R"("extFields":)")) return parse_ext_fields();
      break;
    case 'f':
      if (take(R"("flag":)")) return parse_int(out_.flag);
      break;
    case 'l':
      if (take(R"("language":"JAVA")")) {
        out_.language = Language::kJava;
        return true;
      }
      if (take(R"("language":)")) return parse_language();
      break;
    case 'o':
      if (take(R"("opaque":)")) return parse_opaque();
      break;
    case 's':
      if (take(R"("serializeTypeCurrentRPC":"JSON")")) return true;
      break;
    case 'v':
      if (take(R"("version":)")) return parse_int(out_.version);
      break;
    default:
      break;
  }
  std::string_view key;
  return parse_string(key) && expect(':', "expected ':'") && parse_value_of(key);
}

bool HeaderParser::parse() {
  if (std::string_view(p_, end_).starts_with(kBom)) p_ += kBom.size();
  skip_space();
  if (!expect('{', "expected an object")) return false;
  if (peek() == '}') {
    ++p_;
  } else {
    for (bool more = true; more;) {
      if (!parse_member()) return false;
      if (!next_or_close('}', more)) return false;
    }
  }
  skip_space();
  return p_ == end_ || fail(p_, "text after the header object");
}

}  // namespace

Result<void> decode_json_header(std::span<char> header, const char* readable_end,
                                std::size_t offset, CommandView& out) {
  HeaderParser parser(header, readable_end, out);
  if (parser.parse()) [[likely]]
    return {};
  return make_error(ErrorCode::kCorrupt, "JSON header: " + std::string(parser.what()) +
                                             " at byte " +
                                             std::to_string(offset + parser.error_at()));
}

}  // namespace gantry::protocol
