// SPDX-License-Identifier: Apache-2.0
#include "broker/common/log_lookup.h"

#include <fmt/core.h>

#include <memory>
#include <utility>
#include <vector>

#include "errors/cause.h"
#include "state/system_topics.h"

namespace gantry::broker {
namespace {

// Each round of fetches is small, so that its data stays cached until it is read. Other readers can
// still evict the data, so a fetch is tried several times.
constexpr std::size_t kRoundBytesMax = 2U << 20, kRoundPiecesMax = 8;
constexpr int kFetchesMax = 5, kPieceFetchesMax = 20;

}  // namespace

struct LogLookup::Round {
  LogLookup lookup;
  std::move_only_function<void(LogLookup&)> pass;
  std::size_t waiting = 0;
};

std::optional<std::int64_t> LogLookup::store_time_ms(LogPosition position) {
  if (const auto known = times_.find(position); known != times_.end()) return known->second;
  if (is_offloaded(position)) {
    const auto bytes = offloaded_record(position);
    if (!bytes) return std::nullopt;
    return times_[position] = protocol::decode_record(*bytes)->store_timestamp_ms;
  }
  std::optional<replog::Log::Missing> missing;
  const auto time_ms = log_.find_store_time_ms(position, &missing);
  if (missing && note(*missing)) return std::nullopt;
  times_.emplace(position, time_ms);
  return time_ms;
}

std::optional<LogPosition> LogLookup::link(LogPosition position, std::string_view queue,
                                           ReadLink read) {
  if (const auto known = links_.find(position); known != links_.end()) return known->second;
  if (is_offloaded(position)) {
    const auto bytes = offloaded_record(position);
    if (!bytes) return std::nullopt;
    return links_[position] = read(queue, *protocol::decode_record(*bytes));
  }
  std::optional<replog::Log::Missing> missing;
  const auto found = log_.find_record(position, &missing);
  if (missing && note(*missing)) return std::nullopt;
  return links_[position] = found ? read(queue, *found) : std::nullopt;
}

Result<std::string> LogLookup::record(LogPosition position) {
  if (const auto known = records_.find(position); known != records_.end()) return known->second;
  if (is_offloaded(position)) {
    auto bytes = offloaded_record(position);
    if (bytes) records_.emplace(position, bytes);
    return bytes;
  }
  std::optional<replog::Log::Missing> missing;
  auto found = log_.find_record(position, &missing);
  if (missing && note(*missing)) return std::unexpected(found.error());
  if (found && found->topic == state::kCommandTopic) {
    found = make_error(ErrorCode::kNotFound, fmt::format("no message at position {}", position.v));
  }
  Result<std::string> bytes = found ? Result<std::string>(std::string(found->bytes))
                                    : Result<std::string>(std::unexpected(found.error()));
  records_.emplace(position, bytes);
  return bytes;
}

Result<std::string> LogLookup::offloaded_record(LogPosition position) {
  const auto found = offloaded_->record_at(position);
  if (found && found->block) return std::string(found->bytes());
  if (found)
    return make_error(ErrorCode::kNotFound, fmt::format("no record at position {}", position.v));
  need(found.error());
  return make_error(ErrorCode::kBusy, "not in memory");
}

std::optional<tier::MessagePlace> LogLookup::find_offloaded(Question question,
                                                            const Search& search) {
  if (use_ == BucketUse::kNever) return std::nullopt;
  if (const auto known = places_.find(question); known != places_.end()) return known->second;
  const auto found = search(*offloaded_);
  if (!found) need(found.error());
  // "Not found" is not cached, because more messages may be offloaded before the handler runs
  // again.
  if (!found || !*found) return std::nullopt;
  return places_[std::move(question)] = **found;
}

bool LogLookup::need(const tier::Piece& piece) {
  if (use_ == BucketUse::kNever ||
      (use_ == BucketUse::kIfAvailable && !offloaded_->cache().is_worth_waiting_for(piece))) {
    return false;
  }
  if (pieces_.size() < kRoundPiecesMax) pieces_.try_emplace(tier::key_of(piece), piece);
  return true;
}

void LogLookup::note_failure(const Error& error) {
  if (use_ == BucketUse::kRequired) {
    failure_ = error;
  } else {
    use_ = BucketUse::kNever;
  }
}

bool LogLookup::note(const replog::Log::Missing& missing) {
  const auto fetched = fetched_.find(missing);
  if (fetched != fetched_.end() && fetched->second >= kFetchesMax) return false;
  missing_.insert(missing);
  return true;
}

void LogLookup::run(std::shared_ptr<Round> round) {
  LogLookup& lookup = round->lookup;
  lookup.missing_.clear();
  lookup.pieces_.clear();
  round->pass(lookup);
  if (lookup.complete() || lookup.failure_) return;
  if (lookup.deferral_) {
    --lookup.deferrals_left_;
    return std::exchange(lookup.deferral_, {})([round] { run(round); });
  }
  std::vector<replog::Log::Missing> now;
  std::size_t bytes = 0;
  for (const replog::Log::Missing& range : lookup.missing_) {
    if (!now.empty() && bytes + range.size > kRoundBytesMax) break;
    // LogReader loads aligned blocks of the log file, so allow for one extra block.
    bytes += range.size + replog::LogReader::kBlockBytes;
    now.push_back(range);
  }
  round->waiting = now.size() + lookup.pieces_.size();
  for (const auto& [key, piece] : lookup.pieces_) {
    if (++lookup.pieces_fetched_[key] > kPieceFetchesMax) {
      lookup.note_failure(
          {ErrorCode::kBusy, numbered(Cause::kBusy, "too many offloaded messages are being read")});
    }
    lookup.offloaded_->cache().fetch(piece, [round](const Result<void>& fetched) {
      if (!fetched) round->lookup.note_failure(fetched.error());
      if (--round->waiting == 0) run(round);
    });
  }
  for (const replog::Log::Missing& range : now) {
    ++lookup.fetched_[range];
    lookup.log_.fetch(range.position, range.size, [round] {
      if (--round->waiting == 0) run(round);
    });
  }
}

void look_up(LogLookup lookup, std::move_only_function<void(LogLookup&)> pass) {
  LogLookup::run(std::make_shared<LogLookup::Round>(std::move(lookup), std::move(pass)));
}

}  // namespace gantry::broker
