// SPDX-License-Identifier: Apache-2.0
#include "cli/acl/rocksdb_values.h"

#include <fmt/core.h>
#include <unistd.h>

#include <boost/algorithm/hex.hpp>
#include <optional>

#include "base/text_file.h"
#include "process/subprocess.h"

namespace gantry::cli {
namespace {

// One line per entry. The stored options may be those of a later RocksDB, so ldb must not load
// them.
Result<std::string> scan_with_ldb(const std::string& directory) {
  process::Invocation ldb{
      {"ldb", "--db=" + directory, "--try_load_options=false", "--hex", "scan"}};
  for (char** variable = environ; *variable != nullptr; ++variable)
    ldb.environment.emplace_back(*variable);
  auto output = process::run_program(ldb);
  if (!output && output.error().code == ErrorCode::kUnavailable) {
    output.error().message += "; ldb reads RocksDB, and is in Debian's package rocksdb-tools";
  } else if (!output) {
    return make_error(ErrorCode::kIo,
                      fmt::format("ldb cannot read {}: {}", directory, output.error().message));
  }
  return output;
}

// A line ends with the value, such as 0x7B7D.
std::optional<std::string> value_in_line(std::string_view line) {
  const std::size_t prefix = line.rfind(" 0x");
  if (prefix == std::string_view::npos) return std::nullopt;
  try {
    return boost::algorithm::unhex(std::string(line.substr(prefix + 3)));
  } catch (const boost::algorithm::hex_decode_error&) {
    return std::nullopt;
  }
}

}  // namespace

Result<std::vector<std::string>> rocksdb_values(const std::string& directory) {
  auto output = GANTRY_TRY(scan_with_ldb(directory));
  std::vector<std::string> values;
  for (const std::string& line : split_lines(output)) {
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
