// SPDX-License-Identifier: Apache-2.0
#include "cli/common/text.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <cmath>
#include <ctime>
#include <optional>
#include <sstream>

#include "base/ascii.h"
#include "base/decimal.h"
#include "base/units.h"
#include "base/utf8.h"
#include "protocol/topic_config.h"

namespace gantry::cli {
namespace {

using std::chrono::milliseconds;

std::optional<std::int64_t> parse_calendar_time(std::string text) {
  using namespace std::chrono;
  // mqadmin writes 2024-05-01#10:00:00:000.
  if (text.size() > 10 && (text[10] == 'T' || text[10] == '#')) text[10] = ' ';
  if (text.size() > 19 && text[16] == ':' && text[19] == ':') text[19] = '.';
  if (text.ends_with('Z') || text.ends_with('z')) text.replace(text.size() - 1, 1, "+00");
  for (const std::string time : {"%F %T", "%F %R", "%F"}) {
    if (time.contains(' ') != text.contains(' ')) continue;  // a format's space may match nothing
    for (const std::string zone : {"", "%z", "%Ez"}) {
      std::istringstream in(text);
      local_time<milliseconds> written;
      minutes east{};
      if (!(in >> parse(time + zone, written, east)) || in.peek() != EOF) continue;
      const std::int64_t ms = written.time_since_epoch().count();
      const bool has_bad_minutes = !zone.empty() && text[text.size() - 2] > '5';
      if (ms < 0 || abs(east) > hours(14) || has_bad_minutes) return std::nullopt;
      if (!zone.empty()) return std::max<std::int64_t>(0, ms - milliseconds(east).count());
      // Unlike current_zone(), the C library obeys TZ.
      std::tm parts = fmt::gmtime(ms / 1000);
      parts.tm_isdst = -1;
      return std::max<std::int64_t>(0, std::mktime(&parts) * 1000 + ms % 1000);
    }
  }
  return std::nullopt;
}

// The number of digits tells the unit. Every other length has several readings.
std::optional<std::int64_t> parse_numeric_time(std::string_view digits, std::int64_t now_ms) {
  const auto number = parse_integer<std::int64_t>(digits);
  if (!number || digits.starts_with('0') || *number < 0) return std::nullopt;
  constexpr std::int64_t kYearMs = 366LL * 86'400'000;
  switch (digits.size()) {
    case 10:  // yyyyMMddHH has this length too, and would be seconds of the year 2033 or later
      if (digits.starts_with("20") && *number * 1000 > now_ms + kYearMs) return std::nullopt;
      return *number * 1000;
    case 13:
      return number;
    case 14:
      return parse_calendar_time(fmt::format(
          "{}-{}-{} {}:{}:{}", digits.substr(0, 4), digits.substr(4, 2), digits.substr(6, 2),
          digits.substr(8, 2), digits.substr(10, 2), digits.substr(12)));
    default:
      return std::nullopt;
  }
}

}  // namespace

std::string printable(std::string_view text) {
  return with_escapes(text, [](std::string_view bytes, std::optional<char32_t> /*code*/) {
    std::string escaped;
    for (const char byte : bytes)
      escaped += fmt::format("\\x{:02X}", static_cast<unsigned char>(byte));
    return escaped;
  });
}

std::string format_bytes(double bytes) {
  static constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  std::size_t unit = 0;
  while (std::abs(bytes) >= 1024 && unit + 1 < kUnits.size()) {
    bytes /= 1024;
    ++unit;
  }
  return unit == 0 ? fmt::format("{:.0f} B", bytes) : fmt::format("{:.1f} {}", bytes, kUnits[unit]);
}

std::string format_count(std::int64_t count) {
  std::string digits = std::to_string(count);
  const std::size_t first = digits.starts_with('-') ? 1 : 0;
  for (std::size_t at = digits.size(); at > first + 3; at -= 3) digits.insert(at - 3, ",");
  return digits;
}

std::string format_latency(std::chrono::microseconds latency) {
  const auto us = static_cast<double>(latency.count());
  if (us < 1000) return fmt::format("{:.0f} µs", us);
  if (us < 1'000'000) return fmt::format("{:.2f} ms", us / 1000);
  return fmt::format("{:.2f} s", us / 1'000'000);
}

std::string format_age(std::int64_t ms) {
  if (ms < 1000) return fmt::format("{} ms", ms);
  const std::int64_t s = ms / 1000;
  if (s < 60) return fmt::format("{} s", s);
  if (s < 3600) return fmt::format("{} min {} s", s / 60, s % 60);
  if (s < 86'400) return fmt::format("{} h {} min", s / 3600, s % 3600 / 60);
  return fmt::format("{} d {} h", s / 86'400, s % 86'400 / 3600);
}

std::string format_time(std::int64_t unix_ms) {
  if (unix_ms <= 0) return "-";
  const std::time_t seconds = unix_ms / 1000;
  std::tm parts{};
  if (localtime_r(&seconds, &parts) == nullptr) return std::to_string(unix_ms);
  return fmt::format("{:%F %T}.{:03}", parts, unix_ms % 1000);
}

std::string format_permission(std::int32_t bits) {
  std::string text;
  if ((bits & protocol::kPermRead) != 0) text += 'R';
  if ((bits & protocol::kPermWrite) != 0) text += 'W';
  if ((bits & protocol::kPermInherit) != 0) text += 'X';
  return text.empty() ? "-" : text;
}

Result<std::int32_t> parse_permission(std::string_view text) {
  const std::string lowered = boost::to_lower_copy(std::string(trim(text)));
  if (lowered == "rw" || lowered == "wr" || lowered == "6") {
    return protocol::kPermRead | protocol::kPermWrite;
  }
  if (lowered == "r" || lowered == "4") return protocol::kPermRead;
  if (lowered == "w" || lowered == "2") return protocol::kPermWrite;
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("permission '{}': expected rw, r or w", text));
}

Result<std::pair<std::string, std::string>> parse_property(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals != std::string_view::npos && equals > 0) {
    return std::pair(std::string(text.substr(0, equals)), std::string(text.substr(equals + 1)));
  }
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("property '{}': expected name=value", text));
}

Result<std::pair<std::string, std::string>> parse_attribute(std::string_view text) {
  if (auto pair = parse_property(text); pair && !text.contains(',')) return pair;
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("--attribute '{}': expected key=value", text));
}

Result<milliseconds> parse_duration(std::string_view text) {
  if (const auto ms = parse_millis(text, 1000); ms >= 0) return milliseconds(*ms);
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("duration '{}': expected a number with ms, s, m, h or d", text));
}

Result<std::int64_t> parse_bytes(std::string_view text) {
  if (const auto bytes = parse_size(text); bytes >= 0) return *bytes;
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("size '{}': expected a number with k, m or g", text));
}

Result<std::int64_t> parse_time(std::string_view text, std::int64_t now_ms) {
  text = trim(text);
  const std::string lowered = boost::to_lower_copy(std::string(text));
  if (lowered == "now") return now_ms;
  if (lowered.ends_with(" ago")) {
    auto age = GANTRY_TRY(parse_duration(text.substr(0, text.size() - 4)));
    if (age.count() <= now_ms) return now_ms - age.count();
  }
  if (const auto ms = parse_numeric_time(text, now_ms)) return *ms;
  if (const auto ms = parse_calendar_time(std::string(text))) return *ms;
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("time '{}': expected '2024-05-01 10:00:00', 20240501100000, '15m ago', "
                  "now, or Unix time with 10 digits (seconds) or 13 (milliseconds)",
                  text));
}

}  // namespace gantry::cli
