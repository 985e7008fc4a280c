// SPDX-License-Identifier: Apache-2.0
// Reads a small RocksDB with RocksDB's own tool, ldb. The RocksDB library is as large as this whole
// program, and would be needed only once.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace gantry::cli {

// The values of the default column family. The database is not changed.
Result<std::vector<std::string>> rocksdb_values(const std::string& directory);

}  // namespace gantry::cli
