// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/query/find_messages.h"

#include <utility>

#include "broker/common/log_lookup.h"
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
  std::move_only_function<void(std::string records)> done;
  std::size_t next = 0;  // in `positions`
  std::string records{};
};

// A lookup keeps all that it reads, wanted or not, so each one reads only a part.
void read_on(replog::Log& log, const std::shared_ptr<Reading>& reading) {
  look_up(log, [&log, reading, bytes_read = std::size_t{0}](LogLookup& lookup) mutable {
    std::string& records = reading->records;
    for (; reading->next < reading->positions.size(); ++reading->next) {
      const LogPosition position = reading->positions[reading->next];
      if (bytes_read > kLookupBytesMax) {
        return log.fetch(position, protocol::kRecordBytesMin,
                         [&log, reading] { read_on(log, reading); });
      }
      const auto bytes = lookup.record(position);
      if (!lookup.complete()) return;
      if (!bytes) continue;  // deleted since, or damaged (then it is logged)
      bytes_read += bytes->size();
      const auto record = protocol::decode_record(*bytes);
      if (!record || !reading->wanted(*record)) continue;
      if (records.size() + bytes->size() > kAnswerBytesMax && !records.empty()) break;
      storage::append_served(records, *record);
    }
    reading->done(std::move(records));
  });
}

}  // namespace

void read_messages(MessagingContext& context, std::vector<LogPosition> positions,
                   std::function<bool(const protocol::RecordView&)> wanted,
                   std::move_only_function<void(std::string records)> done) {
  read_on(context.storage.log(),
          std::make_shared<Reading>(std::move(positions), std::move(wanted), std::move(done)));
}

std::optional<Refusal> find_by_key(MessagingContext& context, const index::KeyQuery& query,
                                   WhenFound done) {
  if (context.storage.index() == nullptr) {
    return Refusal{ResponseCode::kSystemError, Cause::kSwitchedOff,
                   "the key index is not available"};
  }
  const auto started = context.storage.index()->query_async(
      query, [&context, done = std::move(done)](index::KeyQueryResult found) mutable {
        context.loop.post([&context, found = std::move(found), done = std::move(done)]() mutable {
          read_messages(context, std::move(found.positions), every_record,
                        [last = found.last, done = std::move(done)](std::string records) mutable {
                          done({std::move(records), last});
                        });
        });
      });
  if (started) return std::nullopt;
  return Refusal{
      ResponseCode::kSystemBusy, Cause::kBusy,
      "[OVERLOAD]system busy, start flow control for a while: " + started.error().message};
}

void find_at(MessagingContext& context, LogPosition position,
             std::move_only_function<void(const std::optional<std::string>&)> done) {
  look_up(context.storage.log(), [position, done = std::move(done)](LogLookup& lookup) mutable {
    const auto record = lookup.record(position);
    if (!lookup.complete()) return;
    if (!record) return done(std::nullopt);
    std::string served;
    storage::append_served(served, *record);
    done(served);
  });
}

}  // namespace gantry::broker
