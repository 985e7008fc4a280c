// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/offloader.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/common/memory_budgets.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/tier/local_damage.h"
#include "errors/cause.h"
#include "logging/log.h"
#include "replog/hard_state.h"
#include "replog/log_repair.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::int64_t kJobRetryUs = 5'000'000;
constexpr std::size_t kStartsPerCommand = 2000;

// Both sites choose the same id. A standby that is promoted before it has copied the start of
// tiering can therefore take the prefix over.
std::string first_lineage_id(storage::StoreView& storage) {
  const std::string& origin = storage.raft().membership().origin;
  return origin.empty() ? replog::make_member_uuid() : origin;
}

}  // namespace

std::size_t Offloader::builder_bytes() {
  return segment_builder_bytes(runtime::process_limits().memory_bytes);
}

void Offloader::begin_term(std::stop_token term_end) {
  term_end_ = std::move(term_end);
  failures_ = {};
  space_ = {};
  reserve_pieces_ = 0;
  has_erased_former_points_ = false;
  stranded_.clear();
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
        // The log rejects commands before the end of the term is announced, and during a leadership
        // transfer. That is no failure of the bucket, and whoever leads next repeats the job.
        if (!applied && applied.error().code == ErrorCode::kUnavailable) return finish({});
        if (applied && then) return then();
        finish(applied);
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
  kLog.error(limit, "tiered storage has failed, and will retry: {}", this->error());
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

// Uploads normally go before garbage collection. A full bucket reverses the order, to make room.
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
    if (replace_missing()) return true;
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

// Replicates each queue's minimum offset, then enables tiered storage. From then on, minimum
// offsets come from the replicated state instead of the local files.
bool Offloader::enable() {
  storage::StoreView& storage = context_.storage;
  const state::StateMachine& state = storage.state();
  if (storage.is_importing() || !state.topics().knows_all_begins()) return false;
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
  commit({Change::Kind::kEnable, {first_lineage_id(storage)}, begin});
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
                     if (!term_end_.stop_requested()) with_.on_uploaded();
                   }));
                 });
               });
         });
}

tier::LogUpload Offloader::plan_upload() const {
  storage::StoreView& storage = context_.storage;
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

bool Offloader::replace_missing() {
  const auto from = std::exchange(missing_, std::nullopt);
  const state::Segment* const segment = from ? catalog().segment_at(*from) : nullptr;
  if (segment == nullptr || segment->from < context_.storage.log().begin()) return false;
  kLog.warn("the segment {} has disappeared from the bucket, and is uploaded again",
            segment->upload);
  upload(segment);
  return true;
}

void Offloader::upload(const state::Segment* replaced) {
  storage::StoreView& storage = context_.storage;
  if (upload_start(storage) < storage.log().begin()) return finish(recreate_lost_files(writer_));
  tier::LogUpload planned = plan_upload();
  Change change{.kind = Change::Kind::kAdd, .position = catalog().offloaded_end()};
  if (replaced != nullptr) {
    change = {Change::Kind::kReplace, {replaced->upload}};
    planned.from = replaced->from;
    planned.to = replaced->to;
  }
  write_segment(std::move(change),
                [this, job = std::move(planned), owner = lifetime_.watch()](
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

}  // namespace gantry::broker
