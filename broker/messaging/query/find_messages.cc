// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/query/find_messages.h"

#include <utility>

#include "broker/common/log_lookup.h"
#include "broker/messaging/queue/stored_record.h"
#include "storage/record_step.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;
using WhenFound = std::move_only_function<void(const FoundMessages&)>;

constexpr std::size_t kAnswerBytesMax = 4U << 20;

bool is_for_clients(const protocol::RecordView& record) {
  return !state::is_internal_topic(record.topic);
}

struct Reading {
  std::vector<LogPosition> positions;
  std::function<bool(const protocol::RecordView&)> wanted;
  std::move_only_function<void(FoundMessages)> done;
  std::size_t next = 0;  // the index in `positions` of the next record to read
  FoundMessages found{};
};

// Reads the remaining positions. A LogLookup keeps a copy of every record that it reads, so a new
// lookup is started after kLookupBytesMax bytes to bound the memory.
void read_on(MessagingContext& context, const std::shared_ptr<Reading>& reading) {
  look_up_messages(context,
                   [&context, reading, bytes_read = std::size_t{0}](LogLookup& lookup) mutable {
                     if (lookup.failure())
                       return reading->done({.records = {}, .failure = lookup.failure()});
                     std::string& records = reading->found.records;
                     for (; reading->next < reading->positions.size(); ++reading->next) {
                       if (bytes_read > kLookupBytesMax) {
                         return context.storage.log().run_cold(
                             [] {}, [&context, reading] { read_on(context, reading); });
                       }
                       const auto bytes = lookup.record(reading->positions[reading->next]);
                       if (!lookup.complete()) return;
                       if (!bytes) continue;  // the record is deleted or corrupt
                       bytes_read += bytes->size();
                       const auto record = protocol::decode_record(*bytes);
                       if (!record || !reading->wanted(*record) || is_expired(context, *record))
                         continue;
                       if (records.size() + bytes->size() > kAnswerBytesMax && !records.empty()) {
                         reading->found.next = record->position + 1;
                         break;
                       }
                       storage::append_served(records, *record);
                     }
                     reading->done(std::move(reading->found));
                   });
}

struct KeySearch {
  tier::MessageQuery query;
  std::function<bool(const protocol::RecordView&)> may_read;
  WhenFound done;
  bool searches_bucket;
};

Result<void> search_key_page(MessagingContext& context, std::shared_ptr<KeySearch> search);

// Reads one page of key index results, and requests the next page if no record matches. The index
// holds only hashes, so a whole page may belong to other topics.
void read_key_page(MessagingContext& context, const std::shared_ptr<KeySearch>& search,
                   index::KeyQueryResult page) {
  const bool is_full = !page.positions.empty() && page.positions.size() == search->query.max;
  const LogPosition reached = is_full ? page.positions.back() : LogPosition(0);
  const auto wanted = [search](const protocol::RecordView& record) {
    return record.topic == search->query.topic && (!search->may_read || search->may_read(record));
  };
  tier::MessageQuery query = search->query;
  if (!search->searches_bucket) query.max = 0;
  read_matches(
      context, std::move(query), std::move(page.positions), wanted,
      [&context, search, is_full, reached, last = page.last,
       is_complete = page.complete](FoundMessages found) {
        if (is_full && found.records.empty() && !found.failure && context.storage.has_key_index()) {
          search->query.below = reached;
          const auto started = search_key_page(context, search);
          if (started) return;
          found.failure = started.error();
        }
        found.last = last;
        found.is_index_complete = is_complete;
        if (is_full && !found.next) found.next = reached;
        search->done(found);
      });
}

Result<void> search_key_page(MessagingContext& context, std::shared_ptr<KeySearch> search) {
  const tier::MessageQuery query = search->query;
  return context.storage.query_keys(
      {query.topic, query.word, query.max, query.begin_ms, query.end_ms, query.below},
      [&context, search = std::move(search)](index::KeyQueryResult page) mutable {
        context.loop.post([&context, search = std::move(search), page = std::move(page)]() mutable {
          read_key_page(context, search, std::move(page));
        });
      });
}

}  // namespace

void read_matches(MessagingContext& context, tier::MessageQuery query,
                  std::vector<LogPosition> positions,
                  std::function<bool(const protocol::RecordView&)> wanted,
                  std::move_only_function<void(FoundMessages)> done) {
  query.max -= std::min(query.max, positions.size());
  query.below = std::min(query.below, context.storage.log().begin());
  if (!positions.empty()) query.below = std::min(query.below, positions.back());
  const std::size_t max = query.max;
  auto reading =
      std::make_shared<Reading>(std::move(positions), std::move(wanted), std::move(done));
  look_up_messages(context,
                   [&context, reading, max,
                    search = tier::MessageSearch(std::move(query))](LogLookup& lookup) mutable {
                     if (lookup.failure())
                       return reading->done({.records = {}, .failure = lookup.failure()});
                     if (const auto searched = search.advance(context.offloaded); !searched) {
                       lookup.need(searched.error());
                       return;
                     }
                     std::ranges::copy(search.positions(), std::back_inserter(reading->positions));
                     reading->found.is_cut_short = search.is_cut_short();
                     if (max > 0 && search.positions().size() >= max)
                       reading->found.next = search.positions().back();
                     read_on(context, reading);
                   });
}

Verdict find_by_key(MessagingContext& context, const index::KeyQuery& query,
                    std::function<bool(const protocol::RecordView&)> may_read, WhenFound done,
                    bool searches_bucket) {
  if (!context.storage.has_key_index()) {
    return refuse(ResponseCode::kSystemError, Cause::kSwitchedOff,
                  "the key index is not available");
  }
  const tier::MessageQuery wanted{.topic = std::string(query.topic),
                                  .word = std::string(query.key),
                                  .max = std::min(query.max, index::kKeyQueryMax),
                                  .begin_ms = query.begin_ms,
                                  .end_ms = query.end_ms,
                                  .below = query.below};
  const auto started = search_key_page(
      context,
      std::make_shared<KeySearch>(wanted, std::move(may_read), std::move(done), searches_bucket));
  if (started) return {};
  return refuse(
      ResponseCode::kSystemBusy, Cause::kBusy,
      "[OVERLOAD]system busy, start flow control for a while: " + started.error().message);
}

void find_at(MessagingContext& context, LogPosition position, WhenFound done) {
  read_on(context,
          std::make_shared<Reading>(std::vector{position}, is_for_clients, std::move(done)));
}

}  // namespace gantry::broker
