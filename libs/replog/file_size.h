// SPDX-License-Identifier: Apache-2.0
// Chooses the CommitLog file size if none is configured. The size is fixed when the store is
// created, and must be equal on all members of a broker set.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/file_system.h"
#include "replog/log.h"

namespace gantry::replog {

// An existing store keeps its file size. A new store gets `options.file_bytes`, or with `is_small`
// at most 64 MiB. If the volume holds fewer than four such files, it gets the largest power of two
// that fits eight times, so that deleting old files can free space for new ones. The size is never
// reduced below what the largest record needs.
std::int64_t default_file_bytes(io::FileSystem& fs, const LogOptions& options,
                                bool is_small = false);

// Returns the file size in the hard state, or nullopt if `raft_directory` has no readable one.
std::optional<std::int64_t> stored_file_bytes(io::FileSystem& fs,
                                              const std::string& raft_directory);

}  // namespace gantry::replog
