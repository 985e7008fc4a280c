// SPDX-License-Identifier: Apache-2.0
#include "config/option.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <optional>
#include <ranges>
#include <utility>

#include "base/ascii.h"
#include "base/decimal.h"
#include "base/units.h"

namespace gantry::config {
namespace {

constexpr std::string_view kBlank = " \t\r\n\f";

std::int64_t unit_ms(TimeUnit unit) {
  switch (unit) {
    case TimeUnit::kSeconds:
      return 1000;
    case TimeUnit::kHours:
      return 3'600'000;
    case TimeUnit::kMillis:
    case TimeUnit::kNone:
      return 1;
  }
  return 1;
}

template <class T>
std::optional<T> parse_whole(std::string_view text) {
  // Java accepts a leading plus sign.
  if (text.size() > 1 && text.front() == '+' && text[1] != '-') text.remove_prefix(1);
  const auto value = take_leading_number<T>(text);
  return text.empty() ? value : std::nullopt;
}

std::optional<std::int64_t> parse_duration(std::string_view text, TimeUnit unit) {
  if (const auto plain = parse_whole<std::int64_t>(text)) return plain;
  const auto ms = parse_millis(text, 1);
  const std::int64_t divisor = unit_ms(unit);
  if (!ms || *ms % divisor != 0) return std::nullopt;  // e.g. 90m for a key in whole hours
  return *ms / divisor;
}

std::optional<std::int64_t> parse_integer_option(const OptionSpec& spec, std::string_view text) {
  switch (spec.type) {
    case OptionType::kSize:
      return parse_size(text);
    case OptionType::kDuration:
      return parse_duration(text, spec.unit);
    case OptionType::kInt: {
      const auto value = parse_whole<std::int32_t>(text);
      if (!value) return std::nullopt;
      return *value;
    }
    default:
      return parse_whole<std::int64_t>(text);
  }
}

bool has_min(const OptionSpec& spec) { return spec.min != std::numeric_limits<double>::lowest(); }
bool has_max(const OptionSpec& spec) { return spec.max != std::numeric_limits<double>::max(); }

bool in_range(const OptionSpec& spec, double value) {
  return value >= spec.min && value <= spec.max;  // false for NaN
}

std::string number_text(double value) {
  std::array<char, 64> buffer;
  const bool whole = std::abs(value) < 9e15 && value == std::floor(value);
  const auto end = whole ? std::to_chars(buffer.data(), buffer.data() + buffer.size(),
                                         static_cast<std::int64_t>(value))
                         : std::to_chars(buffer.data(), buffer.data() + buffer.size(), value);
  return {buffer.data(), end.ptr};
}

std::string range_text(const OptionSpec& spec) {
  if (has_min(spec) && has_max(spec)) {
    return " from " + number_text(spec.min) + " to " + number_text(spec.max);
  }
  if (has_min(spec)) return " of at least " + number_text(spec.min);
  if (has_max(spec)) return " of at most " + number_text(spec.max);
  return {};
}

std::string after_comma(const std::string& text) { return text.empty() ? text : "," + text; }

std::string_view unit_name(TimeUnit unit) {
  switch (unit) {
    case TimeUnit::kSeconds:
      return "seconds";
    case TimeUnit::kHours:
      return "hours";
    case TimeUnit::kMillis:
    case TimeUnit::kNone:
      return "milliseconds";
  }
  return "milliseconds";
}

std::string_view unit_example(TimeUnit unit) {
  switch (unit) {
    case TimeUnit::kSeconds:
      return "30 or 30s";
    case TimeUnit::kHours:
      return "72 or 3d";
    case TimeUnit::kMillis:
    case TimeUnit::kNone:
      return "5000 or 5s";
  }
  return "5000 or 5s";
}

}  // namespace

std::size_t edit_distance(std::string_view a, std::string_view b) {
  const auto same = [](char x, char y) { return to_lower_ascii(x) == to_lower_ascii(y); };
  std::vector<std::size_t> before(b.size() + 1);
  std::vector<std::size_t> last(b.size() + 1);
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) last[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1,
                         last[j - 1] + (same(a[i - 1], b[j - 1]) ? std::size_t{0} : 1)});
      if (i > 1 && j > 1 && same(a[i - 1], b[j - 2]) && same(a[i - 2], b[j - 1])) {
        row[j] = std::min(row[j], before[j - 2] + 1);
      }
    }
    std::swap(before, last);
    std::swap(last, row);
  }
  return last[b.size()];
}

Result<OptionValue> parse_option(const OptionSpec& spec, std::string_view raw) {
  const std::string_view text = trim(raw, kBlank);
  const auto refuse = [&] {
    return make_error(ErrorCode::kInvalidArgument, "expected " + expected_text(spec));
  };
  if (spec.may_be_unset && text.empty()) return std::string();
  switch (spec.type) {
    case OptionType::kBool:
      if (const auto value = parse_bool(text)) return *value;
      return refuse();
    case OptionType::kDouble: {
      const auto value = parse_whole<double>(text);
      if (!value || !in_range(spec, *value)) return refuse();
      return *value;
    }
    case OptionType::kString:
      return std::string(text);
    case OptionType::kList:
      return split_list(text);
    case OptionType::kEnum: {
      const auto at = std::ranges::find(spec.enum_values, text);
      if (at == spec.enum_values.end()) return refuse();
      return static_cast<std::int64_t>(at - spec.enum_values.begin());
    }
    case OptionType::kInt:
    case OptionType::kLong:
    case OptionType::kSize:
    case OptionType::kDuration: {
      const auto value = parse_integer_option(spec, text);
      if (!value || !in_range(spec, static_cast<double>(*value))) return refuse();
      return *value;
    }
  }
  return refuse();
}

std::string expected_text(const OptionSpec& spec) {
  switch (spec.type) {
    case OptionType::kBool:
      return "true or false";
    case OptionType::kInt:
    case OptionType::kLong:
      return "a whole number" + range_text(spec);
    case OptionType::kDouble:
      return "a number" + range_text(spec);
    case OptionType::kString:
      return "a text";
    case OptionType::kList:
      return "a list separated by ';'";
    case OptionType::kSize:
      return "a size in bytes, e.g. 1048576 or 1MiB" + after_comma(range_text(spec));
    case OptionType::kDuration:
      return "a time in " + std::string(unit_name(spec.unit)) + ", e.g. " +
             std::string(unit_example(spec.unit)) + after_comma(range_text(spec));
    case OptionType::kEnum:
      break;
  }
  std::string text = "one of ";
  for (std::size_t i = 0; i < spec.enum_values.size(); ++i) {
    if (i > 0) text += ", ";
    text += spec.enum_values[i];
  }
  return text;
}

std::string_view nearest_key(std::string_view key, std::span<const std::string_view> candidates) {
  constexpr std::size_t kLongestKey = 256;
  if (key.size() > kLongestKey) return {};
  std::string_view best;
  std::size_t best_distance = std::max<std::size_t>(2, key.size() / 3) + 1;
  for (const std::string_view candidate : candidates) {
    const std::size_t distance = edit_distance(key, candidate);
    if (distance < best_distance) {
      best = candidate;
      best_distance = distance;
    }
  }
  return best;
}

std::vector<std::string> split_list(std::string_view text, char separator) {
  std::vector<std::string> items;
  for (const auto part : std::views::split(text, separator)) {
    if (const auto item = trim(std::string_view(part), kBlank); !item.empty())
      items.emplace_back(item);
  }
  return items;
}

}  // namespace gantry::config
