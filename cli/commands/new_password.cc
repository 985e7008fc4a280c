// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/new_password.h"

#include <fmt/core.h>

#include <fstream>
#include <istream>

#include "secrets/secret_text.h"

namespace gantry::cli {

std::expected<std::string, Failure> new_password(Context& context, const std::string& file) {
  if (file.empty()) return secrets::random_secret();
  std::string password;
  if (file == "-") {
    std::getline(context.env.in, password);
  } else {
    std::ifstream in(file);
    if (!in) return bad_usage(fmt::format("{} cannot be read", file));
    std::getline(in, password);
  }
  if (password.empty()) {
    return bad_usage(fmt::format("{}: expected a password on the first line", file));
  }
  return password;
}

}  // namespace gantry::cli
