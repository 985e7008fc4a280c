// SPDX-License-Identifier: Apache-2.0
#include "tier/segment_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "errors/cause.h"
#include "tier/segment_builder.h"

namespace gantry::tier {
namespace {

// Neighbouring blocks are downloaded together, up to this size.
constexpr std::int64_t kDownloadBytes = 4 << 20;

Result<std::vector<QueueBlocks>> read_directory(bucket::Bucket& bucket,
                                                const state::Segment& segment) {
  const auto root = GANTRY_TRY(read_piece(bucket, root_piece(segment)));
  std::vector<QueueBlocks> queues;
  for (const Fence& fence : std::get<Root>(root).directory) {
    auto page = GANTRY_TRY(read_piece(bucket, page_piece(segment, fence, Piece::Kind::kDirectory)));
    std::ranges::move(std::get<DirectoryPage>(page).queues, std::back_inserter(queues));
  }
  return queues;
}

struct QueueBlock {
  const QueueBlocks* queue;
  const Block* block;
};

// Reads the blocks in the order in which they were written, which keeps each queue in order.
Result<void> read_blocks(
    bucket::Bucket& bucket, const state::Segment& segment, std::vector<QueueBlock> blocks,
    const std::function<Result<void>(const QueueBlocks&, const Records&)>& take) {
  std::ranges::sort(
      blocks, {}, [](const QueueBlock& b) { return std::pair(b.block->part, b.block->extent.at); });
  for (std::size_t next = 0; next < blocks.size();) {
    const Block& first = *blocks[next].block;
    const auto bytes_through = [&](std::size_t i) {
      return blocks[i].block->extent.at + blocks[i].block->extent.bytes - first.extent.at;
    };
    std::size_t end = next + 1;
    while (end < blocks.size() && blocks[end].block->part == first.part &&
           bytes_through(end) <= kDownloadBytes && bytes_through(end) > bytes_through(end - 1)) {
      ++end;
    }
    const auto stored = GANTRY_TRY(download(bucket, part_object(segment.upload, first.part),
                                            first.extent.at, bytes_through(end - 1)));
    for (; next < end; ++next) {
      const Piece piece = block_piece(segment, *blocks[next].block);
      const auto content = GANTRY_TRY(
          decode_piece(piece, std::string_view(stored).substr(
                                  static_cast<std::size_t>(piece.extent.at - first.extent.at),
                                  static_cast<std::size_t>(piece.extent.bytes))));
      GANTRY_TRY(take(*blocks[next].queue, std::get<Records>(content)));
    }
  }
  return {};
}

LogPosition retained_from(const RetainedTopics& retained, const QueueBlocks& queue) {
  const auto found = retained.find(queue.topic);
  return found == retained.end() ? LogPosition(INT64_MAX) : found->second;
}

}  // namespace

Result<std::string> download(bucket::Bucket& bucket, const std::string& object, std::int64_t at,
                             std::int64_t bytes) {
  auto stored = bucket.get_range(object, at, bytes);
  if (stored) return stored;
  const Error& error = stored.error();
  if (error.code != ErrorCode::kNotFound && error.code != ErrorCode::kCorrupt) {
    return make_error(error.code, Cause::kBucketFails, error.message);
  }
  return make_error(
      ErrorCode::kCorrupt, Cause::kDamagedSegment,
      fmt::format("the object {} is missing or incomplete: {}", object, error.message));
}

Result<Content> read_piece(bucket::Bucket& bucket, const Piece& piece) {
  const auto stored =
      GANTRY_TRY(download(bucket, piece.object, piece.extent.at, piece.extent.bytes));
  return decode_piece(piece, stored);
}

Result<Contents> read_pieces(bucket::Bucket& bucket, std::span<const Piece> pieces) {
  const std::int64_t begin = pieces.front().extent.at;
  std::int64_t end = begin;
  for (const Piece& piece : pieces) end = std::max(end, piece.extent.at + piece.extent.bytes);
  const auto stored = GANTRY_TRY(download(bucket, pieces.front().object, begin, end - begin));
  Contents contents;
  for (const Piece& piece : pieces) {
    contents.push_back(decode_piece(
        piece, std::string_view(stored).substr(static_cast<std::size_t>(piece.extent.at - begin),
                                               static_cast<std::size_t>(piece.extent.bytes))));
  }
  return contents;
}

Result<SegmentUsage> measure_segment(bucket::Bucket& bucket, const state::Segment& segment,
                                     const RetainedTopics& retained) {
  const auto queues = GANTRY_TRY(read_directory(bucket, segment));
  SegmentUsage usage;
  for (const QueueBlocks& queue : queues) {
    const LogPosition from = retained_from(retained, queue);
    for (const Block& block : queue.blocks) {
      (block.last.position < from ? usage.dead_bytes : usage.live_bytes) += block.extent.bytes;
      if (block.first.position < from) usage.has_dead_messages = true;
    }
  }
  return usage;
}

Result<state::Segment> rewrite_segment(bucket::Bucket& bucket, const state::Segment& segment,
                                       const RetainedTopics& retained, std::string upload,
                                       std::size_t memory_bytes, const std::stop_token& stop) {
  const auto queues = GANTRY_TRY(read_directory(bucket, segment));
  SegmentBuilder builder(bucket, std::move(upload), memory_bytes);
  std::vector<QueueBlock> live;
  for (const QueueBlocks& queue : queues) {
    const LogPosition from = retained_from(retained, queue);
    if (from >= segment.to) continue;
    builder.queue(queue.topic, queue.queue_id).stored.end = queue.end;
    for (const Block& block : queue.blocks) {
      if (block.last.position >= from) live.push_back({&queue, &block});
    }
  }
  const auto copy = [&](const QueueBlocks& queue, const Records& records) -> Result<void> {
    if (stop.stop_requested()) return make_error(ErrorCode::kUnavailable, "it was cancelled");
    SegmentBuilder::Queue& target = builder.queue(queue.topic, queue.queue_id);
    const LogPosition from = retained_from(retained, queue);
    for (const Records::Entry& entry : records.entries) {
      if (entry.place.position < from) continue;
      GANTRY_TRY(builder.add(target, *protocol::decode_record(records.record(entry))));
    }
    return {};
  };
  GANTRY_TRY(read_blocks(bucket, segment, std::move(live), copy));
  return builder.finish(segment.from, segment.to);
}

Result<std::int64_t> verify_segment(bucket::Bucket& bucket, const state::Segment& segment) {
  const auto root = GANTRY_TRY(read_piece(bucket, root_piece(segment)));
  for (const auto* const table : {&std::get<Root>(root).positions, &std::get<Root>(root).keys}) {
    for (const Fence& fence : *table) {
      GANTRY_TRY(read_piece(bucket, page_piece(segment, fence, Piece::Kind::kPairs)));
    }
  }
  const auto queues = GANTRY_TRY(read_directory(bucket, segment));
  std::vector<QueueBlock> all;
  for (const QueueBlocks& queue : queues) {
    for (const Block& block : queue.blocks) all.push_back({&queue, &block});
  }
  std::int64_t messages = 0;
  GANTRY_TRY(read_blocks(bucket, segment, std::move(all), [&](const auto&, const Records& records) {
    messages += std::ssize(records.entries);
    return Result<void>();
  }));
  return messages;
}

}  // namespace gantry::tier
