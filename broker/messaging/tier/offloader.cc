// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/offloader.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/common/memory_shares.h"
#include "broker/messaging/offset/queue_bounds.h"
#include "broker/messaging/retention/retention.h"
#include "broker/messaging/tier/local_damage.h"
#include "errors/cause.h"
#include "logging/log.h"
#include "replog/hard_state.h"
#include "replog/log_repair.h"
#include "runtime/process_limits.h"
#include "tier/erased_segments.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::int64_t kJobRetryUs = 5'000'000, kReclaimPeriodUs = 60'000'000;
constexpr std::size_t kDeletionsAtOnce = 16, kStartsPerCommand = 2000;

std::string reserve_folder(const std::string& lineage) { return lineage + "/reserve/"; }

std::size_t builder_bytes() {
  return segment_builder_bytes(runtime::process_limits().memory_bytes);
}

}  // namespace

void Offloader::begin_term(std::stop_token term_end) {
  term_end_ = std::move(term_end);
  failures_ = {};
  space_ = {};
  reserve_pieces_ = 0;
  has_erased_former_points_ = false;
  damage_.clear();
  plan_ = {};
  is_collection_due_ = true;
}

const std::string& Offloader::error() const {
  for (const Failure& failure : failures_) {
    if (!failure.error.empty()) return failure.error;
  }
  return damage_;
}

std::int64_t Offloader::pending_bytes() const {
  const replog::Log& log = context_.storage.log();
  const LogPosition safe = std::min(log.committed(), log.durable());
  const LogPosition from = upload_start(context_.storage);
  return catalog().is_enabled() ? std::max<std::int64_t>(0, safe - safe.v % log.file_bytes() - from)
                                : 0;
}

template <class Work, class Then>
void Offloader::run(Work work, Then then) {
  if (!worker_) worker_ = context_.loop.make_worker("tier-upload");
  worker_->post([this, &loop = context_.loop, claim = claim(), stop = term_end_,
                 work = std::move(work), then = std::move(then),
                 owner = lifetime_.watch()]() mutable {
    const Result<bool> owns = tier::claim_prefix(bucket_, claim);
    auto result = owns ? work(*owns, stop) : std::unexpected(owns.error());
    loop.post(owner.guard(
        [this, stop, owns, result = std::move(result), then = std::move(then)]() mutable {
          if (stop.stop_requested()) return finish({});
          note_space(owns.has_value(), result ? nullptr : &result.error());
          if (!result) return finish(std::unexpected(std::move(result).error()));
          failures_[job_] = {};
          then(*std::move(result));
        }));
  });
}

void Offloader::note_space(bool is_reachable, const Error* error) {
  if (!is_reachable || (error == nullptr && job_ == kUpload)) return space_.note_upload_or_outage();
  if (error == nullptr || error->code == ErrorCode::kCorrupt ||
      (job_ != kUpload && job_ != kCollect))
    return;
  if (job_ == kCollect && space_.is_full()) space_.note_failed_rewrite();
  if (job_ == kCollect && !space_.is_full()) is_collection_due_ = true;
  space_.note_refusal();
}

void Offloader::commit(Change change, std::move_only_function<void()> then) {
  change.passed_ms = context_.storage.store_time().passed_ms();
  context_.storage.proposals().change_tier(
      change,
      lifetime_.guard([this, stop = term_end_, replaces = change.kind == Change::Kind::kReplace,
                       then = std::move(then)](const Result<void>& applied) mutable {
        if (stop.stop_requested()) return finish({});
        if (replaces) last_replaced_at_ = context_.storage.log().end();
        applied&& then ? then() : finish(applied);
      }));
}

void Offloader::finish(const Result<void>& outcome) {
  is_busy_ = false;
  const std::optional<LogPosition> segment = std::exchange(collecting_, std::nullopt);
  if (outcome) return context_.loop.post(lifetime_.guard([this] { step(); }));
  const Error& error = outcome.error();
  if (segment) plan_.retry_later(*segment);
  if (cause_of(error) == Cause::kDamagedSegment) {
    damage_ = error.message;
  } else {
    failures_[job_] = {numbered(Cause::kBucketFails, error.message),
                       context_.clock.steady_us() + kJobRetryUs};
  }
  static RateLimit limit(30'000);
  kLog.error(limit, "tiered storage has failed, and tries again: {}", this->error());
}

void Offloader::step() {
  if (is_busy_ || !term_end_.stop_possible() || term_end_.stop_requested() ||
      !context_.storage.accepting()) {
    return;
  }
  is_busy_ = true;
  if (!start_job()) is_busy_ = false;
}

bool Offloader::try_job(Job job, const std::function<bool()>& start) {
  if (context_.clock.steady_us() < failures_[job].retry_us) return false;
  job_ = job;
  if (start()) return true;
  if (job != kCollect || !plan_.has_failures()) failures_[job] = {};
  return false;
}

// Uploads come before rewrites, except when only rewrites can make room for them.
bool Offloader::start_job() {
  if (try_job(kCatalog, [this] { return update_catalog(); })) return true;
  if (!catalog().is_enabled() || !with_.prefix.may_write()) return false;
  const bool may_clean = with_.prefix.rights().own && with_.staged.is_done();
  const auto settings = may_clean ? with_.settings.effective() : std::nullopt;
  const auto deletes = [&] {
    return settings && (erase_former_points(*settings) || delete_garbage(*settings));
  };
  const auto collects = [&] { return settings && collect_segment(*settings); };
  const auto uploads = [this] {
    if (pending_bytes() == 0 || upload_awaits_repair(context_.storage)) return false;
    upload();
    return true;
  };
  return try_job(kDelete, deletes) || (space_.is_reclaiming() && try_job(kCollect, collects)) ||
         try_job(kUpload, uploads) || try_job(kCollect, collects) ||
         try_job(kReserve, [this] { return fill_reserve(); });
}

bool Offloader::update_catalog() {
  const bool has_place = !context_.config.tier_place.empty();
  if (!catalog().is_enabled()) return has_place && enable();
  if (!catalog().open_uploads().empty()) {
    commit({.kind = Change::Kind::kAbandon});
    return true;
  }
  if (has_place || !catalog().segments().empty()) return false;
  commit({.kind = Change::Kind::kDisable});
  return true;
}

// From now on, a queue begins at its topic's start, and no longer at its first local message.
bool Offloader::enable() {
  storage::Storage& storage = context_.storage;
  const state::StateMachine& state = storage.state();
  if (state.feature_level() < state::kHistoryLevel || storage.is_importing() ||
      !state.topics().knows_all_begins()) {
    return false;
  }
  const LogPosition begin = storage.log().begin();
  state::TopicStarts starts;
  std::size_t queues = 0;
  for (const protocol::TopicConfig* const topic : state.topics().all()) {
    state::TopicStart start{std::max(begin, *state.topics().begin(topic->topic_name)), {}};
    for (const std::int32_t id : storage.queues().queue_ids(topic->topic_name)) {
      const QueueOffset min = storage.queues().find(topic->topic_name, id)->min();
      if (min.v > 0) start.offsets[id] = min;
    }
    if (begin.v == 0 || start.offsets.empty() || !is_offloaded_topic(topic->topic_name)) continue;
    queues += start.offsets.size();
    starts.emplace_back(topic->topic_name, std::move(start));
    if (queues < kStartsPerCommand) continue;
    storage.proposals().set_topic_starts(std::exchange(starts, {}), {});
    queues = 0;
  }
  if (!starts.empty()) storage.proposals().set_topic_starts(starts, {});
  kLog.info("tiered storage is enabled place={} from={}", context_.config.tier_place, begin.v);
  commit({Change::Kind::kEnable, {replog::make_member_uuid()}, begin});
  return true;
}

void Offloader::write_segment(Change change, Write write) {
  const std::string upload =
      fmt::format("{}/segments/{}-{}", claim().lineages.back(), context_.storage.log().term().v,
                  replog::make_member_uuid());
  commit({Change::Kind::kOpen, {upload}},
         [this, upload, change = std::move(change), write = std::move(write)]() mutable {
           run([upload, write = std::move(write)](
                   bool, const std::stop_token& stop) mutable { return write(upload, stop); },
               [this, change](state::Segment segment) mutable {
                 change.segment = std::move(segment);
                 commit(std::move(change), [this] {
                   finish({});
                   context_.loop.post(lifetime_.guard([this] {
                     if (!term_end_.stop_requested()) context_.retention->run(false);
                   }));
                 });
               });
         });
}

tier::LogUpload Offloader::plan_upload() const {
  storage::Storage& storage = context_.storage;
  const replog::Log& log = storage.log();
  tier::LogUpload job{.log = {log, log.begin(), log.committed()},
                      .from = upload_start(storage),
                      .accepted_losses = storage.log_repair().accepted_losses(),
                      .repeated = storage.queues().repeated(),
                      .memory_bytes = builder_bytes()};
  const state::TopicTable& topics = storage.state().topics();
  for (const protocol::TopicConfig* const topic : topics.all()) {
    const std::string& name = topic->topic_name;
    if (!is_offloaded_topic(name)) continue;
    tier::LogUpload::Topic& entry = job.topics[name];
    entry.retained_from = topics.retained_from(name);
    for (const std::int32_t id : storage.queues().queue_ids(name)) {
      const index::ConsumeQueue& queue = *storage.queues().find(name, id);
      if (queue.max().v > 0) entry.queues.emplace(id, queue.view());
    }
  }
  return job;
}

void Offloader::upload() {
  storage::Storage& storage = context_.storage;
  if (upload_start(storage) < storage.log().begin()) return finish(recreate_lost_files(storage));
  write_segment({.kind = Change::Kind::kAdd, .position = catalog().offloaded_end()},
                [this, job = plan_upload(), owner = lifetime_.watch()](
                    const std::string& upload, const std::stop_token& stop) mutable {
                  job.upload = upload;
                  const LogPosition seen_at = job.log.end();
                  tier::FoundDamage damage;
                  auto segment = tier::upload_log(bucket_, std::move(job), damage, stop);
                  context_.loop.post(owner.guard([this, stop, seen_at, damage = std::move(damage)] {
                    if (!stop.stop_requested()) report_damage(context_.storage, damage, seen_at);
                  }));
                  return segment;
                });
}

// The former owners' recovery points and segments stay for tierDeleteAfter after the takeover.
bool Offloader::may_delete_inherited(const state::TierSettings& settings) const {
  const auto& since_ms = with_.prefix.rights().inherited_since_ms;
  return since_ms && with_.recovery.is_established() &&
         context_.clock.wall_ms() - *since_ms >= 1000 * settings.delete_after_s;
}

bool Offloader::erase_former_points(const state::TierSettings& settings) {
  if (has_erased_former_points_ || !may_delete_inherited(settings)) return false;
  run(
      [this, lineages = claim().lineages](bool owns, const std::stop_token&) -> Result<bool> {
        if (!owns)
          return make_error(ErrorCode::kConflict, Cause::kForeignBucket,
                            "tierPlace has another owner now");
        for (const std::string& lineage : std::span(lineages).first(lineages.size() - 1)) {
          const std::string folder = fmt::format("{}/{}/", lineage, backup::kRecoveryFolder);
          GANTRY_TRY(bucket_.remove_folder(folder + "points/"));
          GANTRY_TRY(bucket_.remove_folder(folder));
          GANTRY_TRY(bucket_.remove_folder(reserve_folder(lineage)));
        }
        return true;
      },
      [this](bool) {
        has_erased_former_points_ = true;
        finish({});
      });
  return true;
}

// The delay covers readers in flight, lagging followers, and late writes of a former leader. A full
// bucket takes no new recovery point, so there the garbage does not wait for one.
bool Offloader::delete_garbage(const state::TierSettings& settings) {
  const std::int64_t freed_before_ms =
      context_.storage.store_time().passed_ms() - 1000 * settings.delete_after_s;
  const LogPosition in_points_from = with_.recovery.oldest_end(),
                    durable = context_.storage.log().durable();
  const LogPosition freed_before = space_.is_full() ? durable : std::min(in_points_from, durable);
  const bool deletes_inherited = has_erased_former_points_ && may_delete_inherited(settings);
  const std::string own = claim().lineages.back();
  std::vector<state::TierGarbage> due;
  for (const state::TierGarbage& garbage : catalog().garbage()) {
    if (garbage.freed_ms > freed_before_ms || garbage.freed_at > freed_before ||
        due.size() == kDeletionsAtOnce)
      break;
    if (deletes_inherited || garbage.upload.starts_with(own + '/')) due.push_back(garbage);
  }
  if (due.empty()) return false;
  run(
      [this, due, own, marks_from = in_points_from](
          bool owns, const std::stop_token&) mutable -> Result<std::vector<std::string>> {
        std::vector<std::string> deleted;
        for (const state::TierGarbage& garbage : due) {
          if (!owns && !garbage.upload.starts_with(own + '/')) continue;
          GANTRY_TRY(bucket_.remove_folder(garbage.upload + '/'));
          deleted.push_back(garbage.upload);
          // Without the marker, a restore reports the segment as missing. Deletions must go on.
          if (garbage.freed_at > marks_from && !tier::mark_erased(bucket_, own, garbage)) {
            marks_from = LogPosition(INT64_MAX);
          }
        }
        return deleted;
      },
      [this, first_freed_at = due.front().freed_at](std::vector<std::string> deleted) {
        // Rewrites that did not fit are tried again when the space of earlier ones is free.
        if (first_freed_at <= last_replaced_at_)
          next_reclaim_us_ = failures_[kCollect].retry_us = 0;
        commit({Change::Kind::kForget, std::move(deleted)});
      });
  return true;
}

// Space for rewriting one segment when the bucket is full. It is at most a quarter of the segments.
bool Offloader::fill_reserve() {
  const std::int64_t file_bytes = context_.storage.log().file_bytes();
  const std::int64_t piece_bytes = std::min<std::int64_t>(4 << 20, file_bytes);
  if (space_.is_reclaiming() || reserve_pieces_ * piece_bytes >= file_bytes) return false;
  std::int64_t stored_bytes = 0;
  for (const state::Segment& segment : catalog().segments()) stored_bytes += segment.stored_bytes;
  if ((reserve_pieces_ + 1) * piece_bytes > stored_bytes / 4) return false;
  run(
      [this, piece_bytes,
       name = reserve_folder(claim().lineages.back()) + std::to_string(reserve_pieces_)](
          bool, const std::stop_token&) -> Result<bool> {
        auto exists = bucket_.has(name);
        if (exists && !*exists)
          GANTRY_TRY(bucket_.put(name, std::string(static_cast<std::size_t>(piece_bytes), '\0')));
        return exists;
      },
      [this](bool) {
        ++reserve_pieces_;
        finish({});
      });
  return true;
}

bool Offloader::collect_segment(const state::TierSettings& settings) {
  const std::int64_t erase_within_ms = 1000 * settings.erase_within_s;
  if (space_.is_reclaiming() && context_.clock.steady_us() >= next_reclaim_us_) {
    next_reclaim_us_ = context_.clock.steady_us() + kReclaimPeriodUs;
    space_.allow_rewrites();
    is_collection_due_ = true;
  }
  if (std::exchange(is_collection_due_, false)) {
    plan_.update(context_.storage.state(), context_.storage.store_time().passed_ms() -
                                               (space_.is_reclaiming() ? 0 : erase_within_ms));
  }
  const state::Segment* const next = plan_.take(catalog());
  if (next == nullptr) {
    if (plan_.has_failures()) return false;
    damage_.clear();
    space_.note_all_reclaimed();
    return false;
  }
  collecting_ = next->from;
  run(
      [this, segment = *next, retained = plan_.retained()](bool, const std::stop_token&) {
        return tier::measure_segment(bucket_, segment, *retained);
      },
      [this, segment = *next, erase_within_ms](const tier::SegmentUsage& usage) {
        decide_on(segment, usage, erase_within_ms);
      });
  return true;
}

void Offloader::decide_on(const state::Segment& segment, const tier::SegmentUsage& usage,
                          std::int64_t erase_within_ms) {
  if (!usage.has_dead_messages) return finish({});
  const Change replace{Change::Kind::kReplace, {segment.upload}};
  if (usage.live_bytes == 0) return commit(replace);
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  const std::int64_t dirty_ms = now_ms - segment.dirty_since_ms.value_or(now_ms);
  if (usage.dead_bytes <= usage.live_bytes / (space_.is_reclaiming() ? 8 : 1) &&
      dirty_ms < erase_within_ms) {
    return segment.dirty_since_ms ? finish({})
                                  : commit({Change::Kind::kMarkDirty, {segment.upload}});
  }
  if (!space_.may_rewrite()) {
    plan_.retry_later(segment.from);
    return finish({});
  }
  if (space_.is_full()) reserve_pieces_ = 0;
  write_segment(
      replace,
      [this, segment, retained = plan_.retained(),
       reserve = space_.is_full() ? reserve_folder(claim().lineages.back()) : ""](
          const std::string& upload, const std::stop_token& stop) -> Result<state::Segment> {
        if (!reserve.empty()) GANTRY_TRY(bucket_.remove_folder(reserve));
        auto rewritten =
            tier::rewrite_segment(bucket_, segment, *retained, upload, builder_bytes(), stop);
        if (rewritten && rewritten->parts > 0) GANTRY_TRY(tier::mark_rewrite(bucket_, *rewritten));
        return rewritten;
      });
}

}  // namespace gantry::broker
