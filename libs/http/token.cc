// SPDX-License-Identifier: Apache-2.0
#include "http/token.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <cstdlib>

#include "secrets/secret_text.h"

namespace gantry::http {
namespace {
constexpr std::size_t kCharactersMin = 16;
}  // namespace

Result<Tokens> follow_tokens(const std::string& path) {
  if (path.empty()) return Tokens();
  return Tokens::from({path}, [path]() -> Result<std::vector<std::string>> {
    auto lines = secrets::read_lines(path);
    if (!lines) return lines;
    // HTTP removes trailing blanks from a header value, so a token cannot end with one.
    for (std::string& line : *lines) line.erase(line.find_last_not_of(" \t") + 1);
    const auto is_short = [](const std::string& line) { return line.size() < kCharactersMin; };
    if (std::ranges::any_of(*lines, is_short)) {
      return make_error(ErrorCode::kInvalidArgument,
                        path + ": expected a token of at least 16 characters on each line");
    }
    return lines;
  });
}

Tokens fixed_token(const std::string& token) {
  secrets::forbid_core_files();
  return *Tokens::from({}, [token] { return std::vector{token}; });
}

Result<Tokens> tokens_of_environment() {
  if (const char* const path = std::getenv("GANTRY_HTTP_TOKEN_FILE")) return follow_tokens(path);
  const char* const given = std::getenv("GANTRY_HTTP_TOKEN");
  if (given == nullptr) return Tokens();
  const std::string text(given);
  return fixed_token(text.substr(0, text.find_first_of("\r\n")));
}

bool shows_token(std::string_view authorization, const Tokens& tokens) {
  return std::ranges::any_of(tokens.get(), [&](const std::string& token) {
    const std::string expected = "Bearer " + token;
    return authorization.size() == expected.size() &&
           CRYPTO_memcmp(authorization.data(), expected.data(), expected.size()) == 0;
  });
}

}  // namespace gantry::http
