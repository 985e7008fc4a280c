// SPDX-License-Identifier: Apache-2.0
// Reads the files that people write: configuration, passwords and tokens. Any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry {

// Returns UTF-8 without a byte order mark. Only such a mark makes the bytes UTF-16.
Result<std::string> decode_text(std::string_view bytes);

// Reads and decodes a file or a pipe. Errors name the path.
Result<std::string> read_text(const std::string& path, std::size_t bytes_max = 1 << 20);

// Returns the lines that are not blank.
std::vector<std::string> split_lines(std::string_view text);

}  // namespace gantry
