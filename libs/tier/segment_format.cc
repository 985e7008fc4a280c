// SPDX-License-Identifier: Apache-2.0
#include "tier/segment_format.h"

#include <fmt/format.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "base/crc32.h"
#include "errors/cause.h"
#include "protocol/record.h"

namespace gantry::tier {
namespace {

constexpr std::size_t kPlainBytesMax = 1U << 30;
constexpr std::int64_t kStoredNumberMax = std::int64_t{1} << 62;

// Numbers are zigzag varints. Texts and lists begin with their length.
struct Encoder {
  std::string out;

  void number(std::int64_t& value) {
    auto rest = static_cast<std::uint64_t>(value) << 1U ^ static_cast<std::uint64_t>(value >> 63);
    for (; rest >= 0x80; rest >>= 7U) out.push_back(static_cast<char>(rest | 0x80U));
    out.push_back(static_cast<char>(rest));
  }
  void length(auto& sequence) {
    std::int64_t size = std::ssize(sequence);
    number(size);
  }
  void text(std::string& value) {
    length(value);
    out.append(value);
  }
};

struct Decoder {
  std::string_view in;
  bool is_valid = true;

  void number(std::int64_t& value) {
    std::uint64_t bits = 0;
    for (unsigned shift = 0; shift < 64 && !in.empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(in.front());
      in.remove_prefix(1);
      bits |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte >= 0x80) continue;
      value = static_cast<std::int64_t>(bits >> 1U ^ (0 - (bits & 1U)));
      return;
    }
    fail();
  }
  void length(auto& sequence) {
    std::int64_t size = 0;
    number(size);
    if (size < 0 || size > std::ssize(in)) return fail();  // each element takes at least a byte
    sequence.resize(static_cast<std::size_t>(size));
  }
  void text(std::string& value) {
    length(value);
    in.remove_prefix(in.copy(value.data(), value.size()));
  }
  void fail() {
    is_valid = false;
    in = {};
  }
};

// One function for each type both encodes and decodes it.
void code(auto& io, Extent& e) {
  for (std::int64_t* const number : {&e.at, &e.bytes, &e.crc}) io.number(*number);
}
void code(auto& io, MessagePlace& m) {
  for (std::int64_t* const number : {&m.offset.v, &m.position.v, &m.store_ms}) io.number(*number);
}
void code(auto& io, Block& block) {
  io.number(block.part);
  code(io, block.extent);
  io.number(block.record_bytes);
  code(io, block.first);
  code(io, block.last);
  io.number(block.tag_bits);
}
void code(auto& io, DirectoryPage& page) {
  io.length(page.queues);
  for (QueueBlocks& queue : page.queues) {
    io.text(queue.topic);
    io.number(queue.queue_id);
    io.number(queue.end.v);
    io.length(queue.blocks);
    for (Block& block : queue.blocks) code(io, block);
  }
}
void code(auto& io, PairPage& page) {
  io.length(page.pairs);
  std::uint64_t before = 0;
  for (Pair& pair : page.pairs) {
    auto distance = static_cast<std::int64_t>(static_cast<std::uint64_t>(pair.key) - before);
    io.number(distance);
    before += static_cast<std::uint64_t>(distance);
    pair.key = static_cast<std::int64_t>(before);
    io.number(pair.value);
  }
}
void code(auto& io, Root& root) {
  for (std::vector<Fence>* const table : {&root.directory, &root.positions, &root.keys}) {
    io.length(*table);
    for (Fence& fence : *table) {
      code(io, fence.extent);
      io.text(fence.topic);
      io.number(fence.key);
      io.number(fence.number);
    }
  }
}

template <class T>
std::string encoded(T copy) {
  Encoder encoder;
  code(encoder, copy);
  return std::move(encoder.out);
}

bool is_possible(std::int64_t number) { return number >= 0 && number < kStoredNumberMax; }
bool is_possible(const Extent& extent) {
  return is_possible(extent.at) && extent.bytes > 0 && std::cmp_less(extent.bytes, kPlainBytesMax);
}
bool is_possible(const Root& root) {
  return std::ranges::all_of(std::array{&root.directory, &root.positions, &root.keys}, [](auto* t) {
    return std::ranges::all_of(
        *t, [](const Fence& f) { return is_possible(f.extent) && is_possible(f.number); });
  });
}
bool is_possible(const PairPage& page) { return std::ranges::is_sorted(page.pairs); }
bool is_possible(const DirectoryPage& page) {
  return std::ranges::all_of(page.queues, [](const QueueBlocks& queue) {
    return is_possible(queue.end.v) && std::ranges::all_of(queue.blocks, [&](const Block& block) {
             return is_possible(block.extent) && block.first.offset <= block.last.offset &&
                    block.last.offset < queue.end;
           });
  });
}

template <class T>
Result<Content> decoded(std::string_view plain) {
  T value;
  Decoder decoder{plain};
  code(decoder, value);
  if (decoder.is_valid && decoder.in.empty() && is_possible(value))
    return Content(std::move(value));
  return make_error(ErrorCode::kCorrupt, "an index page does not decode");
}

Result<Content> decoded_records(std::string plain) {
  Records records{std::move(plain), {}};
  std::string_view rest = records.bytes;
  do {
    const auto record = GANTRY_TRY(protocol::decode_record(rest));
    records.entries.push_back({{record.queue_offset, record.position, record.store_timestamp_ms},
                               records.bytes.size() - rest.size(),
                               record.total_size});
    rest.remove_prefix(record.total_size);
  } while (!rest.empty());
  return Content(std::move(records));
}

std::optional<std::string> decompressed(std::string_view stored) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(),
                                                                                  &ZSTD_freeDCtx);
  const auto size = ZSTD_getFrameContentSize(stored.data(), stored.size());
  if (size > kPlainBytesMax) return std::nullopt;  // also zstd's error values
  std::string plain;
  plain.resize_and_overwrite(size, [&](char* out, std::size_t /*capacity*/) {
    const auto written =
        ZSTD_decompressDCtx(context.get(), out, size, stored.data(), stored.size());
    return written == size ? written : 0;
  });
  if (plain.size() != size) return std::nullopt;
  return plain;
}

void append_compressed(std::string& object, std::string_view plain, Compression compression) {
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                                  &ZSTD_freeCCtx);
  const std::size_t at = object.size();
  const std::size_t bound = ZSTD_compressBound(plain.size());
  std::size_t size = 0;
  object.resize_and_overwrite(at + bound, [&](char* out, std::size_t /*capacity*/) {
    size = ZSTD_compressCCtx(context.get(), out + at, bound, plain.data(), plain.size(),
                             std::to_underlying(compression));
    return at + std::min(size, bound);
  });
  object.resize(at + size);  // throws for zstd's error values, which only mean a lack of memory
}

// A zstd frame of raw blocks (RFC 8878, section 3.1.1). The library has no level that only copies.
void append_raw_frame(std::string& object, std::string_view plain) {
  constexpr std::size_t kSingleSegmentWithSize = 0xA0;
  const auto append_le = [&](std::size_t value, int bytes) {
    for (; bytes > 0; --bytes, value >>= 8U) object.push_back(static_cast<char>(value));
  };
  append_le(ZSTD_MAGICNUMBER, 4);
  append_le(kSingleSegmentWithSize, 1);
  append_le(plain.size(), 4);
  do {
    const std::string_view block = plain.substr(0, ZSTD_BLOCKSIZE_MAX);
    plain.remove_prefix(block.size());
    append_le(block.size() << 3U | (plain.empty() ? 1U : 0U), 3);
    object.append(block);
  } while (!plain.empty());
}

}  // namespace

std::string index_object(const std::string& upload) { return upload + "/index"; }

std::string part_object(const std::string& upload, std::int64_t part) {
  return fmt::format("{}/part-{}", upload, part);
}

Piece root_piece(const state::Segment& segment) {
  return {index_object(segment.upload), {segment.root_at, segment.root_bytes, segment.root_crc}};
}

Piece page_piece(const state::Segment& segment, const Fence& fence, Piece::Kind kind) {
  return {index_object(segment.upload), fence.extent, kind};
}

Piece block_piece(const state::Segment& segment, const Block& block) {
  return {part_object(segment.upload, block.part), block.extent, Piece::Kind::kRecords,
          std::min(static_cast<std::size_t>(block.record_bytes), kPlainBytesMax)};
}

std::int64_t tag_bit(std::int64_t tags_code) {
  const std::uint32_t mixed = static_cast<std::uint32_t>(tags_code) * 0x9E3779B1U;
  return static_cast<std::int64_t>(std::uint64_t{1} << (mixed >> 26U));
}

std::string encode(const Root& root) { return encoded(root); }
std::string encode(const DirectoryPage& page) { return encoded(page); }
std::string encode(const PairPage& page) { return encoded(page); }

Extent append_piece(std::string& object, std::string_view plain, Compression compression) {
  const std::size_t at = object.size();
  compression == Compression::kNone ? append_raw_frame(object, plain)
                                    : append_compressed(object, plain, compression);
  const std::string_view stored = std::string_view(object).substr(at);
  return {static_cast<std::int64_t>(at), std::ssize(stored), crc32(stored)};
}

Result<Content> decode_plain(Piece::Kind kind, std::string plain) {
  if (kind == Piece::Kind::kRoot) return decoded<Root>(plain);
  if (kind == Piece::Kind::kDirectory) return decoded<DirectoryPage>(plain);
  if (kind == Piece::Kind::kPairs) return decoded<PairPage>(plain);
  return decoded_records(std::move(plain));
}

Result<Content> decode_piece(const Piece& piece, std::string_view stored) {
  auto plain = crc32(stored) == piece.extent.crc ? decompressed(stored) : std::nullopt;
  auto content = plain ? decode_plain(piece.kind, *std::move(plain))
                       : make_error(ErrorCode::kCorrupt, "the checksum is wrong");
  if (content) return content;
  return make_error(ErrorCode::kCorrupt, Cause::kDamagedSegment,
                    fmt::format("the object {} is corrupt at byte {}: {}", piece.object,
                                piece.extent.at, content.error().message));
}

std::size_t memory_of(const Content& content) {
  std::size_t bytes = 2 * sizeof content;  // with its entry in a cache
  if (const auto* const root = std::get_if<Root>(&content)) {
    bytes += (root->directory.size() + root->positions.size() + root->keys.size()) * sizeof(Fence);
    for (const Fence& fence : root->directory) bytes += fence.topic.size();
  } else if (const auto* const page = std::get_if<DirectoryPage>(&content)) {
    for (const QueueBlocks& queue : page->queues) {
      bytes += sizeof queue + queue.topic.size() + queue.blocks.size() * sizeof(Block);
    }
  } else if (const auto* const records = std::get_if<Records>(&content)) {
    bytes += records->bytes.size() + records->entries.capacity() * sizeof(Records::Entry);
  } else {
    bytes += std::get<PairPage>(content).pairs.size() * sizeof(Pair);
  }
  return bytes;
}

}  // namespace gantry::tier
