// SPDX-License-Identifier: Apache-2.0
#include "logging/line_format.h"

#include <fmt/chrono.h>

#include "base/utf8.h"

namespace gantry::logging {
namespace {

void append_time(std::string& out, std::int64_t wall_us) {
  const std::chrono::microseconds time(wall_us);
  const auto whole = std::chrono::floor<std::chrono::seconds>(time);
  fmt::format_to(std::back_inserter(out), "{:%FT%T}.{:03}Z", fmt::gmtime(whole.count()),
                 (time - whole).count() / 1000);
}

std::string escape_in_text(std::string_view bytes, std::optional<char32_t> code) {
  if (!code) return fmt::format("\\x{:02X}", static_cast<unsigned char>(bytes.front()));
  if (code == U'\n') return "\\n";
  if (code == U'\r') return "\\r";
  if (code == U'\t') return "\\t";
  return fmt::format("\\u{:04x}", static_cast<unsigned>(*code));
}

// JSON must be UTF-8, but a message may quote any bytes.
void append_json_string(std::string& out, std::string_view text) {
  std::string quoted;
  for (const char c : text) c == '"' || c == '\\' ? quoted += {'\\', c} : quoted += c;
  out += '"';
  out += with_escapes(quoted, [](std::string_view bytes, std::optional<char32_t> code) {
    return escape_in_text(bytes, code.value_or(U'\uFFFD'));
  });
  out += '"';
}

}  // namespace

void append_text(std::string& out, const Line& line) {
  append_time(out, line.wall_us);
  fmt::format_to(std::back_inserter(out), " {:<5} {}: ", to_string(line.level), line.module);
  out += with_escapes(line.message, escape_in_text);
}

void append_json(std::string& out, const Line& line) {
  out += R"({"time":")";
  append_time(out, line.wall_us);
  fmt::format_to(std::back_inserter(out), R"(","level":"{}","module":)", to_string(line.level));
  append_json_string(out, line.module);
  fmt::format_to(std::back_inserter(out), R"(,"thread":{},"msg":)", line.thread_id);
  append_json_string(out, line.message);
  out += '}';
}

}  // namespace gantry::logging
