// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/recovery_schedule.h"

#include "errors/cause.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::int64_t kPruneOnlySeconds = 3600;

}  // namespace

void RecoverySchedule::begin_term(std::stop_token term_end) {
  term_end_ = std::move(term_end);
  writer_.reset();
  last_us_.reset();
  written_end_ = oldest_end_ = LogPosition(0);
  up_to_date_ms_ = 0;
  error_.clear();
}

Result<std::optional<backup::RecoveryPointWriter::Source>> RecoverySchedule::take_source() const {
  storage::Storage& storage = context_.storage;
  const replog::Log& log = storage.log();
  const LogPosition begin = std::max(log.begin(), storage.state().trim_position()),
                    end = log.committed();
  if (context_.config.tier_recovery_interval_s == 0 || end == written_end_) return std::nullopt;
  if (storage.state().applied() > end) return make_error(ErrorCode::kBusy, "the log is incomplete");
  storage.state().advance(end);
  return backup::RecoveryPointWriter::Source{
      .files = log.files().share(begin, end),
      .begin = begin,
      .end = end,
      .snapshot = storage.state().serialize_snapshot(),
      .term = log.term(),
      .membership = storage.replica().core().membership().encode(),
      .now_ms = context_.clock.wall_ms()};
}

void RecoverySchedule::step(const std::function<std::unique_ptr<bucket::Bucket>()>& open) {
  const std::int64_t interval_s = context_.config.tier_recovery_interval_s;
  const std::int64_t now_us = context_.clock.steady_us(), now_ms = context_.clock.wall_ms();
  if (is_busy_ || (last_us_ && now_us - *last_us_ <
                                   1'000'000 * (interval_s > 0 ? interval_s : kPruneOnlySeconds))) {
    return;
  }
  auto source = take_source();
  if (!source) return;
  is_busy_ = true;
  last_us_ = now_us;
  if (!writer_) writer_ = std::make_shared<backup::RecoveryPointWriter>(open());
  if (!worker_) worker_ = context_.loop.make_worker("tier-recovery");

  auto finish =
      lifetime_.guard([this, stop = term_end_, end = context_.storage.log().committed(), now_ms,
                       interval_s](const Result<std::optional<LogPosition>>& oldest) {
        is_busy_ = false;
        if (stop.stop_requested()) return;
        error_ = oldest ? "" : numbered(Cause::kBucketFails, oldest.error().message);
        static RateLimit limit(30'000);
        if (!oldest) return kLog.error(limit, "writing a recovery point has failed: {}", error_);
        oldest_end_ = oldest->value_or(LogPosition(interval_s == 0 ? INT64_MAX : 0));
        if (interval_s == 0) return;
        written_end_ = end;
        up_to_date_ms_ = now_ms;
      });
  if (interval_s > 0) oldest_end_ = std::min(oldest_end_, context_.storage.log().committed());
  worker_->post([&loop = context_.loop, writer = writer_, source = *std::move(source),
                 stop = term_end_, since_ms = now_ms - 1000 * context_.config.tier_delete_after_s,
                 keeps_newest = interval_s > 0, finish = std::move(finish)]() mutable {
    const Result<void> written = source ? writer->write(*source, stop) : Result<void>();
    auto oldest =
        written ? writer->prune(since_ms, keeps_newest) : std::unexpected(written.error());
    loop.post(
        [oldest = std::move(oldest), finish = std::move(finish)]() mutable { finish(oldest); });
  });
}

}  // namespace gantry::broker
