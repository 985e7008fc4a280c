// SPDX-License-Identifier: Apache-2.0
#include "config/option_table.h"

#include <array>
#include <charconv>

#include "base/ascii.h"

namespace gantry::config {

std::string integer_text(std::int64_t value) { return std::to_string(value); }

std::string double_text(double value) {
  std::array<char, 64> buffer;
  const auto end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value);
  return {buffer.data(), end.ptr};
}

std::string join_list(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) {
    if (!text.empty()) text += ';';
    text += item;
  }
  return text;
}

bool may_be_shown(const RocketmqKey& key) {
  if (key.owner != KeyOwner::kAuth) {
    return !key.key.ends_with("SecretKey") && !key.key.ends_with("AccessKey");
  }
  return key.key.ends_with("Provider") || key.key == "migrateAuthFromV1Enabled";
}

std::vector<Entry> parse_overrides(const std::vector<std::string>& overrides,
                                   std::vector<std::string>& errors) {
  std::vector<Entry> entries;
  for (const std::string& text : overrides) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0) {
      errors.push_back("command line: \"" + text + "\" is not of the form key=value");
      continue;
    }
    entries.push_back({text.substr(0, equals), text.substr(equals + 1), 0});
  }
  return entries;
}

std::vector<ReplacedLine> replaced_lines(const Inputs& inputs, const std::vector<Entry>& entries) {
  std::map<std::string_view, const Entry*> last;
  for (const Entry& entry : entries) last[entry.key] = &entry;
  std::vector<ReplacedLine> lines;
  for (const Entry& entry : entries) {
    const std::string_view value = trim(entry.value, " \t");
    const auto sets_key = [&](std::string_view text) { return text.starts_with(entry.key + '='); };
    if (!value.empty() && value != trim(last[entry.key]->value, " \t") &&
        std::ranges::none_of(inputs.overrides, sets_key))
      lines.push_back({entry, *last[entry.key]});
  }
  return lines;
}

std::string conflict_of(const Inputs& inputs, const ReplacedLine& line) {
  return inputs.file + ":" + std::to_string(line.last.line) + ": key \"" + line.last.key +
         "\" has another value in line " + std::to_string(line.earlier.line) +
         ", which may be the safer one; remove one of the two lines";
}

std::optional<std::string> refusal_of(std::span<const RefusedSwitch> switches, const Entry& entry) {
  const auto refused = std::ranges::find(switches, entry.key, &RefusedSwitch::key);
  if (refused == switches.end()) return security_refusal(entry);
  const auto value = parse_option({.key = refused->key, .type = OptionType::kBool}, entry.value);
  if (!value) return value.error().message;
  if (!std::get<bool>(*value)) return std::nullopt;
  return std::string(refused->reason);
}

std::string join_lines(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) {
    if (!text.empty()) text += '\n';
    text += line;
  }
  return text;
}

Result<std::vector<Entry>> entries_of(const Inputs& inputs) {
  return inputs.file.empty() ? std::vector<Entry>() : load_entries(inputs.file);
}

bool is_given(const Inputs& inputs, std::string_view key) {
  std::vector<std::string> errors;
  const auto names_it = [&](const std::vector<Entry>& entries) {
    return std::ranges::find(entries, key, &Entry::key) != entries.end();
  };
  const auto entries = entries_of(inputs);
  return (entries && names_it(*entries)) || names_it(parse_overrides(inputs.overrides, errors));
}

}  // namespace gantry::config
