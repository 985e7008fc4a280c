// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/recovery_schedule.h"

#include <deque>

#include "errors/cause.h"
#include "logging/log.h"
#include "replog/log_repair.h"
#include "storage/own_lineage.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::int64_t kPruneOnlySeconds = 600, kPruneRetrySeconds = 10;
// The most log files that are open at once for writing a recovery point. The number is small,
// because deleting a file does not free its disk space while the file is open.
constexpr std::size_t kFilesPerPoint = 3;
// A recovery point that needs too many log files waits this long for some to be offloaded. It then
// has less to copy.
constexpr std::int64_t kBacklogWaitUs = 20'000'000;
constexpr std::int64_t kOverdueIntervals = 5, kOverdueSecondsMin = 20;

// Frees each piece as soon as it is copied.
std::string join_pieces(std::deque<std::string>& pieces) {
  std::size_t size = 0;
  for (const std::string& piece : pieces) size += piece.size();
  std::string whole;
  whole.reserve(size);
  for (; !pieces.empty(); pieces.pop_front()) whole += pieces.front();
  return whole;
}

backup::QueueEnds without_zeros(backup::QueueEnds ends) {
  for (auto& [topic, queues] : ends.topics)
    std::erase_if(queues, [](const auto& queue) { return queue.second == 0; });
  std::erase_if(ends.topics, [](const auto& topic) { return topic.second.empty(); });
  return ends;
}

}  // namespace

void RecoverySchedule::begin_term(std::stop_token term_end) {
  term_end_ = std::move(term_end);
  writer_.reset();
  pending_begin_ = {};
  last_us_.reset();
  due_since_us_.reset();
  oldest_end_ = LogPosition(0);
  stranded_.clear();
  up_to_date_ms_ = 0;
  term_begin_ms_ = context_.clock.wall_ms();
  error_.clear();
}

std::int64_t RecoverySchedule::interval_s() const {
  const std::int64_t own = context_.config.tier_recovery_interval_s;
  return own > 0 ? own : settings_.effective().value_or(state::TierSettings()).recovery_interval_s;
}

void RecoverySchedule::describe(protocol::TierStatus& status) const {
  status.recovery_point_ms = up_to_date_ms_;
  for (const backup::RecoveryPoint& point : stranded_)
    status.stranded_points.push_back({status.lineage, point.manifest, point.made_ms});
  if (!error_.empty()) status.error = error_;
  const std::int64_t interval = interval_s();
  if (interval == 0) return;
  const std::int64_t since_ms = up_to_date_ms_ > 0 ? up_to_date_ms_ : term_begin_ms_;
  status.recovery_age_ms = std::max<std::int64_t>(0, context_.clock.wall_ms() - since_ms);
  status.recovery_overdue =
      status.recovery_age_ms > 1000 * std::max(kOverdueSecondsMin, kOverdueIntervals * interval);
}

template <class Work, class Then>
void RecoverySchedule::run(Work work, Then then) {
  is_busy_ = true;
  if (!worker_) worker_ = context_.loop.make_worker("tier-recovery");
  worker_->post([this, &loop = context_.loop, writer = writer_, stop = term_end_,
                 work = std::move(work), then = std::move(then),
                 owner = lifetime_.watch()]() mutable {
    loop.post(owner.guard([this, stop, result = work(*writer), then = std::move(then)]() mutable {
      is_busy_ = false;
      if (!stop.stop_requested()) then(result);
    }));
  });
}

LogPosition RecoverySchedule::dedup_begin() const {
  const storage::DedupEntry* const oldest = context_.storage.dedup().window().oldest();
  return oldest == nullptr ? context_.storage.log().committed() : oldest->position;
}

// Returns the log range for the next recovery point.
RecoverySchedule::Writer::Range RecoverySchedule::range() {
  const state::StateMachine& state = context_.storage.state();
  const replog::Log& log = context_.storage.log();
  const LogPosition local = std::max(log.begin(), state.trim_position()), end = log.committed();
  const LogPosition begin = std::max(local, log.files().file_start(state.tier().offloaded_end()));
  const LogPosition pending =
      std::min(pending_begin_.find(context_.storage.queues(), context_.storage.state(),
                                   context_.storage.log().committed()),
               dedup_begin());
  return {std::clamp(pending, local, begin), begin, end};
}

RecoverySchedule::Writer::Source RecoverySchedule::source_of(
    const Writer::Range& range, std::span<const LogPosition> files) const {
  const replog::Log& log = context_.storage.log();
  Writer::Source source{range,
                        {context_.storage.state(), dedup_begin()},
                        context_.storage.log_repair().accepted_losses()};
  for (const LogPosition file : files) {
    source.files.emplace(file,
                         Writer::File{log.files().share(file, file + 1), {log, file, file + 1}});
  }
  return source;
}

void RecoverySchedule::step() {
  const std::int64_t interval = interval_s(), now_us = context_.clock.steady_us();
  // Until pruning has succeeded, no expired segment may be deleted.
  const std::int64_t prune_s = error_.empty() ? kPruneOnlySeconds : kPruneRetrySeconds;
  if (is_busy_ ||
      (last_us_ && now_us - *last_us_ < 1'000'000 * (interval > 0 ? interval : prune_s)))
    return;
  if (!writer_)
    writer_ = std::make_shared<Writer>(open_(), context_.storage.log().file_bytes(), term_end_);
  if (!due_since_us_) due_since_us_ = now_us;
  if (interval > 0) return advance();
  if (!settings_.effective()) return;
  last_us_ = now_us;
  prune("");
}

void RecoverySchedule::advance() {
  const auto go_on = [this](const Result<void>& done) { done ? advance() : fail(done.error()); };
  if (!writer_->is_loaded()) return run([](Writer& writer) { return writer.load(); }, go_on);
  if (const auto piece = writer_->piece_to_compare()) return adopt(*piece);
  const Writer::Range wanted = range();
  if (context_.storage.state().applied() > wanted.end) return;
  const std::vector<LogPosition> files = writer_->files_to_read(wanted);
  if (files.size() <= kFilesPerPoint) return write(source_of(wanted, files));
  // There are too many log files to open at once, so copy one per call.
  // Start with offloaded files, from which only the records still needed are extracted.
  // Then go from newest to oldest, which gives old files time to be offloaded.
  const bool extracts = files.front() < wanted.begin;
  if (!extracts && context_.clock.steady_us() - due_since_us_.value_or(0) < kBacklogWaitUs) return;
  const std::size_t next = extracts ? 0 : files.size() - 2;
  run([source = source_of(wanted, {&files[next], 1})](
          Writer& writer) mutable { return writer.read_files(source); },
      go_on);
}

void RecoverySchedule::adopt(const backup::Piece& piece) {
  const replog::Log& log = context_.storage.log();
  const LogPosition from(piece.position), to(piece.end());
  run(
      [file = from >= log.begin() && to <= log.committed() ? log.files().share(from, to)
                                                           : nullptr](Writer& writer) mutable {
        writer.adopt(std::exchange(file, nullptr).get());
        return writer.newest() == nullptr ? 0 : writer.newest()->made_ms;
      },
      [this](std::int64_t made_ms) {
        up_to_date_ms_ = made_ms;
        advance();
      });
}

void RecoverySchedule::write(Writer::Source source) {
  storage::StoreView& storage = context_.storage;
  const LogPosition end = source.range.end;
  last_us_ = context_.clock.steady_us();
  const auto written = [this, now_ms = context_.clock.wall_ms()](const Result<void>& done) {
    if (!done) return fail(done.error());
    up_to_date_ms_ = now_ms;
    prune("");
  };
  if (writer_->newest() != nullptr && writer_->newest()->state.position == end.v)
    return written({});
  const bool needs_ends =
      source.range.begin > std::max(storage.log().begin(), storage.state().trim_position());
  if (needs_ends) storage.queues().begin_ends();
  backup::Manifest manifest;
  manifest.made_ms = context_.clock.wall_ms();
  manifest.term = storage.log().term().v;
  manifest.membership = storage.raft().membership().encode();
  manifest.set_terms(storage::terms_to_store(storage));
  store_.advance_state();
  oldest_end_ = std::min(oldest_end_, end);
  const auto encoder =
      std::make_shared<state::StateEncoder>(storage.state(), storage.state().applied());
  const auto pieces = std::make_shared<std::deque<std::string>>(1);
  const auto encode = [encoder, pieces](WorkBudget& budget) {
    return encoder->encode(budget, [&](std::string_view bytes) {
      constexpr std::size_t kPieceBytes = 64U << 10;  // a longer string takes long to grow
      (pieces->back().size() < kPieceBytes ? pieces->back() : pieces->emplace_back()).append(bytes);
    });
  };
  const auto ends = std::make_shared<std::optional<backup::QueueEnds>>();
  const auto copy_ends = [&queues = storage.queues(), needs_ends, ends](WorkBudget& budget) {
    if (!queues.gather_ends(budget)) return false;
    if (needs_ends) *ends = {queues.take_ends()};
    return true;
  };
  auto upload = [source = std::move(source), manifest = std::move(manifest), ends,
                 pieces](Writer& writer) mutable -> Result<void> {
    const std::string snapshot = join_pieces(*pieces);
    GANTRY_TRY(writer.read_files(source));
    return writer.finish(source, std::move(manifest), snapshot,
                         std::exchange(*ends, std::nullopt).transform(without_zeros));
  };
  is_busy_ = true;
  encoding_.start({copy_ends, encode},
                  [this, stop = term_end_, upload = std::move(upload), written]() mutable {
                    is_busy_ = false;
                    if (!stop.stop_requested()) run(std::move(upload), written);
                  });
}

// Records the failure to write a recovery point. Old recovery points are still deleted, because if
// the cause is a full bucket, that makes room for the next attempt.
void RecoverySchedule::fail(const Error& error) {
  if (const auto& damage = writer_->damage())
    context_.storage.log_repair().report_damage(damage->from, damage->to);
  last_us_ = context_.clock.steady_us();
  error_ = numbered(Cause::kBucketFails, error.message);
  prune(error_);
}

void RecoverySchedule::prune(std::string write_error) {
  due_since_us_.reset();
  const auto settings = settings_.effective();
  const std::int64_t now_ms = context_.clock.wall_ms();
  const backup::PointRetention retention{
      now_ms, settings ? now_ms - 1000 * settings->delete_after_s : 0, interval_s() > 0};
  run([retention, live = storage::committed_lineage(context_.storage)](
          Writer& writer) { return writer.prune(live, retention); },
      [this, retention,
       write_error = std::move(write_error)](const Result<backup::KeptPoints>& kept) {
        error_ = kept || !write_error.empty() ? write_error
                                              : numbered(Cause::kBucketFails, kept.error().message);
        static RateLimit limit(30'000);
        if (!error_.empty()) kLog.error(limit, "writing a recovery point has failed: {}", error_);
        if (!kept) return;
        stranded_ = kept->stranded;
        const auto& own = kept->own;
        oldest_end_ =
            own.empty() ? LogPosition(retention.keeps_newest ? 0 : INT64_MAX) : own.front().end;
        up_to_date_ms_ = own.empty() ? 0 : up_to_date_ms_ > 0 ? up_to_date_ms_ : own.back().made_ms;
      });
}

}  // namespace gantry::broker
