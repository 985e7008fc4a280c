// SPDX-License-Identifier: Apache-2.0
// The output of all commands passes through this stream, so that no text from a client can control
// the terminal. Tables and fields also escape line breaks, with printable().
#pragma once

#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace gantry::cli {

// Line feeds and tabs stay. Other controls become \uXXXX, which keeps the meaning of JSON.
std::string escaped_lines(std::string_view text);

// Each write must consist of whole characters.
class EscapedOutput final : private std::streambuf, public std::ostream {
 public:
  explicit EscapedOutput(std::ostream& target) : std::ostream(this), target_(target) {}

 private:
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int overflow(int c) override;
  int sync() override { return target_.flush() ? 0 : -1; }

  std::ostream& target_;
};

}  // namespace gantry::cli
