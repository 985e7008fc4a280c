// SPDX-License-Identifier: Apache-2.0
// Reads segments without a cache: to verify them, and to remove their expired messages. All calls
// block. Any thread.
#pragma once

#include <span>
#include <stop_token>

#include "base/string_hash.h"
#include "bucket/bucket.h"
#include "tier/segment_format.h"

namespace gantry::tier {

// A missing object is kCorrupt, and never kNotFound: the catalog says that it exists.
Result<std::string> download(bucket::Bucket& bucket, const std::string& object, std::int64_t at,
                             std::int64_t bytes);
// Downloads and decodes one piece.
Result<Content> read_piece(bucket::Bucket& bucket, const Piece& piece);
// The same with one request for several pieces of an object, which are sorted by their offsets.
using Contents = std::vector<Result<Content>>;
Result<Contents> read_pieces(bucket::Bucket& bucket, std::span<const Piece> pieces);

// By topic, the position from which its messages are retained. Unlisted topics have been deleted.
// The map applies only to segments that were in the catalog when it was built.
using RetainedTopics = StringMap<LogPosition>;

struct SegmentUsage {
  std::int64_t live_bytes = 0, dead_bytes = 0;  // a block is live if one of its messages is
  bool has_dead_messages = false;
};

Result<SegmentUsage> measure_segment(bucket::Bucket& bucket, const state::Segment& segment,
                                     const RetainedTopics& retained);

// Writes the retained messages as a new segment of the same range.
Result<state::Segment> rewrite_segment(bucket::Bucket& bucket, const state::Segment& segment,
                                       const RetainedTopics& retained, std::string upload,
                                       std::size_t memory_bytes, const std::stop_token& stop);

// Reads every page and block. Returns the number of messages.
Result<std::int64_t> verify_segment(bucket::Bucket& bucket, const state::Segment& segment);

}  // namespace gantry::tier
