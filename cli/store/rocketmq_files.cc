// SPDX-License-Identifier: Apache-2.0
#include "cli/store/rocketmq_files.h"

#include <fmt/core.h>

#include "base/decimal.h"
#include "config/source.h"

namespace gantry::cli {

Result<std::vector<io::DirectoryEntry>> list_if_present(io::FileSystem& files,
                                                        const std::string& directory) {
  const auto present = GANTRY_TRY(files.exists(directory));
  if (!present) return {};
  return files.list(directory);
}

Result<std::vector<NumberedFile>> numbered_files(io::FileSystem& files,
                                                 const std::string& directory) {
  constexpr std::size_t kDigits = 20;
  const auto entries = GANTRY_TRY(list_if_present(files, directory));
  std::vector<NumberedFile> found;
  for (const auto& [name, bytes, is_directory] : entries) {
    const std::int64_t begin = parse_integer<std::int64_t>(name).value_or(-1);
    if (is_directory || bytes == 0 || name.size() != kDigits || begin < 0) continue;
    found.push_back({directory + '/' + name, begin, bytes});
  }
  return found;
}

std::string numbered_path(const std::string& directory, std::int64_t begin) {
  return fmt::format("{}/{:020}", directory, begin);
}

std::string property_in_file(io::FileSystem& files, const std::string& path, std::string_view key) {
  constexpr std::size_t kFileBytesMax = 1 << 20;
  const auto entries =
      config::parse_properties(io::read_file(files, path, kFileBytesMax).value_or(""));
  std::string value;
  for (const config::Entry& entry : entries.value_or(std::vector<config::Entry>())) {
    if (entry.key == key) value = entry.value;
  }
  return value;
}

}  // namespace gantry::cli
