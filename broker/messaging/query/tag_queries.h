// SPDX-License-Identifier: Apache-2.0
// Finds messages by tag, and returns them encoded as for a consumer. A worker thread searches the
// consume queues (index/tag_search.h), one query at a time. Log shard only.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "broker/common/log_lookup.h"
#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/query/find_messages.h"
#include "index/key_index_entry.h"

namespace gantry::broker {

struct TagQuery {
  std::string topic;
  std::string tag;
  std::size_t max = index::kKeyQueryMax;
  std::int64_t begin_ms = 0;  // store times in [begin_ms, end_ms] match
  std::int64_t end_ms = std::numeric_limits<std::int64_t>::max();
  // Only messages before this position match. For paging, pass the previous page's last position.
  LogPosition below = index::kLogPositionMax;
  // Decides whether the client may read a message. An empty function allows every message.
  std::function<bool(const protocol::RecordView&)> may_read{};
};

class TagQueries {
 public:
  using WhenFound = std::move_only_function<void(const FoundMessages&)>;

  explicit TagQueries(MessagingContext& context) : context_(context) {}
  ~TagQueries();
  TagQueries(const TagQueries&) = delete;
  TagQueries& operator=(const TagQueries&) = delete;

  // Starts the search and calls `done` asynchronously. If it returns a refusal, `done` never runs.
  Verdict find(TagQuery query, WhenFound done);

 private:
  struct Search {
    TagQuery query;
    WhenFound done;
    index::LogRange range{LogPosition(0), index::kLogPositionMax};  // still to be searched
  };
  using Id = std::uint64_t;

  index::LogRange range_of(LogLookup& lookup, const TagQuery& query) const;
  void search_queues(Id id);
  void read(Id id, std::vector<LogPosition> positions);

  MessagingContext& context_;
  std::map<Id, Search> searches_;
  Id last_id_ = 0;
  std::atomic<bool> stop_{false};
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // created by the first query
};

}  // namespace gantry::broker
