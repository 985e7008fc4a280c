// SPDX-License-Identifier: Apache-2.0
#include "config/source.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/text_file.h"

namespace gantry::config {

Syntax syntax_of(std::string_view path) {
  const std::string_view extension = path.substr(std::min(path.rfind('.'), path.size()));
  const bool yaml =
      equal_ignoring_case(extension, ".yaml") || equal_ignoring_case(extension, ".yml");
  return yaml ? Syntax::kYaml : Syntax::kProperties;
}

Result<std::vector<Entry>> load_entries(const std::string& path) {
  const auto text = GANTRY_TRY(read_text(path));
  return parse_entries(path, text);
}

Result<std::vector<Entry>> parse_entries(const std::string& path, std::string_view text) {
  auto entries = syntax_of(path) == Syntax::kYaml ? parse_yaml(text) : parse_properties(text);
  // The parsers' messages begin with the line number.
  if (!entries) return make_error(entries.error().code, path + ":" + entries.error().message);
  return entries;
}

}  // namespace gantry::config
