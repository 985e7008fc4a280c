// SPDX-License-Identifier: Apache-2.0
// One search of offloaded messages by key or by tag, from the newest to the oldest. It keeps its
// progress while pieces are fetched. Log shard only.
#pragma once

#include "tier/offloaded_messages.h"

namespace gantry::tier {

struct MessageQuery {
  std::string topic;
  std::string word;
  bool is_tag = false;  // otherwise a key
  std::size_t max = 0;
  std::int64_t begin_ms = 0, end_ms = 0;  // store time, inclusive
  LogPosition below;
};

class MessageSearch {
 public:
  static constexpr int kSegmentsMax = 256, kBlocksMax = 1024;

  explicit MessageSearch(MessageQuery query) : query_(std::move(query)) {}

  // Call it again after each fetch, until it succeeds.
  Found<void> advance(OffloadedMessages& offloaded);

  // Newest first. As in the local index, a result may match only the key's hash.
  const std::vector<LogPosition>& positions() const { return positions_; }
  // Whether the search reached one of the limits above, so that there may be older matches.
  bool is_cut_short() const { return is_cut_short_; }

 private:
  Found<void> search_keys(OffloadedMessages& offloaded, const state::Segment& segment);
  Found<void> search_tags(OffloadedMessages& offloaded, const state::Segment& segment);
  bool is_wanted(const MessagePlace& message, LogPosition retained_from) const;

  MessageQuery query_;  // `below` moves down with the search
  std::vector<LogPosition> positions_;
  // For a search by tag: the matches so far in the current segment's blocks.
  std::vector<LogPosition> candidates_;
  LogPosition blocks_below_{INT64_MAX};
  int segments_ = 0, blocks_ = 0;
  bool is_cut_short_ = false;
};

}  // namespace gantry::tier
