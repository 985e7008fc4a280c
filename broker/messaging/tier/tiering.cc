// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/tiering.h"

#include "broker/common/memory_budgets.h"
#include "broker/messaging/tier/local_damage.h"
#include "logging/log.h"
#include "replog/log_repair.h"
#include "runtime/process_limits.h"
#include "tier/parallel_puts.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::chrono::milliseconds kTierStepPeriod{500};

}  // namespace

// Returns how many threads tiered storage needs. kResolvers estimates libcurl's DNS threads. An
// estimate suffices, because a request is retried if its DNS thread cannot start.
int Tiering::threads() {
  const std::size_t cache_bytes = bucket_cache_bytes(runtime::process_limits().memory_bytes);
  constexpr std::size_t kWorkers = 5, kResolvers = 8;
  return static_cast<int>(tier::FetchCache::threads_for(cache_bytes) +
                          tier::ParallelPuts::kThreads + kWorkers + kResolvers);
}

Tiering::Tiering(MessagingContext& context, storage::StoreWriter& writer, Buckets& buckets,
                 SharedSettings::AskVoter ask_voter, std::function<void()> on_uploaded)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      writer_(writer),
      buckets_(buckets),
      settings_(context, std::move(ask_voter)),
      offloader_(context, writer, *buckets.writes,
                 {settings_, prefix_, recovery_, buckets.staged, std::move(on_uploaded),
                  std::bind_front(&Tiering::open_points, this)}) {}

void Tiering::on_leading(Term /*term*/) {
  if (context_.config.tier_place.empty() && !context_.storage.state().tier().is_enabled()) return;
  ignore_result(recreate_lost_files(writer_), "the next upload tries again");
  term_end_ = {};
  prefix_.begin_term(term_end_.get_token());
  offloader_.begin_term(term_end_.get_token());
  recovery_.begin_term(term_end_.get_token());
  timer_ = context_.loop.every(kTierStepPeriod, [this] { step(); });
}

void Tiering::on_following() {
  term_end_.request_stop();
  timer_.reset();
}

void Tiering::on_stopping() {
  on_following();
  audit_.stop();
  buckets_.cancel_requests();
}

std::unique_ptr<bucket::Bucket> Tiering::open_points(const std::string& lineage_id) {
  return buckets_.open(backup::place_below(context_.config.tier_place,
                                           context_.config.broker_name + '/' + lineage_id),
                       backup::kRecoveryFolder, false);
}

void Tiering::step() {
  settings_.replicate();
  offloader_.step();
  if (!context_.storage.state().tier().is_enabled()) return;
  if (context_.storage.raft().committed_membership().is_drill())
    return;  // it only reads the bucket
  const auto settings = settings_.effective();
  tier::Claim claim = claim_of(context_.storage, settings && !settings->spares_inherited);
  // claim.replaced lets a restored broker set delete the bucket objects of the set that it
  // replaced. Keep those objects until this set has its own complete backup in the bucket.
  if (!recovery_.is_established() || !buckets_.staged.is_done()) claim.replaced.clear();
  if (!buckets_.staged.is_done()) claim.has_segments = false;
  prefix_.step(std::move(claim));
  if (prefix_.rights().own && buckets_.staged.is_done() && !offloader_.needs_all_space())
    recovery_.step();
}

void Tiering::confirm_trim(LogPosition end, bool needs_space,
                           std::move_only_function<void(LogPosition)> done) {
  if (!buckets_.staged.is_done()) return done(LogPosition(0));
  audit_.check(end, [this, end, needs_space, stop = term_end_.get_token(),
                     done = std::move(done)](const SegmentAudit::Found& found) mutable {
    if (stop.stop_requested()) return done(LogPosition(0));
    if (found.is_missing) offloader_.upload_again(found.complete_end);
    done(needs_space && !found.is_missing
             ? end
             : context_.storage.log().files().file_start(found.complete_end));
  });
}

protocol::TierStatus Tiering::status() const {
  const state::TierTable& tier = context_.storage.state().tier();
  const replog::Log& log = context_.storage.log();
  protocol::TierStatus status;
  status.enabled = tier.is_enabled();
  status.place = context_.config.tier_place;
  status.local_bytes = log.end() - log.begin();
  status.damage = describe_damage(context_.storage);
  status.repairs = context_.storage.repairs();
  if (!status.enabled) return status;
  status.lineage = claim_of(context_.storage).lineages.back();
  status.offloaded_end = tier.offloaded_end().v;
  status.pending_bytes = offloader_.pending_bytes();
  status.segment_count = std::ssize(tier.segments());
  status.garbage_count = std::ssize(tier.garbage());
  for (const state::Segment& segment : tier.segments()) status.stored_bytes += segment.stored_bytes;
  if (!tier.segments().empty()) status.oldest_ms = tier.segments().front().first_ms;
  status.staged_count = buckets_.staged.left();
  status.error =
      buckets_.staged.error().empty() ? buckets_.cache.last_error() : buckets_.staged.error();
  if (!context_.storage.leading()) return status;
  status.ownership = prefix_.rights().remark;
  status.stranded_points = offloader_.stranded();
  recovery_.describe(status);
  if (!offloader_.error().empty()) status.error = offloader_.error();
  if (!prefix_.rights().error.empty()) status.error = prefix_.rights().error;
  if (!status.damage.empty()) status.error = status.damage;
  return status;
}

void Tiering::list(LogPosition from, protocol::TierStatus& status) const {
  const state::TierTable& tier = context_.storage.state().tier();
  for (const state::Segment& s : tier.segments_from(from)) {
    status.segments.push_back(
        {s.upload, s.from.v, s.to.v, s.parts, s.stored_bytes, s.root_at, s.root_bytes, s.root_crc});
    if (status.segments.size() == protocol::TierStatusHeader::kSegmentsMax) return;
  }
  status.unused_uploads.assign(tier.open_uploads().begin(), tier.open_uploads().end());
  for (const state::TierGarbage& garbage : tier.garbage())
    status.unused_uploads.push_back(garbage.upload);
}

void Tiering::drop_segment(const std::string& upload, WhenDone done) {
  const auto& segments = context_.storage.state().tier().segments();
  const auto segment = std::ranges::find(segments, upload, &state::Segment::upload);
  if (segment == segments.end()) {
    return done(refuse(protocol::ResponseCode::kSystemError, Cause::kNotFound,
                       "this broker set has no such segment"));
  }
  kLog.warn("the messages between {} and {} are lost: dropping the segment {}", segment->from.v,
            segment->to.v, upload);
  buckets_.cache.forget_error();
  collect();
  context_.storage.proposals().change_tier({.kind = state::TierChange::Kind::kReplace,
                                            .names = {upload},
                                            .passed_ms = context_.storage.store_time().passed_ms()},
                                           when_applied(std::move(done)));
}

}  // namespace gantry::broker
