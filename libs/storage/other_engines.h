// SPDX-License-Identifier: Apache-2.0
// Detects parts of an Apache RocketMQ store in formats that Gantry does not read. Such a store
// would look empty or incomplete, and writing to it would prevent a return to RocketMQ.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/file_system.h"

namespace gantry::storage {

// The target directory of a DLedger conversion has this file until the conversion is complete.
inline constexpr std::string_view kConversionMarker = "conversion-in-progress";

struct ForeignPart {
  std::string path;       // the file or directory that was found
  std::string_view part;  // for example, "topics in RocksDB (storeType)"
  bool is_dledger = false;
};
Result<std::vector<ForeignPart>> find_other_engines(io::FileSystem& files, const std::string& root);

// Fails with kUnsupported, naming the first such part below `root`. Changes nothing.
Result<void> refuse_other_engines(io::FileSystem& files, const std::string& root);

}  // namespace gantry::storage
