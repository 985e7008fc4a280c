// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/ignored_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace gantry::cli {
namespace {

constexpr std::array<std::string_view, 5> kSubjectPrefixes{
    "kind:", "topic:", "group:", "user:", "setting:"};

std::string_view prefix_of(NameKind subject) {
  return kSubjectPrefixes[std::to_underlying(subject)];
}

// Returns one unambiguous --ignore option for each possible meaning of `value`.
std::vector<std::string> meanings_of(const std::string& value, const IgnoredNames::Exists& exists) {
  std::vector<std::string> meanings;
  for (std::size_t i = 0; i < kSubjectPrefixes.size(); ++i) {
    const auto subject = static_cast<NameKind>(i);
    const std::string name =
        value.substr(value.starts_with(prefix_of(subject)) ? prefix_of(subject).size() : 0);
    if (exists(subject, name)) meanings.push_back(ignore_option(subject, name));
  }
  return meanings;
}

}  // namespace

std::string ignore_option(NameKind subject, std::string_view name) {
  return fmt::format("--ignore {}{}", prefix_of(subject), name);
}

bool IgnoredNames::has(NameKind subject, std::string_view name) const {
  const std::string_view prefix = prefix_of(subject);
  return !name.empty() && std::ranges::any_of(values, [&](std::string_view value) {
    return value == name || (value.starts_with(prefix) && value.substr(prefix.size()) == name);
  });
}

Result<void> IgnoredNames::check_unambiguous(const Exists& exists) const {
  for (const std::string& value : values) {
    const std::vector<std::string> meanings = meanings_of(value, exists);
    if (meanings.size() < 2) continue;
    return make_error(ErrorCode::kInvalidArgument, fmt::format("--ignore {} is ambiguous; write {}",
                                                               value, fmt::join(meanings, " or ")));
  }
  return {};
}

std::vector<std::string> IgnoredNames::unknown(const Exists& exists) const {
  std::vector<std::string> found = values;
  std::erase_if(found,
                [&](const std::string& value) { return !meanings_of(value, exists).empty(); });
  return found;
}

}  // namespace gantry::cli
