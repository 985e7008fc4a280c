// SPDX-License-Identifier: Apache-2.0
// Lets a request handler read the CommitLog without blocking on the disk. The handler (`pass`) asks
// a LogLookup for records. If some are not in memory, another thread fetches them, and the handler
// runs again. Records are cached between runs, so each run gets further.
//
// Log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/result.h"
#include "base/types.h"
#include "replog/log.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {

// A LogLookup keeps a copy of each record that it reads, so a caller must stop reading once the
// records total this many bytes.
inline constexpr std::size_t kLookupBytesMax = 1U << 20;

// Whether a lookup fetches messages that have been offloaded to the bucket.
enum class BucketUse : std::uint8_t {
  kNever,
  kIfAvailable,  // after a bucket error, offloaded messages count as not found
  kRequired,     // the caller must check LogLookup::failure() for bucket errors
};

class LogLookup {
 public:
  LogLookup(const replog::Log& log, tier::OffloadedMessages* offloaded, BucketUse use)
      : log_(log), offloaded_(offloaded), use_(use) {}

  // Returns false if requested data was not in memory. The handler must then return without side
  // effects, because look_up() runs it again after fetching the data.
  bool complete() const { return missing_.empty() && pieces_.empty() && !deferral_ && !failure_; }
  // Returns the error of a failed read from the bucket. After such an error, look_up() does not
  // rerun the handler, so the handler must respond now.
  const std::optional<Error>& failure() const { return failure_; }

  // Lets a handler postpone its response and be run again. `wait` must call `resume` later, never
  // inline. A handler can postpone only a limited number of times; further calls do nothing.
  using Wait = std::function<void(std::function<void()> resume)>;
  void defer(Wait wait) {
    if (deferrals_left_ > 0) deferral_ = std::move(wait);
  }
  void forbid_deferrals() { deferrals_left_ = 0; }

  // Schedules the download of `piece`. Returns false if this lookup does not use the bucket: its
  // BucketUse is kNever, or it is kIfAvailable and downloads are failing.
  bool need(const tier::Piece& piece);
  // find_offloaded() runs `search` on the bucket's messages; `question` is the cache key. Returns
  // nullopt if nothing matches, the data is not fetched yet, or this lookup does not use the
  // bucket.
  using Question = std::tuple<std::string, std::int32_t, std::string_view, std::int64_t>;
  using Search =
      std::function<tier::Found<std::optional<tier::MessagePlace>>(tier::OffloadedMessages&)>;
  std::optional<tier::MessagePlace> find_offloaded(Question question, const Search& search);

  // Returns the store time of the record at `position`, or nullopt if the record is absent,
  // unreadable or not fetched yet.
  std::optional<std::int64_t> store_time_ms(LogPosition position);
  // Returns the verified bytes of the record. Errors include kBusy (not fetched yet), kCorrupt and
  // kNotFound. A record that holds a replicated command is reported as kNotFound, because clients
  // can ask for any position and some commands contain passwords.
  Result<std::string> record(LogPosition position);
  // link() returns the position of the previous record in a lite topic or light message queue.
  // `read` extracts it from the record at `position`. Returns nullopt if that record has no link,
  // is unreadable or is not fetched yet.
  // Always pass the same `queue`, because results are cached by position alone.
  using ReadLink = std::optional<LogPosition> (*)(std::string_view queue,
                                                  const protocol::RecordView&);
  std::optional<LogPosition> link(LogPosition position, std::string_view queue, ReadLink read);

 private:
  friend void look_up(LogLookup lookup, std::move_only_function<void(LogLookup&)> pass);
  struct Round;
  static void run(std::shared_ptr<Round> round);
  // Schedules a disk read of the log range `missing`. Gives up and returns false if this lookup has
  // already read that range kFetchesMax times.
  bool note(const replog::Log::Missing& missing);

  bool is_offloaded(LogPosition position) const {
    return use_ != BucketUse::kNever && position < log_.begin();
  }
  Result<std::string> offloaded_record(LogPosition position);
  void note_failure(const Error& error);

  const replog::Log& log_;
  tier::OffloadedMessages* offloaded_;
  BucketUse use_;
  std::optional<Error> failure_;
  Wait deferral_;
  int deferrals_left_ = 20;
  std::map<Question, tier::MessagePlace> places_;
  std::map<tier::PieceKey, tier::Piece> pieces_;  // what to fetch from the bucket next
  std::map<tier::PieceKey, int> pieces_fetched_;
  std::map<LogPosition, std::optional<std::int64_t>> times_;
  std::map<LogPosition, std::optional<LogPosition>> links_;
  std::map<LogPosition, Result<std::string>> records_;
  std::map<replog::Log::Missing, int> fetched_;  // how often each range has been fetched
  std::set<replog::Log::Missing> missing_;
};

// Whether a record that could not be read may be readable later: it is neither corrupt nor gone.
inline bool is_transient_failure(const Result<std::string>& record) {
  return !record &&
         (record.error().code == ErrorCode::kBusy || record.error().code == ErrorCode::kIo);
}

// Runs `pass` now, and again after each fetch, until a run ends with LogLookup::complete() true. If
// the CommitLog closes meanwhile, `pass` is destroyed without running again.
void look_up(LogLookup lookup, std::move_only_function<void(LogLookup&)> pass);
// This overload reads only the local CommitLog, never the bucket.
inline void look_up(const replog::Log& log, std::move_only_function<void(LogLookup&)> pass) {
  look_up(LogLookup(log, nullptr, BucketUse::kNever), std::move(pass));
}

}  // namespace gantry::broker
