// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/new_password.h"

#include <fmt/core.h>

#include <istream>

#include "base/text_file.h"
#include "secrets/secret_text.h"

namespace gantry::cli {

std::expected<std::string, Failure> new_password(Context& context, const std::string& file) {
  if (file.empty()) return secrets::random_secret();
  std::string line;
  if (file == "-") std::getline(context.env.in, line);
  const auto text = file == "-" ? decode_text(line) : read_text(file);
  if (!text) return bad_usage(text.error().message);
  const auto lines = split_lines(*text);
  if (lines.empty())
    return bad_usage(fmt::format("{}: expected a password on the first line", file));
  return lines.front();
}

}  // namespace gantry::cli
