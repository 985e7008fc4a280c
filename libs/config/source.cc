// SPDX-License-Identifier: Apache-2.0
#include "config/source.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/ascii.h"
#include "base/text_file.h"

namespace gantry::config {
namespace {

constexpr std::uintmax_t kFileBytesMax = 1 << 20;

std::unexpected<Error> io_error(const std::string& path, const std::string& what) {
  return make_error(ErrorCode::kIo, path + ": " + what);
}

Result<std::string> read_text(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return io_error(path, "is a directory");
  std::ifstream file(path, std::ios::binary);
  if (!file) return io_error(path, std::strerror(errno));
  std::string text;
  char buffer[16 * 1024];
  while (file.read(buffer, sizeof buffer) || file.gcount() > 0) {
    text.append(buffer, static_cast<std::size_t>(file.gcount()));
    if (text.size() > kFileBytesMax) return io_error(path, "is larger than 1 MiB");
  }
  if (file.bad()) return io_error(path, "cannot be read");
  return text;
}

}  // namespace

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
  const auto utf8 = decode_text(std::string(text));
  if (!utf8) return make_error(utf8.error().code, path + ": " + utf8.error().message);
  auto entries = syntax_of(path) == Syntax::kYaml ? parse_yaml(*utf8) : parse_properties(*utf8);
  // The parsers' messages begin with the line number.
  if (!entries) return make_error(entries.error().code, path + ":" + entries.error().message);
  return entries;
}

}  // namespace gantry::config
