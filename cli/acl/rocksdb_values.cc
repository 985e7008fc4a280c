// SPDX-License-Identifier: Apache-2.0
#include "cli/acl/rocksdb_values.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <optional>
#include <sstream>
#include <system_error>

#include "base/decimal.h"

namespace gantry::cli {
namespace {

std::unexpected<Error> ldb_does_not_start(int error) {
  return make_error(
      ErrorCode::kUnavailable,
      fmt::format(
          "cannot run ldb, which reads RocksDB: {}; on Debian, install the package rocksdb-tools",
          std::generic_category().message(error)));
}

std::string read_to_end(int descriptor) {
  std::string all;
  std::array<char, 4096> piece{};
  for (;;) {
    const ssize_t got = ::read(descriptor, piece.data(), piece.size());
    if (got > 0) all.append(piece.data(), static_cast<std::size_t>(got));
    if (got == 0 || (got < 0 && errno != EINTR)) return all;
  }
}

// One line per entry. The stored options may be those of a later RocksDB, so ldb must not load
// them.
Result<std::string> scan_with_ldb(const std::string& directory) {
  std::array<std::string, 5> words = {"ldb", "--db=" + directory, "--try_load_options=false",
                                      "--hex", "scan"};
  std::array<char*, words.size() + 1> arguments{};
  for (std::size_t i = 0; i < words.size(); ++i) arguments[i] = words[i].data();
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return ldb_does_not_start(errno);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, pipe[1], STDOUT_FILENO);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, "ldb", &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(pipe[1]);
  std::string output = read_to_end(pipe[0]);
  ::close(pipe[0]);
  if (error != 0) return ldb_does_not_start(error);
  int status = 0;
  if (::waitpid(child, &status, 0) != child || status != 0) {
    return make_error(ErrorCode::kIo, fmt::format("ldb cannot read {}", directory));
  }
  return output;
}

// A line ends with the value, such as 0x7B7D.
std::optional<std::string> value_in_line(std::string_view line) {
  const std::size_t prefix = line.rfind(" 0x");
  if (prefix == std::string_view::npos) return std::nullopt;
  std::string value;
  for (std::string_view digits = line.substr(prefix + 3); !digits.empty();
       digits.remove_prefix(2)) {
    const auto byte = parse_integer<unsigned char>(digits.substr(0, 2), 16);
    if (digits.size() < 2 || !byte) return std::nullopt;
    value.push_back(static_cast<char>(*byte));
  }
  return value;
}

}  // namespace

Result<std::vector<std::string>> rocksdb_values(const std::string& directory) {
  auto output = GANTRY_TRY(scan_with_ldb(directory));
  std::vector<std::string> values;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    auto value = value_in_line(line);
    if (!value) {
      return make_error(ErrorCode::kInvalidArgument,
                        fmt::format("{}: expected a key and a value in line {} of ldb's output",
                                    directory, values.size() + 1));
    }
    values.push_back(*std::move(value));
  }
  return values;
}

}  // namespace gantry::cli
