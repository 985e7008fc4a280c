// SPDX-License-Identifier: Apache-2.0
// Pieces of offloaded segments: decoding stays inside the bytes, and pages survive a round trip.
// The first byte chooses the kind. The rest is the piece after decompression.
#include <cstdlib>
#include <string>
#include <string_view>

#include "protocol/record.h"
#include "tier/segment_format.h"

using namespace gantry;  // NOLINT: a test program

namespace {

void check(const tier::Records& records, tier::Piece::Kind /*kind*/) {
  if (records.entries.empty()) std::abort();
  for (const auto& entry : records.entries) {
    if (!protocol::decode_record(records.record(entry))) std::abort();
  }
}

template <class Page>
void check(const Page& page, tier::Piece::Kind kind) {
  const std::string plain = tier::encode(page);
  std::string stored;
  const tier::Extent extent = tier::append_piece(stored, plain);
  const auto again = tier::decode_piece({"object", extent, kind}, stored);
  if (!again || tier::encode(std::get<Page>(*again)) != plain) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const unsigned char* data, std::size_t size) {
  if (size == 0) return 0;
  const auto kind = static_cast<tier::Piece::Kind>(data[0] % 4);
  const auto content =
      tier::decode_plain(kind, std::string(reinterpret_cast<const char*>(data) + 1, size - 1));
  if (content) std::visit([kind](const auto& decoded) { check(decoded, kind); }, *content);
  return 0;
}
