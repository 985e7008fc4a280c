// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/feed_follower.h"

#include <fmt/core.h>

#include "base/rare_branch.h"
#include "lineage/deletion.h"
#include "protocol/request_fields.h"
#include "replog/log_repair.h"

namespace gantry::broker {
namespace {

// Each request brings up to 1 MiB, so this sustains 160 MB/s over a round trip of 200 ms.
constexpr int kFeedWindow = 32;
constexpr std::size_t kPartialBytesMax = 64U << 20;
// A request waits for those before it, so silence detects a broken feed instead of its timeout.
constexpr std::chrono::minutes kFeedRequestTimeout{10};
constexpr std::int64_t kFeedSilenceUs = 15'000'000;
constexpr std::int64_t kReopenUs = 200'000, kCompareAgainUs = 1'000'000, kAvoidSourceUs = 5'000'000;

}  // namespace

// After a snapshot, the state is ahead of the log, so it can lie beyond a fork that the log has not
// reached.
bool FeedFollower::state_may_differ(const raft::Membership& membership) const {
  return storage_.state().applied() > storage_.log().end() &&
         membership.recoveries != storage_.replica().committed_membership().recoveries;
}

// A rejoin replays the kept log, and a replay cannot wait for a repair. Each call continues the
// check.
bool FeedFollower::is_kept_log_intact() {
  constexpr std::int64_t kFilesAtOnce = 32;
  replog::LogRepair& repair = storage_.log_repair();
  if (repair.is_pending(kept_from_, kept_to_)) return false;
  const LogPosition from = std::max(kept_from_, checked_to_);
  if (from >= kept_to_) return true;
  checked_to_ = std::min(kept_to_, from + kFilesAtOnce * storage_.log().file_bytes());
  repair.report_damage(from, checked_to_);
  return false;
}

// A snapshot replaces this log. The source must continue all of it that is not in a saved surplus.
bool FeedFollower::may_discard_log(const protocol::OpenedFeed& opened) const {
  const LogPosition common(opened.common);
  const bool is_continued = feed_.saved_from
                                ? common >= *feed_.saved_from
                                : common == storage_.log().end() && !role().is_fenced();
  using enum lineage::Relation::Kind;
  return lineage::may_delete({lineage::Successor{{is_continued ? kContinues : kDiverged, common}}})
      .has_value();
}

void FeedFollower::follow(const SitePeer& source, Consent consent) {
  const std::int64_t now_us = context_.clock.steady_us();
  if (feed_.id == source.member.id) {
    if (now_us > feed_.silent_after_us) fail({ErrorCode::kTimeout, "the feed is silent"});
    return;
  }
  close();
  const replog::Log& log = storage_.log();
  // New records would pile up in memory while older ones are applied from the disk.
  const bool is_replaying =
      log.committed() < log.end() && !role().is_fenced() && !role().is_outdated();
  if (now_us < retry_us_ || is_replaying) return;
  if (fork_ && consent != Consent::kNone) {
    const auto is_saved = surplus_.save(*fork_, consent == Consent::kRejoinWithLoss);
    if (!is_saved) {
      problem_ = "the surplus cannot be saved: " + is_saved.error().message;
      retry_us_ = now_us + kAvoidSourceUs;
    }
    if (!is_saved.value_or(false)) return;
    if (is_kept_log_intact()) feed_.saved_from = fork_;
  }
  feed_.id = source.member.id;
  feed_.address = source.address;
  feed_.is_local = source.is_local;
  auto request =
      make_request(protocol::RequestCode::kOpenFeed,
                   protocol::OpenFeedHeader{
                       log.begin().v, log.end().v, lineage::encode_terms(dated_terms(storage_)),
                       storage_.state().applied().v,
                       feed_.saved_from || (!fork_ && state_may_differ(source.membership))});
  request.body = storage_.replica().committed_membership().encode();
  call(std::move(request), &FeedFollower::on_opened);
}

void FeedFollower::close() {
  if (feed_.id.empty()) return;
  ++feed_number_;
  const Feed feed = std::exchange(feed_, {});
  clients_.to(feed.is_local).close(feed.address, "the feed has ended");
}

void FeedFollower::reset() {
  close();
  fork_.reset();
  surplus_.reset();
  problem_.clear();
}

void FeedFollower::call(protocol::Command request, Handler handler) {
  feed_.silent_after_us = context_.clock.steady_us() + kFeedSilenceUs;
  clients_.to(feed_.is_local)
      .call(feed_.address, std::move(request), kFeedRequestTimeout,
            lifetime_.guard(
                [this, handler, number = feed_number_](Result<protocol::Command> received) {
                  if (number != feed_number_) return;
                  auto response = successful(std::move(received));
                  if (!response) return fail(response.error());
                  if (const auto handled = (this->*handler)(*response); !handled)
                    fail(handled.error());
                }));
}

void FeedFollower::request_next() {
  call(
      protocol::Command::request(protocol::to_int(protocol::RequestCode::kReadFeed)),
      feed_.opened.snapshot_bytes > 0 ? &FeedFollower::on_snapshot_piece : &FeedFollower::on_range);
}

void FeedFollower::fail(const Error& error) {
  const std::int64_t now_us = context_.clock.steady_us();
  const bool is_transient = error.code == ErrorCode::kBusy || error.code == ErrorCode::kUnavailable;
  retry_us_ = now_us + (is_transient ? kReopenUs : kCompareAgainUs);
  if (!is_transient) {
    problem_ = fmt::format("copying from {} fails: {}", feed_.address, error.message);
    failed_source_ = feed_.id;
    failed_until_us_ = now_us + kAvoidSourceUs;
  }
  close();
}

Result<void> FeedFollower::on_opened(protocol::Command& response) {
  const auto opened = protocol::read_fields<protocol::OpenedFeed>(protocol::to_view(response));
  const auto membership = raft::Membership::decode(response.body);
  const replog::Log& log = storage_.log();
  if (!opened || !membership || opened->common < 0 || opened->common > log.end().v ||
      opened->begin < 0 || opened->begin % log.file_bytes() != 0 ||
      (opened->kept != opened->begin &&
       (opened->kept != opened->common || opened->begin < log.begin().v))) {
    return make_error(ErrorCode::kCorrupt, "the feed's description is malformed");
  }
  const LogPosition common(opened->common);
  const bool has_snapshot = opened->snapshot_bytes > 0;
  if (common == log.end() && !role().is_fenced()) {
    fork_.reset();
    feed_.saved_from.reset();
    surplus_.reset();
  }
  if (!may_discard_log(*opened) || (feed_.saved_from && !has_snapshot)) {
    kept_from_ = LogPosition(opened->begin);
    kept_to_ = LogPosition(opened->kept);
    fork_era_ = membership->era().id;
    if (!fork_) checked_to_ = kept_from_;
    if (std::exchange(fork_, common) == common)
      retry_us_ = context_.clock.steady_us() + kCompareAgainUs;
    problem_.clear();
    close();
    return {};
  }
  if (has_snapshot && opened->level > storage_.state().supported_level()) {
    return make_error(
        ErrorCode::kUnsupported,
        fmt::format("its snapshot has feature level {}: upgrade this site", opened->level));
  }
  feed_.opened = *opened;
  feed_.membership = *membership;
  if (has_snapshot) feed_.snapshot = storage_.make_spool();
  for (int count = 0; count < kFeedWindow; ++count) request_next();
  return {};
}

Result<void> FeedFollower::on_snapshot_piece(protocol::Command& response) {
  const protocol::OpenedFeed& opened = feed_.opened;
  feed_.snapshot.append(response.body);
  GANTRY_TRY(feed_.snapshot.status());
  if (feed_.snapshot.size() < opened.snapshot_bytes) {
    request_next();
    return {};
  }
  auto epochs = decode_epochs(opened.epochs);
  if (!epochs || feed_.snapshot.checksum() != opened.snapshot_checksum)
    return make_error(ErrorCode::kCorrupt, "the snapshot is corrupt");
  // A checkpoint can have trimmed the log since the feed was opened.
  if (opened.kept > opened.begin && opened.begin < storage_.log().begin().v)
    return make_error(ErrorCode::kBusy, "the log was trimmed");
  if (opened.kept > opened.begin) note_rare<"a rejoin keeps the log before the fork">();
  served_.close_all();
  role().install({feed_.membership, LogPosition(opened.begin), LogPosition(opened.kept),
                  *std::move(epochs), feed_.snapshot});
  fresh_ = {};
  reset();
  changed_();
  return {};
}

Result<void> FeedFollower::on_range(protocol::Command& response) {
  request_next();
  if (!response.find("to")) {
    feed_.partial += response.body;
    if (feed_.partial.size() <= kPartialBytesMax) return {};
  }
  if (!feed_.partial.empty()) response.body.insert(0, std::exchange(feed_.partial, {}));
  const auto range =
      GANTRY_TRY(protocol::read_fields<protocol::FeedRange>(protocol::to_view(response)));
  const auto epochs = decode_epochs(range.epochs);
  const auto membership = decode_membership(range.membership);
  if (!epochs || !membership || range.from != storage_.log().end().v || range.to < range.from)
    return make_error(ErrorCode::kCorrupt, "a range does not continue the log");
  if (!range.membership.empty()) feed_.membership = *membership;
  if (state_may_differ(feed_.membership))
    return make_error(ErrorCode::kBusy, "the state needs a new snapshot");
  const bool is_new_membership = feed_.membership != storage_.replica().committed_membership();
  role().follow(feed_.membership, static_cast<std::int32_t>(range.level));
  std::int64_t as_of_ms = range.as_of_ms;
  if (range.to > range.from) {
    const auto stored_ms = GANTRY_TRY(role().accept(response.body, LogPosition(range.to), *epochs));
    if (as_of_ms == 0) as_of_ms = stored_ms;
  }
  fresh_.primary_end = LogPosition(range.end);
  if (as_of_ms > 0) fresh_.as_of_ms = as_of_ms;
  feed_.is_flowing = true;
  problem_.clear();
  if (is_new_membership || role().is_called()) changed_();
  return {};
}

}  // namespace gantry::broker
