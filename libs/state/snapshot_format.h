// SPDX-License-Identifier: Apache-2.0
// Private to libs/state: the header of a snapshot file, shared by its writer and reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gantry::state::snapshot_format {

inline constexpr std::string_view kMagic = "GANTRYSS";
inline constexpr std::uint32_t kVersion = 1;
inline constexpr std::size_t kVersionAt = 8, kPositionAt = 12, kLengthAt = 20, kCrcAt = 28;
inline constexpr std::size_t kHeaderBytes = 32;

}  // namespace gantry::state::snapshot_format
