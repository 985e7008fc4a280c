// SPDX-License-Identifier: Apache-2.0
// Message bodies as clients compress them: zlib or gzip streams, LZ4 frames, zstd frames. Pure
// functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::protocol {

enum class Compression : std::uint8_t { kZlib, kLz4, kZstd };

// Returns the method named by bits 8 to 10 of a record's sysFlag, or kUnsupported if it is unknown.
Result<Compression> compression_of(std::int32_t sys_flag);

// Whether decompress() failed only because of `bytes_max`.
bool is_too_large_to_decompress(const Error& error);

// Fails with kCorrupt if the stream is invalid or incomplete, or expands to more than `bytes_max`.
Result<std::string> decompress(Compression method, std::string_view bytes, std::size_t bytes_max);

enum class Deflate : std::uint8_t { kZlib, kGzip };
// decompress() reads both formats as Compression::kZlib.
std::string deflated(std::string_view bytes, Deflate format = Deflate::kZlib);

}  // namespace gantry::protocol
