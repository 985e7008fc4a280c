// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/offloader.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/common/memory_shares.h"
#include "broker/messaging/offset/queue_bounds.h"
#include "broker/messaging/retention/retention.h"
#include "errors/cause.h"
#include "logging/log.h"
#include "replog/hard_state.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::int64_t kJobRetryUs = 5'000'000, kProbePeriodUs = 60'000'000;
constexpr std::size_t kDeletionsAtOnce = 16, kStartsPerCommand = 2000;

std::size_t builder_bytes() {
  return segment_builder_bytes(runtime::process_limits().memory_bytes);
}

}  // namespace

void Offloader::begin_term(std::stop_token term_end) {
  term_end_ = std::move(term_end);
  owns_prefix_.reset();
  retry_us_ = 0;
  error_.clear();
  damage_.clear();
  plan_ = {};
  is_collection_due_ = true;
}

tier::Claim Offloader::claim() const {
  tier::Claim claim{{catalog().id()}, !catalog().segments().empty()};
  for (const raft::Recovery& recovery : context_.storage.replica().core().membership().recoveries) {
    // A restore gives nobody up, because the original may still be running.
    if (recovery.given_up.empty()) claim.replaced.clear();
    if (!recovery.given_up.empty()) claim.replaced.push_back(claim.lineages.back());
    claim.lineages.push_back(recovery.id);
  }
  if (context_.config.tier_take_over) claim.replaced = claim.lineages;
  return claim;
}

std::int64_t Offloader::pending_bytes() const {
  const replog::Log& log = context_.storage.log();
  const LogPosition safe = std::min(log.committed(), log.durable());
  const LogPosition from = std::max(catalog().offloaded_end(), log.begin());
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
          if (!result) return finish(std::unexpected(std::move(result).error()));
          owns_prefix_ = *owns;
          next_probe_us_ = context_.clock.steady_us() + kProbePeriodUs;
          error_.clear();
          then(*std::move(result));
        }));
  });
}

void Offloader::commit(Change change, std::move_only_function<void()> then) {
  change.passed_ms = context_.storage.store_time().passed_ms();
  context_.storage.proposals().change_tier(
      change, lifetime_.guard([this, stop = term_end_,
                               then = std::move(then)](const Result<void>& applied) mutable {
        if (stop.stop_requested()) return finish({});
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
    error_ = numbered(Cause::kBucketFails, error.message);
    owns_prefix_.reset();
    retry_us_ = context_.clock.steady_us() + kJobRetryUs;
  }
  static RateLimit limit(30'000);
  kLog.error(limit, "tiered storage has failed, and tries again: {}", this->error());
}

void Offloader::step() {
  if (is_busy_ || !term_end_.stop_possible() || term_end_.stop_requested() ||
      !context_.storage.accepting() || context_.clock.steady_us() < retry_us_) {
    return;
  }
  is_busy_ = true;
  if (!start_job()) is_busy_ = false;
}

bool Offloader::start_job() {
  const bool has_place = !context_.config.tier_place.empty();
  if (!catalog().is_enabled()) return has_place && enable();
  if (!catalog().open_uploads().empty()) {
    commit({.kind = Change::Kind::kAbandon});
  } else if (!has_place && catalog().segments().empty()) {
    commit({.kind = Change::Kind::kDisable});
  } else if (!owns_prefix_ || context_.clock.steady_us() >= next_probe_us_) {
    run([](bool owns, const std::stop_token&) { return Result<bool>(owns); },
        [this](bool) { finish({}); });
  } else if (pending_bytes() > 0) {
    upload();
  } else {
    return delete_garbage() || collect_segment();
  }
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
  tier::LogUpload job;
  job.from = std::max(catalog().offloaded_end(), log.begin());
  job.to = log.files().file_start(job.from) + log.file_bytes();
  job.files = log.files().share(job.from, job.to);
  job.epochs = log.epochs();
  job.memory_bytes = builder_bytes();
  const state::TopicTable& topics = storage.state().topics();
  storage.queues().for_each(
      [&](std::string_view topic, std::int32_t id, index::ConsumeQueue& queue) {
        if (queue.max().v == 0 || !is_offloaded_topic(topic) || topics.find(topic) == nullptr)
          return;
        tier::LogUpload::Topic& entry = job.topics[std::string(topic)];
        entry.retained_from = topics.retained_from(topic);
        entry.queues.emplace(id, queue.view());
      });
  return job;
}

void Offloader::upload() {
  write_segment(
      {.kind = Change::Kind::kAdd, .position = catalog().offloaded_end()},
      [this, job = plan_upload()](const std::string& upload, const std::stop_token& stop) mutable {
        job.upload = upload;
        return tier::upload_log(bucket_, std::move(job), stop);
      });
}

// The delay covers readers in flight, lagging followers, and late writes of a former leader.
bool Offloader::delete_garbage() {
  const std::int64_t freed_before_ms =
      context_.storage.store_time().passed_ms() - 1000 * context_.config.tier_delete_after_s;
  const LogPosition freed_before = std::min(needed_from_(), context_.storage.log().durable());
  const std::string own = claim().lineages.back() + '/';
  std::vector<std::string> due;
  for (const state::TierGarbage& garbage : catalog().garbage()) {
    if (garbage.freed_ms > freed_before_ms || garbage.freed_at > freed_before ||
        due.size() == kDeletionsAtOnce) {
      break;
    }
    if (*owns_prefix_ || garbage.upload.starts_with(own)) due.push_back(garbage.upload);
  }
  if (due.empty()) return false;
  run(
      [this, due, own](bool owns,
                       const std::stop_token&) mutable -> Result<std::vector<std::string>> {
        std::erase_if(due,
                      [&](const std::string& upload) { return !owns && !upload.starts_with(own); });
        for (const std::string& upload : due) GANTRY_TRY(bucket_.remove_folder(upload + '/'));
        return due;
      },
      [this](std::vector<std::string> deleted) {
        commit({Change::Kind::kForget, std::move(deleted)});
      });
  return true;
}

bool Offloader::collect_segment() {
  if (std::exchange(is_collection_due_, false)) {
    plan_.update(context_.storage.state(), context_.storage.store_time().passed_ms() -
                                               1000 * context_.config.tier_erase_within_s);
  }
  const state::Segment* const next = plan_.take(catalog());
  if (next == nullptr) {
    if (!plan_.has_failures()) damage_.clear();
    return false;
  }
  collecting_ = next->from;
  run(
      [this, segment = *next, retained = plan_.retained()](bool, const std::stop_token&) {
        return tier::measure_segment(bucket_, segment, *retained);
      },
      [this, segment = *next](const tier::SegmentUsage& usage) { decide_on(segment, usage); });
  return true;
}

void Offloader::decide_on(const state::Segment& segment, const tier::SegmentUsage& usage) {
  if (!usage.has_dead_messages) return finish({});
  const Change replace{Change::Kind::kReplace, {segment.upload}};
  if (usage.live_bytes == 0) return commit(replace);
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  const std::int64_t dirty_ms = now_ms - segment.dirty_since_ms.value_or(now_ms);
  if (usage.dead_bytes <= usage.live_bytes &&
      dirty_ms < 1000 * context_.config.tier_erase_within_s) {
    return segment.dirty_since_ms ? finish({})
                                  : commit({Change::Kind::kMarkDirty, {segment.upload}});
  }
  write_segment(replace, [this, segment, retained = plan_.retained()](const std::string& upload,
                                                                      const std::stop_token& stop) {
    return tier::rewrite_segment(bucket_, segment, *retained, upload, builder_bytes(), stop);
  });
}

}  // namespace gantry::broker
