// SPDX-License-Identifier: Apache-2.0
// Compressed bodies: the first byte chooses the method. The limit on the unpacked size is exact.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "protocol/compression.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using gantry::protocol::decompress;
  constexpr std::size_t kBytesMax = 200'000;
  if (size == 0) return 0;
  const auto method = gantry::protocol::compression_of(data[0] << 8);
  if (!method) return 0;
  const std::string_view packed(reinterpret_cast<const char*>(data) + 1, size - 1);
  const auto plain = decompress(*method, packed, kBytesMax);
  if (!plain) return 0;
  if (plain->size() > kBytesMax) std::abort();
  const auto again = decompress(*method, packed, plain->size());
  if (!again || *again != *plain) std::abort();
  if (!plain->empty() && decompress(*method, packed, plain->size() - 1)) std::abort();
  return 0;
}
