// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/new_password.h"

#include <fmt/core.h>

#include <fstream>
#include <istream>

#include "base/text_file.h"
#include "secrets/secret_text.h"

namespace gantry::cli {

std::expected<std::string, Failure> new_password(Context& context, const std::string& file) {
  if (file.empty()) return secrets::random_secret();
  std::ifstream in;
  if (file != "-") in.open(file);
  if (!in) return bad_usage(fmt::format("{} cannot be read", file));
  std::string password;
  const auto read = LineReader(file == "-" ? context.env.in : in).next(password);
  if (!read) return bad_usage(fmt::format("{}: {}", file, read.error().message));
  if (password.empty()) {
    return bad_usage(fmt::format("{}: expected a password on the first line", file));
  }
  return password;
}

}  // namespace gantry::cli
