// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/query/find_messages.h"

#include <utility>

#include "broker/common/log_lookup.h"
#include "broker/messaging/query/stored_record.h"
#include "storage/record_step.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;
using WhenFound = std::move_only_function<void(const FoundMessages&)>;

constexpr std::size_t kAnswerBytesMax = 4U << 20;

bool every_record(const protocol::RecordView& /*record*/) { return true; }

struct Reading {
  std::vector<LogPosition> positions;
  std::function<bool(const protocol::RecordView&)> wanted;
  std::move_only_function<void(FoundMessages)> done;
  std::size_t next = 0;  // in `positions`
  FoundMessages found{};
};

// A lookup keeps all that it reads, wanted or not, so each one reads only a part.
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
                       if (!bytes) continue;  // deleted since, or damaged (then it is logged)
                       bytes_read += bytes->size();
                       const auto record = protocol::decode_record(*bytes);
                       if (!record || !reading->wanted(*record) || is_expired(context, *record))
                         continue;
                       if (records.size() + bytes->size() > kAnswerBytesMax && !records.empty())
                         break;
                       storage::append_served(records, *record);
                     }
                     reading->done(std::move(reading->found));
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
  auto reading =
      std::make_shared<Reading>(std::move(positions), std::move(wanted), std::move(done));
  look_up_messages(context, [&context, reading, search = tier::MessageSearch(std::move(query))](
                                LogLookup& lookup) mutable {
    if (lookup.failure()) return reading->done({.records = {}, .failure = lookup.failure()});
    if (const auto searched = search.advance(*context.history); !searched) {
      lookup.need(searched.error());
      return;
    }
    std::ranges::copy(search.positions(), std::back_inserter(reading->positions));
    reading->found.is_cut_short = search.is_cut_short();
    read_on(context, reading);
  });
}

std::optional<Refusal> find_by_key(MessagingContext& context, const index::KeyQuery& query,
                                   WhenFound done) {
  if (context.storage.index() == nullptr) {
    return Refusal{ResponseCode::kSystemError, Cause::kSwitchedOff,
                   "the key index is not available"};
  }
  const tier::MessageQuery offloaded{.topic = std::string(query.topic),
                                     .word = std::string(query.key),
                                     .max = std::min(query.max, index::kKeyQueryMax),
                                     .begin_ms = query.begin_ms,
                                     .end_ms = query.end_ms,
                                     .below = query.below};
  const auto started = context.storage.index()->query_async(
      query, [&context, offloaded, done = std::move(done)](index::KeyQueryResult local) mutable {
        context.loop.post([&context, offloaded, local = std::move(local),
                           done = std::move(done)]() mutable {
          read_matches(context, offloaded, std::move(local.positions), every_record,
                       [last = local.last, done = std::move(done)](FoundMessages found) mutable {
                         found.last = last;
                         done(found);
                       });
        });
      });
  if (started) return std::nullopt;
  return Refusal{
      ResponseCode::kSystemBusy, Cause::kBusy,
      "[OVERLOAD]system busy, start flow control for a while: " + started.error().message};
}

void find_at(MessagingContext& context, LogPosition position, WhenFound done) {
  read_on(context, std::make_shared<Reading>(std::vector{position}, every_record, std::move(done)));
}

}  // namespace gantry::broker
