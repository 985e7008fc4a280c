// SPDX-License-Identifier: Apache-2.0
// Lets a handler read the log without waiting for the disk on the shard. Such a handler is written
// as a pass that asks for the records it needs. Records that are not in memory are fetched by the
// cold reader, and the pass runs again until it has found everything. Results are kept between
// passes, so that every pass gets further.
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
#include "tier/history.h"

namespace gantry::broker {

// A lookup keeps copies of its records, so a pass that reads many must stop at this total.
inline constexpr std::size_t kLookupBytesMax = 1U << 20;

// Whether a lookup waits for offloaded messages.
enum class HistoryUse : std::uint8_t {
  kNever,
  kIfAvailable,  // the pass can do without them
  kRequired,     // the pass must check failure()
};

class LogLookup {
 public:
  LogLookup(const replog::Log& log, tier::History* history, HistoryUse use)
      : log_(log), history_(history), use_(use) {}

  // False if data was not in memory. The pass must then have no effect, because it runs again.
  bool complete() const { return missing_.empty() && pieces_.empty() && !deferral_ && !failure_; }
  // The bucket has failed. This is the last pass, and it must fail its request.
  const std::optional<Error>& failure() const { return failure_; }

  // For a pass that may get a better result later. After the pass, `wait` gets a function that runs
  // it again, and must not call it inline. A lookup that has been deferred too often ignores this.
  using Wait = std::function<void(std::function<void()> resume)>;
  void defer(Wait wait) {
    if (deferrals_left_ > 0) deferral_ = std::move(wait);
  }
  void forbid_deferrals() { deferrals_left_ = 0; }

  // Requests a fetch of `piece`. Returns false if this lookup does not wait for it.
  bool need(const tier::Piece& piece);
  // The message that `search` finds, which is kept under `question`. nullopt: there is none, this
  // lookup does not wait for it, or it is not complete().
  using Question = std::tuple<std::string, std::int32_t, std::string_view, std::int64_t>;
  using Search = std::function<tier::Found<std::optional<tier::MessagePlace>>(tier::History&)>;
  std::optional<tier::MessagePlace> find_offloaded(Question question, const Search& search);

  // Store time of the record there; nullopt: none, it cannot be read, or not complete().
  std::optional<std::int64_t> store_time_ms(LogPosition position);
  // The record's bytes, verified. kNotFound, kCorrupt, or kBusy if not complete(). Commands are
  // never found: clients choose positions, and some commands contain passwords.
  Result<std::string> record(LogPosition position);
  // The position that `read` finds in the record there, without a copy of the record. nullopt: as
  // for store_time_ms(). A lookup follows the links of only one queue.
  using ReadLink = std::optional<LogPosition> (*)(std::string_view queue,
                                                  const protocol::RecordView&);
  std::optional<LogPosition> link(LogPosition position, std::string_view queue, ReadLink read);

 private:
  friend void look_up(LogLookup lookup, std::move_only_function<void(LogLookup&)> pass);
  struct Round;
  static void run(std::shared_ptr<Round> round);
  // Requests a fetch. Returns false if the range has been fetched too often without success.
  bool note(const replog::Log::Missing& missing);

  bool is_offloaded(LogPosition position) const {
    return use_ != HistoryUse::kNever && position < log_.begin();
  }
  Result<std::string> offloaded_record(LogPosition position);
  void note_failure(const Error& error);

  const replog::Log& log_;
  tier::History* history_;
  HistoryUse use_;
  std::optional<Error> failure_;
  Wait deferral_;
  int deferrals_left_ = 20;
  std::map<Question, tier::MessagePlace> offloaded_;
  std::map<tier::PieceKey, tier::Piece> pieces_;  // to be fetched
  std::map<tier::PieceKey, int> pieces_fetched_;
  std::map<LogPosition, std::optional<std::int64_t>> times_;
  std::map<LogPosition, std::optional<LogPosition>> links_;
  std::map<LogPosition, Result<std::string>> records_;
  std::map<replog::Log::Missing, int> fetched_;  // fetch counts
  std::set<replog::Log::Missing> missing_;
};

// Whether a record that could not be read may be readable later: it is neither corrupt nor gone.
inline bool is_transient_failure(const Result<std::string>& record) {
  return !record &&
         (record.error().code == ErrorCode::kBusy || record.error().code == ErrorCode::kIo);
}

// Runs `pass` now, and again after each fetch, until it finds complete() to be true. Passes are
// dropped when the log closes.
void look_up(LogLookup lookup, std::move_only_function<void(LogLookup&)> pass);
// The same for the local log only.
inline void look_up(const replog::Log& log, std::move_only_function<void(LogLookup&)> pass) {
  look_up(LogLookup(log, nullptr, HistoryUse::kNever), std::move(pass));
}

}  // namespace gantry::broker
