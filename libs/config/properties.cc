// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/decimal.h"
#include "base/utf8.h"
#include "config/source.h"

namespace gantry::config {
namespace {

constexpr std::string_view kBlankInLine = " \t\f";

bool is_blank(char c) { return kBlankInLine.find(c) != std::string_view::npos; }

// Iterates over the natural lines of a text, which end with LF, CR or CR LF.
class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}

  bool next(std::string_view& line) {
    if (rest_.empty()) return false;
    const std::size_t end = std::min(rest_.find_first_of("\r\n"), rest_.size());
    line = rest_.substr(0, end);
    const bool crlf = rest_.substr(end, 2) == "\r\n";
    rest_.remove_prefix(std::min(end + (crlf ? 2 : 1), rest_.size()));
    ++number_;
    return true;
  }
  int number() const { return number_; }

 private:
  std::string_view rest_;
  int number_ = 0;
};

std::string_view without_leading_blanks(std::string_view line) {
  line.remove_prefix(std::min(line.find_first_not_of(kBlankInLine), line.size()));
  return line;
}

bool is_comment(std::string_view line) { return line.starts_with('#') || line.starts_with('!'); }

// An odd number of backslashes at the end continues the line.
bool is_continued(std::string_view line) {
  std::size_t count = 0;
  while (count < line.size() && line[line.size() - 1 - count] == '\\') ++count;
  return count % 2 == 1;
}

void append_utf8(std::string& out, std::uint32_t code) {
  std::array<char, 4> bytes{};
  out.append(bytes.data(), utf8_put(bytes.data(), code));
}

std::optional<std::uint32_t> parse_hex4(std::string_view text) {
  return text.size() < 4 ? std::nullopt : parse_integer<std::uint32_t>(text.substr(0, 4), 16);
}

bool is_high_surrogate(std::uint32_t unit) { return unit >= 0xD800 && unit < 0xDC00; }
bool is_low_surrogate(std::uint32_t unit) { return unit >= 0xDC00 && unit < 0xE000; }

// Appends the character of the escape whose digits start `text` (two escapes for a surrogate pair).
// Returns the number of bytes consumed, or nullopt if the escape is malformed.
std::optional<std::size_t> append_unicode_escape(std::string& out, std::string_view text) {
  constexpr std::uint32_t kReplacement = 0xFFFD;
  const auto unit = parse_hex4(text);
  if (!unit) return std::nullopt;
  if (is_high_surrogate(*unit) && text.substr(4, 2) == "\\u") {
    const auto low = parse_hex4(text.substr(6));
    if (low && is_low_surrogate(*low)) {
      append_utf8(out, 0x10000 + ((*unit - 0xD800) << 10) + (*low - 0xDC00));
      return 10;
    }
  }
  const bool lone = is_high_surrogate(*unit) || is_low_surrogate(*unit);
  append_utf8(out, lone ? kReplacement : *unit);
  return 4;
}

// Unescapes one key or value. Returns nullopt if a \u is malformed.
std::optional<std::string> unescape(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      out += text[i];
      continue;
    }
    if (++i == text.size()) break;  // a backslash at the end of the file is dropped
    switch (text[i]) {
      case 't':
        out += '\t';
        break;
      case 'n':
        out += '\n';
        break;
      case 'r':
        out += '\r';
        break;
      case 'f':
        out += '\f';
        break;
      case 'u': {
        const auto taken = append_unicode_escape(out, text.substr(i + 1));
        if (!taken) return std::nullopt;
        i += *taken;
        break;
      }
      default:
        out += text[i];
    }
  }
  return out;
}

struct RawPair {
  std::string_view key;
  std::string_view value;
};

RawPair split_pair(std::string_view line) {
  std::size_t key_end = 0;
  while (key_end < line.size()) {
    const char c = line[key_end];
    if (c == '=' || c == ':' || is_blank(c)) break;
    key_end += c == '\\' ? 2 : 1;
  }
  key_end = std::min(key_end, line.size());
  std::string_view value = without_leading_blanks(line.substr(key_end));
  if (!value.empty() && (value.front() == '=' || value.front() == ':')) {
    value = without_leading_blanks(value.substr(1));
  }
  return {line.substr(0, key_end), value};
}

void append_escaped(std::string& out, std::string_view text, bool is_key) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    switch (c) {
      case '\\':
        out += "\\\\";
        break;
      case '\t':
        out += "\\t";
        break;
      case '\n':
        out += "\\n";
        break;
      case '\r':
        out += "\\r";
        break;
      case '\f':
        out += "\\f";
        break;
      case ' ':
        out += is_key || i == 0 ? "\\ " : " ";
        break;
      case '=':
      case ':':
      case '#':
      case '!':
        if (is_key) out += '\\';
        out += c;
        break;
      default:
        out += c;
    }
  }
}

}  // namespace

Result<std::vector<Entry>> parse_properties(std::string_view text) {
  std::vector<Entry> entries;
  Lines lines(text);
  for (std::string_view natural; lines.next(natural);) {
    natural = without_leading_blanks(natural);
    if (natural.empty() || is_comment(natural)) continue;
    const int first_line = lines.number();
    std::string line(natural);
    while (is_continued(line)) {
      line.pop_back();
      if (!lines.next(natural)) break;
      natural = without_leading_blanks(natural);
      if (line.empty() && is_comment(natural)) break;  // there is no text to continue yet
      line += natural;
    }
    if (line.empty()) continue;  // nothing but continuations
    const RawPair raw = split_pair(line);
    auto key = unescape(raw.key);
    auto value = unescape(raw.value);
    if (!key || !value) {
      return make_error(
          ErrorCode::kInvalidArgument,
          std::to_string(first_line) + ": \\u must be followed by four hexadecimal digits");
    }
    entries.push_back({std::move(*key), std::move(*value), first_line});
  }
  return entries;
}

void append_property(std::string& out, std::string_view key, std::string_view value) {
  append_escaped(out, key, true);
  out += '=';
  append_escaped(out, value, false);
  out += '\n';
}

}  // namespace gantry::config
