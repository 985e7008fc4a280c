// SPDX-License-Identifier: Apache-2.0
// Apache RocketMQ can keep parts of a store in forms that Gantry does not read. Such a store would
// look empty or incomplete, and writing to it would close the way back.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/file_system.h"

namespace gantry::storage {

// A DLedger store is converted into a directory that has this file until it is complete.
inline constexpr std::string_view kConversionMarker = "conversion-in-progress";

struct ForeignPart {
  std::string path;       // that shows it
  std::string_view part;  // "topics in RocksDB (storeType)"
  bool is_dledger = false;
};
Result<std::vector<ForeignPart>> find_other_engines(io::FileSystem& files, const std::string& root);

// kUnsupported names the first such part below `root`. It changes nothing.
Result<void> refuse_other_engines(io::FileSystem& files, const std::string& root);

}  // namespace gantry::storage
