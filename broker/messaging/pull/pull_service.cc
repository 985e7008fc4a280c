// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pull/pull_service.h"

#include <algorithm>

#include "base/rare_branch.h"
#include "base/saturating.h"
#include "broker/common/stats.h"
#include "broker/messaging/lag/topic_counters.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "protocol/group_order.h"
#include "protocol/group_topics.h"
#include "protocol/queue_names.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;
constexpr std::chrono::milliseconds kBackpressurePeriod{5};
constexpr std::size_t kSmallPullResponseBytes = 64 << 10;
// Pulls that lag by more than this many messages are queued in backlog_. They are served in short
// time slices, so that they do not delay other requests.
constexpr std::int64_t kBacklogMessages = 256;
// The minimum timeout of a pull that waits for read quota, even without long polling.
constexpr std::int64_t kQuotaWaitMinMs = 1000;
// A pull fails after this many disk reads in a row without progress (about 3 s on a failing disk).
constexpr int kFutileFetchesMax = 30;
// A pull fails after this many downloads from the bucket in a row without progress. The limit is
// high, because the search for one lite topic message can download from 64 segments.
constexpr int kFutileDownloadsMax = 300;

ResponseCode response_code(PullStatus status, QueueOffset requested) {
  switch (status) {
    case PullStatus::kFound:
      return ResponseCode::kSuccess;
    case PullStatus::kNoMatchedMessage:
    case PullStatus::kMessageWasRemoving:
      return ResponseCode::kPullRetryImmediately;
    case PullStatus::kNoMatchedLogicQueue:
    case PullStatus::kNoMessageInQueue:
      return requested.v != 0 ? ResponseCode::kPullOffsetMoved : ResponseCode::kPullNotFound;
    case PullStatus::kOffsetTooSmall:
    case PullStatus::kOffsetOverflowBadly:
    case PullStatus::kOffsetReset:
      return ResponseCode::kPullOffsetMoved;
    case PullStatus::kOffsetOverflowOne:
    case PullStatus::kOffsetFoundNull:
      return ResponseCode::kPullNotFound;
  }
  return ResponseCode::kSystemError;
}

void read_ahead_of(MessagingContext& context, const PullPlace& pull, const PullResult& result) {
  const PullRequest& request = pull.request;
  const tier::ReadWindow window = context.offloaded.cache().windows().note_read(
      hashed_key(request.group, request.topic, request.queue_id), result.has_finished_block);
  if (result.has_finished_block || result.missing) {
    context.offloaded.read_ahead(request.topic, request.queue_id, result.next_begin,
                                 pull.filter.tag_bits(), window);
  }
}

// After a rebalance, a queue's new consumer pulls again what the previous one had not finished.
// With a filter, this pull's share of matches stands for all of those messages.
void note_rewind(MessagingContext& context, const PullRequest& request, QueueOffset pulled,
                 const PullResult& result) {
  if (pulled <= request.offset || result.next_begin <= request.offset) return;
  const auto committed =
      context.storage.offsets().query(request.group, request.topic, request.queue_id);
  const std::int64_t rewound =
      pulled - std::max(request.offset, committed.value_or(request.offset));
  if (rewound <= 0) return;
  count_rewound(context, request.topic, request.group,
                rewound * result.messages / (result.next_begin - request.offset));
}

// Makes the client pull again at once, from the same offset.
PullResult nothing_yet(const PullPlace& pull, QueueOffset min, QueueOffset max) {
  return {.status = PullStatus::kNoMatchedMessage,
          .next_begin = pull.read_from,
          .min = min,
          .max = max};
}

void fail(PullPlace& pull, const PullResponse& response) {
  pull.receiver->respond(pull.request, response);
}

}  // namespace

PullService::PullService(MessagingContext& context, Quotas& quotas, GroupResolver& groups,
                         PullRules& rules, GroupFilters& filters, StaleOffsets& stale_offsets,
                         DeliveryRecorder& deliveries)
    : LifecycleListener(context.lifecycle),
      context_(context),
      quotas_(quotas),
      groups_(groups),
      rules_(rules),
      filters_(filters),
      stale_offsets_(stale_offsets),
      deliveries_(deliveries),
      reader_(context),
      polls_(
          context.loop, context.clock,
          [this](HeldPull pull) { execute(std::move(pull), Pass::kWoken); },
          [this](PullPlace& pull) { return has_news(pull); }),
      backlog_(
          context.loop, context.clock,
          [this](const HeldPull& pull) {
            return pull->receiver->is_congested() || copies_.has_job_of(pull->request.session);
          },
          [this](HeldPull pull) { execute(std::move(pull), Pass::kFirst); }),
      copies_(context.loop, [this](DeferredCopies::Pull& pull, bool is_copied) {
        if (!is_copied) return retry_on_shard(std::move(pull.held));
        count_response(*pull.held, pull.result.messages, pull.records->ranges.bytes());
        if (deliveries_.is_active()) record(pull.held->request, pull.result);
      }) {
  context_.storage.add_observer(*this);
}

PullService::~PullService() { context_.storage.remove_observer(*this); }

HeldPull PullService::begin_pull(const PlaceKey& key) {
  copies_.collect();  // this frees the place if the previous pull has been copied
  return polls_.begin_request(key);
}

std::expected<void, PullRefusal> PullService::pull(HeldPull pull) {
  if (pulls_on_shard_ > 0) --pulls_on_shard_;
  GANTRY_TRY(admit(*pull));
  const PullRequest& request = pull->request;
  filters_.note({request.group, request.topic, request.has(PullRequest::kFlagSubscription),
                 request.expression_type, request.subscription});
  if (request.subscription.size() > PullPlace::kExpressionBytesMax) {
    std::string().swap(pull->request.subscription);
    pull->admitted_at = 0;
  }
  // Commit the offset now. If that were done after long polling, it could overwrite a newer offset
  // that the consumer has committed in the meantime.
  commit_offset(*pull);
  pull->read_from = request.offset;
  pull->arrived_us = context_.clock.steady_us();
  const index::ConsumeQueue* const queue = pull->resolved.queue.location.local;
  const bool has_backlog = queue != nullptr && request.offset.v < queue->max().v - kBacklogMessages;
  // If this session has queued pulls, queue this one behind them. Pulls that jump the queue could
  // keep the connection congested, and starve the queued ones.
  if (has_backlog || backlog_.has(request.session) || copies_.has_job_of(request.session)) {
    backlog_.add(std::move(pull));
  } else {
    execute(std::move(pull), Pass::kFirst);
  }
  return {};
}

// Applies the rules, unless they have admitted the same pull before and nothing has changed since.
std::expected<void, PullRefusal> PullService::admit(PullPlace& pull) {
  const PullRequest& request = pull.request;
  const std::uint64_t version = rules_.version();
  const bool is_known = pull.admitted_at == version && !request.may_read;
  PullPermit permit;
  if (!is_known) {
    pull.admitted_at = 0;
    permit = GANTRY_TRY(rules_.may_pull(request));
  }
  resolve(pull);
  const bool has_offset = pull.resolved.offsets != nullptr && pull.resolved.offsets->is_plain();
  if (!has_offset && request.has(PullRequest::kFlagCommitOffset) && context_.storage.leading()) {
    // The pull also commits a consumer offset. Reject the pull if that offset cannot be stored,
    // because otherwise the consumer would lose its progress without noticing.
    const auto admitted =
        context_.storage.offsets().admit(request.group, request.topic, request.queue_id);
    if (!admitted) return std::unexpected(refusal_of(admitted.error()));
  }
  if (is_known) return {};
  pull.filter = GANTRY_TRY(rules_.filter_for(request));
  pull.subscribed = rules_.subscribed_filter(request.group, request.topic);
  if (permit.is_new_group) {
    groups_.find_or_create(request.group, request.user);
  } else if (!request.may_read) {
    pull.admitted_at = version;
  }
  return {};
}

bool PullService::admit_again(PullPlace& pull) {
  const PullRequest& request = pull.request;
  const auto allowed = rules_.may_pull(request);
  if (!allowed && allowed.error().forbidden != Forbidden::kNothing) return false;
  if (request.has(PullRequest::kFlagSubscription))
    return !rules_.is_outdated(request.group, request.topic, request.subscription, pull.subscribed);
  auto filter = rules_.filter_for(request);
  if (!filter) return false;
  pull.filter = *std::move(filter);
  return true;
}

void PullService::resolve(PullPlace& pull) {
  const std::uint64_t version = resolution_version(context_);
  if (pull.resolved.version == version) return;
  const PullRequest& request = pull.request;
  const auto* const topic = context_.storage.proposals().find_topic(request.topic);
  const auto* const group = context_.storage.proposals().find_group(request.group);
  pull.resolved = {.version = version,
                   .queue = reader_.resolve(request.topic, request.queue_id),
                   .group_sys_flag = group != nullptr ? protocol::flags_for_clients(*group) : 0,
                   .topic_sys_flag = topic != nullptr ? topic->topic_sys_flag : 0};
}

// Whether the queue has grown, although no matching message has woken the pull.
bool PullService::has_news(PullPlace& pull) {
  resolve(pull);
  return reader_.bounds_of(pull.resolved.queue).value_or(QueueBounds()).max > pull.request.offset;
}

// Stores the consumer offset that a pull carries. A follower ignores it, like a RocketMQ slave.
// That loses nothing, because the client also sends its offsets to the leader separately.
void PullService::commit_offset(PullPlace& pull) {
  const PullRequest& request = pull.request;
  if (!request.has(PullRequest::kFlagCommitOffset) || request.commit_offset.v < 0 ||
      !context_.storage.leading() || !stale_offsets_.admit_commit(request)) {
    return;
  }
  state::OffsetCursor* const cursor = pull.resolved.offsets;
  if (cursor == nullptr || deliveries_.is_active() ||
      !context_.storage.offsets().try_commit(*cursor, request.commit_offset)) {
    deliveries_.commit(request.group, request.topic, request.queue_id, request.commit_offset);
  }
}

void PullService::fetch(HeldPull pull, Missing missing) {
  if (!may_stall(*pull)) return;
  auto fetched =
      lifetime_.guard([this, pull = std::move(pull)](const Result<void>& outcome) mutable {
        if (!outcome)
          return fail(*pull, {.code = ResponseCode::kSystemBusy, .failure = &outcome.error()});
        // Read at once if possible, because the fetched data may soon leave the cache.
        if (!pull->receiver->is_congested()) return execute(std::move(pull), Pass::kWoken);
        pull->stall = nullptr;
        backlog_.add(std::move(pull));
      });
  fetch_missing(context_, std::move(missing), std::move(fetched));
}

PullResult PullService::read(const PullPlace& pull, const ReadQuota::Allowance* allowance) {
  const PullRequest& request = pull.request;
  std::optional<QueueOffset> reset;
  if (pull.resolved.offsets == nullptr || !pull.resolved.offsets->is_plain()) {
    reset = context_.storage.offsets().take_pending_reset(request.group, request.topic,
                                                          request.queue_id);
  }
  if (!reset && stale_offsets_.has_forks()) reset = stale_offsets_.redirect(request);
  if (reset) {
    const QueueBounds queue = reader_.bounds_of(pull.resolved.queue).value_or(QueueBounds());
    return {.status = PullStatus::kOffsetReset,
            .next_begin = *reset,
            .min = queue.min,
            .max = queue.max};
  }
  std::int32_t messages = request.max_messages, bytes = request.max_bytes;
  if (allowance != nullptr) {
    messages = std::min(messages, allowance->messages);
    bytes = bytes > 0 ? std::min(bytes, allowance->bytes) : allowance->bytes;
  }
  FilterBudget budget = FilterBudget::for_request();
  return reader_.read(pull.resolved.queue, pull.read_from, messages, bytes, pull.filter, budget,
                      copying_for(pull, allowance));
}

// Queues the pull until read quota is available. On a timeout, the client is told to retry the same
// offset. Tools would mistake kPullNotFound for the end of the queue.
void PullService::wait_for_quota(HeldPull pull, const ReadQuota::Line& line,
                                 const PullResult& found) {
  ReadQuota& quota = quotas_.reads;
  ReadQuota::Waiter waiter{
      pull->request.session,
      {hashed_key(pull->request.group, pull->request.topic, pull->request.queue_id),
       pull->request.session},
      pull->request.group,
      pull->deadline_ms,
      quota.claim(line, pull->memory()),
      {}};
  if (!waiter.claim) return fail(*pull, {.code = ResponseCode::kFlowControl});
  if (waiter.deadline_ms == 0) {
    const std::int64_t poll_ms =
        pull->request.has(PullRequest::kFlagSuspend) ? pull->request.suspend_timeout_ms : 0;
    waiter.deadline_ms = pull->deadline_ms =
        saturating_add(context_.clock.steady_us() / 1000, std::max(poll_ms, kQuotaWaitMinMs));
  }
  pull->ticket.passed |= line.bit();
  pull->was_held = true;
  pull->stall = nullptr;
  waiter.resume = lifetime_.guard(
      [this, pull = std::move(pull), min = found.min, max = found.max](bool has_turn) mutable {
        pull->arrived_us = context_.clock.steady_us();
        if (has_turn) return execute(std::move(pull), Pass::kWoken);
        note_rare<"a pull times out while it waits for a quota">();
        resolve(*pull);
        respond(*pull, nothing_yet(*pull, min, max), ResponseCode::kPullRetryImmediately);
      });
  quota.wait(line, std::move(waiter));
}

void PullService::execute(HeldPull pull, Pass pass) {
  resolve(*pull);
  const PullRequest& request = pull->request;
  // While the pull waited, reading might have been forbidden, or its group changed its filter.
  if (pull->was_held && pull->admitted_at != rules_.version() && !admit_again(*pull)) {
    const QueueBounds queue = reader_.bounds_of(pull->resolved.queue).value_or(QueueBounds());
    return respond(*pull, nothing_yet(*pull, queue.min, queue.max),
                   ResponseCode::kPullRetryImmediately);
  }
  ReadQuota& quota = quotas_.reads;
  std::optional<ReadQuota::Allowance> allowance;
  if (quotas_.any())
    allowance = quota.allowance(pull->ticket, pull->request.user, request.topic, request.group);
  PullResult result = read(*pull, allowance ? &*allowance : nullptr);
  if (result.is_uncopied) return defer_copy(std::move(pull), std::move(result));
  if (allowance && quota.limit_by_sources(pull->ticket, result.records, *allowance))
    result = read(*pull, &*allowance);
  if (allowance && (result.messages > 0 || result.missing)) {
    if (const auto* const line = allowance->line_for(result.lagging))
      return wait_for_quota(std::move(pull), *line, result);
  }
  if (result.is_offloaded) read_ahead_of(context_, *pull, result);
  if (result.missing) {
    if (result.next_begin > pull->read_from) pull->futile_fetches = 0;
    const bool is_offloaded = std::holds_alternative<tier::Piece>(*result.missing);
    if (++pull->futile_fetches > (is_offloaded ? kFutileDownloadsMax : kFutileFetchesMax)) {
      return fail(*pull, {.code = ResponseCode::kSystemBusy});
    }
    pull->read_from = result.next_begin;
    return fetch(std::move(pull), *std::move(result.missing));
  }
  pull->futile_fetches = 0;
  // The read can reach the queue's end after skipping filtered-out messages. Report "no match"
  // then, so that the client at once pulls again from the end.
  if (result.status == PullStatus::kOffsetOverflowOne && pull->read_from > request.offset) {
    result.status = PullStatus::kNoMatchedMessage;
  }
  const ResponseCode code = response_code(result.status, request.offset);
  if (code == ResponseCode::kPullNotFound && pass == Pass::kFirst &&
      request.has(PullRequest::kFlagSuspend) && polls_.has_capacity()) {
    const std::int64_t hold_ms = context_.config.long_polling_enable
                                     ? request.suspend_timeout_ms
                                     : context_.config.short_polling_time_mills;
    const std::int64_t now_ms = context_.clock.steady_us() / 1000;
    pull->deadline_ms = saturating_add(now_ms, hold_ms);
    return polls_.hold(std::move(pull), now_ms);
  }
  complete(std::move(pull), result, code, allowance ? &*allowance : nullptr);
}

Copying PullService::copying_for(const PullPlace& pull,
                                 const ReadQuota::Allowance* allowance) const {
  if (pull.has_failed_copy) return Copying::kOneByOne;
  // A quota must be charged before the next pull reads its allowance.
  const bool has_quota = allowance != nullptr && allowance->payers != decltype(allowance->payers)();
  const bool uses_pool = context_.pool != nullptr && !has_quota && !pull.stall &&
                         pulls_on_shard_ == 0 && copies_.has_capacity();
  return uses_pool ? Copying::kByCaller : Copying::kAtOnce;
}

void PullService::defer_copy(HeldPull pull, PullResult result) {
  note_rare<"a pull is copied on another thread">();
  const auto records = std::make_shared<UncopiedRecords::Shared>();
  records->ranges = reader_.take_ranges();
  // A small response needs no check of the memory budget, so it need not return to the shard. After
  // a fork, though, the shard must know exactly which offsets it has served. The history needs
  // the records too, if a filter has left gaps between their offsets.
  const bool history_needs_records = result.next_begin - pull->request.offset != result.messages &&
                                     deliveries_.records(pull->request.topic);
  if (!history_needs_records && records->ranges.bytes() <= kSmallPullResponseBytes &&
      pull->request.accepts_uncopied &&
      !stale_offsets_.is_guarded(
          {pull->request.group, pull->request.topic, pull->request.queue_id})) {
    note_pulled(*pull, result);
    DeferredCopies::Pull& kept = copies_.write_later({std::move(pull), std::move(result), records});
    UncopiedRecords uncopied(records);
    return respond(*kept.held, kept.result, ResponseCode::kSuccess, &uncopied);
  }
  copies_.copy_in(*context_.pool, {std::move(pull), std::move(result), records},
                  [this, topics = context_.storage.state().topics().data_version()](
                      DeferredCopies::Pull& job, bool is_copied) {
                    // The session's later pulls have waited, so that their responses do not
                    // overtake this one.
                    backlog_.resume(job.held->request.session);
                    // Start over if the topic might have been deleted, or if the group's offset was
                    // reset meanwhile.
                    const PullRequest& request = job.held->request;
                    if (!is_copied || topics != context_.storage.state().topics().data_version() ||
                        context_.storage.offsets().has_pending_reset(request.group, request.topic,
                                                                     request.queue_id)) {
                      return retry_on_shard(std::move(job.held));
                    }
                    resolve(*job.held);
                    complete(std::move(job.held), job.result, ResponseCode::kSuccess, nullptr);
                  });
}

void PullService::retry_on_shard(HeldPull pull) {
  // The next pulls probably need the disk too. They would lose time by failing on another thread.
  constexpr int kPullsAfterFailure = 64;
  pulls_on_shard_ = kPullsAfterFailure;
  pull->has_failed_copy = true;
  execute(std::move(pull), Pass::kWoken);
}

void PullService::note_pulled(PullPlace& pull, const PullResult& result) {
  const PullRequest& request = pull.request;
  state::OffsetCursor*& cursor = pull.resolved.offsets;
  if (cursor == nullptr && request.group != protocol::kToolsGroup)
    cursor = context_.storage.offsets().keep(request.group, request.topic, request.queue_id);
  if (cursor != nullptr) {
    const QueueOffset pulled = std::exchange(cursor->pulled, result.next_begin);
    // After a failed copy, the earlier attempt has moved the pull offset but delivered nothing.
    if (result.messages > 0 && !pull.has_failed_copy)
      note_rewind(context_, request, pulled, result);
  }
  if (stale_offsets_.has_forks()) stale_offsets_.note_served(request, result.next_begin);
}

void PullService::complete(HeldPull pull, PullResult& result, ResponseCode code,
                           const ReadQuota::Allowance* allowance) {
  if (!has_capacity_for(result)) {
    if (!may_stall(*pull)) return;
    backpressured_.push_back(std::move(pull));
    if (!backpressure_timer_) {
      backpressure_timer_ =
          context_.loop.every(kBackpressurePeriod, [this] { serve_backpressured(); });
    }
    return;
  }
  note_pulled(*pull, result);
  count_response(*pull, result.messages, result.records.size());
  if (allowance != nullptr)
    quotas_.reads.charge(*allowance, result.messages, result.records, result.lagging);
  reader_.share(result);
  respond(*pull, result, code);
}

// Counts the pull toward the limit on pulls that wait for the disk, the bucket or buffer space. If
// the limit is reached, responds with kSystemBusy and returns false.
bool PullService::may_stall(PullPlace& pull) {
  if (polls_.admit_stalled(pull)) return true;
  fail(pull, {.code = ResponseCode::kSystemBusy});
  return false;
}

// Whether the response can be sent now. A large one must fit the memory budget that all connections
// share, because exceeding the budget makes the broker close connections, even of healthy clients.
bool PullService::has_capacity_for(const PullResult& result) const {
  return result.records.size() <= kSmallPullResponseBytes || context_.buffers == nullptr ||
         context_.buffers->ensure_capacity(reader_.memory_of(result));
}

void PullService::serve_backpressured() {
  const std::int64_t end_us =
      context_.clock.steady_us() + std::chrono::microseconds(kBackpressurePeriod).count();
  for (std::size_t left = backpressured_.size(); left > 0; left = backpressured_.size()) {
    if (!context_.buffers->ensure_capacity(kSmallPullResponseBytes)) return;
    HeldPull pull = std::move(backpressured_.front());
    backpressured_.pop_front();
    execute(std::move(pull), Pass::kWoken);
    // Stop if execute() has put the pull back, because its response still does not fit.
    if (backpressured_.size() == left) return;
    if (context_.clock.steady_us() >= end_us) return;
  }
  backpressure_timer_.reset();
}

void PullService::on_session_ended(SessionId session) {
  polls_.end_session(session);
  backlog_.drop_session(session);
  std::erase_if(backpressured_,
                [&](const HeldPull& pull) { return pull->request.session == session; });
}

// Returns the brokerId from which a consumer should read messages that are no longer in memory.
// - The leader suggests the live follower with the longest log, or itself if there is none.
// - A follower suggests itself, or the leader while the follower drains.
// whichBrokerWhenConsumeSlowly is ignored, because it might not name a member.
std::int64_t PullService::reader_of_old_messages(const replog::RaftStatus& status) {
  const auto number_of = [&](const raft::MemberId& id) -> std::int64_t {
    const raft::Member* member = status.membership().find(id);
    return member == nullptr ? 0 : member->number;
  };
  if (!status.is_elected()) return status.passive() ? 0 : number_of(status.self());
  std::int64_t best = 0;
  LogPosition reached(-1);
  for (const auto& follower : status.followers()) {
    if (!follower.is_live || follower.written <= reached) continue;
    reached = follower.written;
    best = number_of(follower.id);
  }
  return best;
}

std::int64_t PullService::suggested_broker(const PullPlace& pull, const PullResult& result) const {
  if (!context_.config.slave_read_enable) return 0;
  const auto* group = context_.storage.proposals().find_group(pull.request.group);
  if (group == nullptr) return 0;
  if (stale_offsets_.is_guarded({pull.request.group, pull.request.topic, pull.request.queue_id}))
    return 0;
  return result.lagging ? reader_of_old_messages(context_.storage.raft()) : group->broker_id;
}

void PullService::count_response(const PullPlace& pull, std::uint32_t messages, std::size_t bytes) {
  if (messages == 0) {
    ++context_.stats.get_miss;
    return;
  }
  count_delivery(context_, {.topic = pull.request.topic,
                            .group = pull.request.group,
                            .messages = messages,
                            .bytes = bytes,
                            .arrived_us = pull.arrived_us});
}

void PullService::respond(PullPlace& pull, const PullResult& result, ResponseCode code,
                          UncopiedRecords* uncopied) {
  const bool is_delivered =
      pull.receiver->respond(pull.request, {.code = code,
                                            .result = &result,
                                            .next_from = suggested_broker(pull, result),
                                            .group_sys_flag = pull.resolved.group_sys_flag,
                                            .topic_sys_flag = pull.resolved.topic_sys_flag,
                                            .was_held = pull.was_held,
                                            .uncopied = uncopied});
  if (deliveries_.is_active() && uncopied == nullptr && is_delivered) record(pull.request, result);
}

void PullService::record(const PullRequest& request, const PullResult& result) {
  if (result.status != PullStatus::kFound && result.status != PullStatus::kNoMatchedMessage) return;
  DeliveryRecorder::Rows rows(deliveries_, request.group, request.topic, request.queue_id,
                              request.consumer);
  QueueOffset next = request.offset;
  if (result.next_begin - next == result.messages)
    return rows.add(HistoryKind::kDelivered, next, result.next_begin);
  // The records are missing if recording began while a socket thread copied them.
  if (result.messages > 0 && result.records.empty()) return;
  for (std::string_view rest = result.records; !rest.empty();) {
    const protocol::RecordView message = protocol::decode_record(rest).value();
    rest.remove_prefix(message.total_size);
    const QueueOffset offset = protocol::offset_in(request.topic, message);
    rows.add(HistoryKind::kSkipped, next, offset);
    next = offset + 1;
    rows.add(HistoryKind::kDelivered, offset, next);
  }
  rows.add(HistoryKind::kSkipped, next, result.next_begin);
}

void PullService::on_message(const protocol::RecordView& record, std::int64_t tags_code) {
  polls_.wake([&](HeldPulls& held, std::vector<HeldPull>& out) {
    held.take_matching(record.topic, record.queue_id, record.queue_offset, tags_code,
                       record.properties, out);
  });
}

void PullService::on_plain_messages(std::span<const replog::PlainMessage> messages) {
  polls_.wake([&](HeldPulls& held, std::vector<HeldPull>& out) {
    for (const replog::PlainMessage& message : messages) {
      held.take_matching(message.topic(), message.stamp.queue_id, message.stamp.queue_offset,
                         message.facts.tags_code, message.properties(), out);
      if (held.size() == 0) return;
    }
  });
}

void PullService::on_light_message(std::string_view queue, QueueOffset offset,
                                   const protocol::RecordView& record, std::int64_t tags_code) {
  polls_.wake([&](HeldPulls& held, std::vector<HeldPull>& out) {
    held.take_matching(queue, 0, offset, tags_code, record.properties, out);
  });
}

void PullService::on_following() { polls_.resume_all(); }

void PullService::send_away() {
  std::vector<HeldPull> pulls;
  polls_.index().take_if([](const PullPlace& pull) { return pull.request.can_go_away; }, pulls);
  for (HeldPull& pull : pulls) fail(*pull, {.code = ResponseCode::kGoAway, .was_held = true});
}

}  // namespace gantry::broker
