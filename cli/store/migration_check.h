// SPDX-License-Identifier: Apache-2.0
// Reports which parts of an Apache RocketMQ configuration and store Gantry takes over. Read-only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"

namespace gantry::cli {

enum class Verdict : std::uint8_t {
  kBlocks,       // Gantry does not start until this is changed
  kConvert,      // the store needs `gantry store convert`
  kNotMigrated,  // Gantry starts without it
  kMigrated,
};
std::string_view verdict_name(Verdict verdict);

struct MigrationFinding {
  Verdict verdict;
  std::string what;
  std::string remedy{};
};
using MigrationFindings = std::vector<MigrationFinding>;

MigrationFindings check_configuration(const std::string& file, bool is_of_name_server);
MigrationFindings check_store(io::FileSystem& files, const std::string& root);

}  // namespace gantry::cli
