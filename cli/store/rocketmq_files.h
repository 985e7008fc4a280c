// SPDX-License-Identifier: Apache-2.0
// Small readers for the directories of an Apache RocketMQ store.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/file_system.h"

namespace gantry::cli {

// Empty if the directory does not exist.
Result<std::vector<io::DirectoryEntry>> list_if_present(io::FileSystem& files,
                                                        const std::string& directory);

// A log or queue file, whose name is the offset of its first byte in twenty digits.
struct NumberedFile {
  std::string path;
  std::int64_t begin = 0;
  std::int64_t bytes = 0;
};
// Returns the non-empty files in ascending order.
Result<std::vector<NumberedFile>> numbered_files(io::FileSystem& files,
                                                 const std::string& directory);
std::string numbered_path(const std::string& directory, std::int64_t begin);

// Empty if the properties file or the key is missing.
std::string property_in_file(io::FileSystem& files, const std::string& path, std::string_view key);

}  // namespace gantry::cli
