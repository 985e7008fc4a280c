// SPDX-License-Identifier: Apache-2.0
// Text as editors save it: with a byte order mark, as UTF-16, or with any kind of line ending.
#pragma once

#include <istream>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry {

// The text as UTF-8 without a byte order mark. Bytes that are not UTF-16 stay as they are.
// kInvalidArgument: UTF-32, or incomplete UTF-16.
Result<std::string> decode_text(std::string bytes);

// Lines end with LF, CR LF or CR.
std::vector<std::string> split_lines(std::string_view text);

// Reads lines as they arrive. A CR ends a line only before an LF, or if the input has no LF at all.
class LineReader {
 public:
  explicit LineReader(std::istream& in) : in_(in) {}
  // False at the end of the input.
  Result<bool> next(std::string& line);

 private:
  std::istream& in_;
  bool is_first_ = true;
  std::vector<std::string> remaining_;  // of an input that was read at once, the last line first
};

}  // namespace gantry
