// SPDX-License-Identifier: Apache-2.0
#include "secrets/secret_text.h"

#include <sys/prctl.h>

#include <cstdlib>
#include <random>
#include <string_view>

#include "base/text_file.h"

namespace gantry::secrets {

Result<std::vector<std::string>> read_lines(const std::string& path) {
  forbid_core_files();
  const auto text = GANTRY_TRY(read_text(path));
  std::vector<std::string> lines = split_lines(text);
  if (lines.empty()) return make_error(ErrorCode::kInvalidArgument, path + " is empty");
  return lines;
}

std::string random_secret() {
  constexpr std::size_t kLength = 32;
  constexpr std::string_view kCharacters =
      "ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789";  // no look-alikes
  std::random_device random;                                        // the system's entropy source
  std::uniform_int_distribution<std::size_t> any(0, kCharacters.size() - 1);
  std::string secret;
  while (secret.size() < kLength) secret += kCharacters[any(random)];
  return secret;
}

// RLIMIT_CORE would not do: the kernel ignores it when it pipes core files to a program.
void forbid_core_files() {
  const char* const wanted = std::getenv("GANTRY_CORE_FILES");
  if (wanted == nullptr || std::string_view(wanted) != "1") ::prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

}  // namespace gantry::secrets
