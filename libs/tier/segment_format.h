// SPDX-License-Identifier: Apache-2.0
// The objects of a segment, and how their pieces are encoded (docs/internals/formats/segment.md).
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "state/tier_table.h"

namespace gantry::tier {

// Every object begins with this header. The last byte is the format's version.
inline constexpr std::string_view kObjectHeader = "GTYSEG\n1";

// A compressed piece of an object.
struct Extent {
  std::int64_t at = 0, bytes = 0, crc = 0;
};

struct MessagePlace {
  QueueOffset offset;
  LogPosition position;
  std::int64_t store_ms = 0;
};

// Consecutive messages of one queue.
struct Block {
  std::int64_t part = 0;
  Extent extent;
  std::int64_t record_bytes = 0;
  MessagePlace first, last;
  std::int64_t tag_bits = 0;  // tag_bit() of each message
};

struct QueueBlocks {
  std::string topic;
  std::int64_t queue_id = 0;
  QueueOffset end;  // as of the segment's end, even if the queue has no block in it
  std::vector<Block> blocks;
};

// Sorted by topic and queue id.
struct DirectoryPage {
  std::vector<QueueBlocks> queues;
};

// A position with the number of its queue in the directory, or a key's hash with a position.
struct Pair {
  std::int64_t key = 0, value = 0;
  auto operator<=>(const Pair&) const = default;
};

// Sorted.
struct PairPage {
  std::vector<Pair> pairs;
};

// A page, and its first entry.
struct Fence {
  Extent extent;
  std::string topic;        // only in the directory
  std::int64_t key = 0;     // in the directory, a queue id
  std::int64_t number = 0;  // of the entry in its table
};

struct Root {
  std::vector<Fence> directory, positions, keys;
};

// A block, decoded.
struct Records {
  struct Entry {
    MessagePlace place;
    std::size_t at = 0, size = 0;
  };
  std::string bytes;
  std::vector<Entry> entries;  // never empty

  std::string_view record(const Entry& entry) const {
    return {bytes.data() + entry.at, entry.size};
  }
};

using Content = std::variant<Root, DirectoryPage, PairPage, Records>;

// The location of a piece, and its expected content.
struct Piece {
  enum class Kind : std::uint8_t { kRoot, kDirectory, kPairs, kRecords };  // as in Content
  std::string object;
  Extent extent;
  Kind kind = Kind::kRoot;
  std::size_t record_bytes = 0;  // of a block
};

std::string index_object(const std::string& upload);
std::string part_object(const std::string& upload, std::int64_t part);
Piece root_piece(const state::Segment& segment);
Piece page_piece(const state::Segment& segment, const Fence& fence, Piece::Kind kind);
Piece block_piece(const state::Segment& segment, const Block& block);

std::int64_t tag_bit(std::int64_t tags_code);

std::string encode(const Root& root);
std::string encode(const DirectoryPage& page);
std::string encode(const PairPage& page);
// zstd's levels. kLight finds repeated headers, but does no entropy coding. kNone only frames.
enum class Compression : std::int8_t { kNormal = 1, kLight = -4, kNone = 0 };
// Compresses records or an encoded page, and appends the result to `object`.
Extent append_piece(std::string& object, std::string_view plain,
                    Compression compression = Compression::kNormal);

// Fails with kCorrupt, which names the object.
Result<Content> decode_piece(const Piece& piece, std::string_view stored);
// The same for bytes that are already decompressed.
Result<Content> decode_plain(Piece::Kind kind, std::string plain);
std::size_t memory_of(const Content& content);

}  // namespace gantry::tier
