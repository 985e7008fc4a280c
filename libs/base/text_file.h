// SPDX-License-Identifier: Apache-2.0
// Decodes text as editors save it: with a byte order mark, as UTF-16, or with any line ending.
#pragma once

#include <istream>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry {

// Returns the text as UTF-8 without a byte order mark. Input that is not UTF-16 is not converted.
// Fails with kInvalidArgument for UTF-32 or incomplete UTF-16.
Result<std::string> decode_text(std::string bytes);

// Lines end with LF, CR LF or CR.
std::vector<std::string> split_lines(std::string_view text);

// Reads lines as they arrive. A CR ends a line only before an LF, or if the input has no LF at all.
class LineReader {
 public:
  explicit LineReader(std::istream& in) : in_(in) {}
  // Returns false at the end of the input.
  Result<bool> next(std::string& line);

 private:
  std::istream& in_;
  bool is_first_ = true;
  std::vector<std::string> remaining_;  // lines of an input that was read at once, in reverse order
};

}  // namespace gantry
