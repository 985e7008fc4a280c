// SPDX-License-Identifier: Apache-2.0
#include "tier/segment_copy.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32.h"
#include "errors/cause.h"
#include "tier/segment_format.h"

namespace gantry::tier {
namespace {

Result<std::string_view> verified_piece(const std::string& name, std::string_view object,
                                        const Extent& extent) {
  if (extent.at >= 0 && extent.at <= std::ssize(object)) {
    const auto piece =
        object.substr(static_cast<std::size_t>(extent.at), static_cast<std::size_t>(extent.bytes));
    if (crc32(piece) == extent.crc) return piece;
  }
  return make_error(
      ErrorCode::kCorrupt, Cause::kDamagedSegment,
      fmt::format("the object {} is corrupt at byte {}: the checksum is wrong", name, extent.at));
}

Result<Content> decode_in(std::string_view index, const Piece& piece) {
  const auto stored = GANTRY_TRY(verified_piece(piece.object, index, piece.extent));
  return decode_piece(piece, stored);
}

using ExtentsByPart = std::map<std::int64_t, std::vector<Extent>>;
Result<ExtentsByPart> extents_by_part(const state::Segment& segment, std::string_view index) {
  const auto content = GANTRY_TRY(decode_in(index, root_piece(segment)));
  const Root& root = std::get<Root>(content);
  for (const auto* const table : {&root.positions, &root.keys}) {
    for (const Fence& fence : *table)
      GANTRY_TRY(verified_piece(index_object(segment.upload), index, fence.extent));
  }
  ExtentsByPart parts;
  for (const Fence& fence : root.directory) {
    const auto page =
        GANTRY_TRY(decode_in(index, page_piece(segment, fence, Piece::Kind::kDirectory)));
    for (const QueueBlocks& queue : std::get<DirectoryPage>(page).queues) {
      for (const Block& block : queue.blocks) parts[block.part].push_back(block.extent);
    }
  }
  return parts;
}

}  // namespace

Result<void> copy_segment(const ReadRange& read, const state::Segment& segment, bucket::Bucket& to,
                          const std::string& upload) {
  const auto index =
      GANTRY_TRY(read(index_object(segment.upload), 0, segment.root_at + segment.root_bytes));
  const auto parts = GANTRY_TRY(extents_by_part(segment, index));
  for (const auto& [number, extents] : parts) {
    const std::string name = part_object(segment.upload, number);
    const Extent last = std::ranges::max(extents, {}, &Extent::at);
    const auto part = GANTRY_TRY(read(name, 0, last.at + last.bytes));
    for (const Extent& extent : extents) GANTRY_TRY(verified_piece(name, part, extent));
    GANTRY_TRY(to.put(part_object(upload, number), part));
  }
  return to.put(index_object(upload), index);
}

UploadSizes sizes_by_upload(const std::vector<bucket::Object>& objects) {
  UploadSizes sizes;
  for (const auto& [name, bytes] : objects) sizes[name.substr(0, name.rfind('/'))] += bytes;
  return sizes;
}

}  // namespace gantry::tier
