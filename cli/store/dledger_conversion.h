// SPDX-License-Identifier: Apache-2.0
// Rewrites a DLedger store as one that a single Gantry broker opens
// (docs/internals/adr/0039-dledger-stores-are-converted-offline.md).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/store/dledger_log.h"
#include "io/file_system.h"

namespace gantry::cli {

struct Conversion {
  DledgerLog::End end;
  std::int64_t messages = 0;
  std::int64_t of_deleted_topics = 0;  // records that are left out
};

// `share` is from 0 to 1. An error stops the conversion.
using OnProgress = std::function<Result<void>(std::string_view phase, double share)>;

// Verifies the whole source before it writes anything. `target` must be missing, empty, or left by
// an interrupted conversion; otherwise the error is kConflict.
Result<Conversion> convert_dledger_store(io::FileSystem& files, const std::string& source,
                                         const DledgerLog& log, const std::string& target,
                                         const OnProgress& on_progress);

}  // namespace gantry::cli
