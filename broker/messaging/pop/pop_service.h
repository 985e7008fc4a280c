// SPDX-License-Identifier: Apache-2.0
// POP: consumers take messages from any queue for a while, and acknowledge each of them
// (docs/adr/0019-pop.md). What they do is a step in the log, and they are answered when it is
// committed. Knows neither connections nor requests. Leader only, log shard only.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "broker/common/backlog_scheduler.h"
#include "broker/common/refusal.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/client/pull_rules.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lag/group_filters.h"
#include "broker/messaging/lite/lite_events.h"
#include "broker/messaging/offset/consumer_offsets.h"
#include "broker/messaging/pop/held_pops.h"
#include "broker/messaging/pop/pop_ages.h"
#include "broker/messaging/pop/pop_log.h"
#include "broker/messaging/pop/pop_queues.h"
#include "broker/messaging/pop/pop_reader.h"
#include "broker/messaging/pop/pop_request.h"
#include "broker/messaging/pop/redelivery_timers.h"
#include "broker/messaging/pop/uncommitted_answers.h"
#include "broker/messaging/pull/long_polls.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/send/retry_service.h"

namespace gantry::broker {

class PopService final : private LifecycleListener, private storage::CommitObserver {
 public:
  PopService(MessagingContext& context, Quotas& quotas, GroupResolver& groups, PullRules& rules,
             GroupFilters& filters, const ConsumerOffsets& offsets, LiteEvents& lite_events,
             RetryService& retries, Scheduler& scheduler);
  ~PopService() override;

  // `done` runs once, unless the request is refused or cancelled, or its session ends before. An
  // empty expression wants everything.
  std::expected<void, Refusal> pop(PopRequest request, std::string_view expression_type,
                                   std::string_view expression, OnPopped done);
  // Lets one pop for lite topics look again. False: none waits.
  bool wake(const LiteConsumer& consumer);
  // Those of a group that wait for messages of a queue, or of any if it is below 0.
  std::size_t held(std::string_view group, std::string_view topic, std::int32_t queue_id) const {
    return polls_.index().count(group, topic, queue_id);
  }

  // Messages that a consumer has finished. What it does not have any more is left alone.
  struct Acks {
    state::QueueKey of;
    std::vector<state::PopFinish::Delivery> deliveries;
  };
  void ack(std::vector<Acks> all, WhenDone done);
  // Nobody else gets the message for `invisible_ms` from now on. `done` gets what names the
  // delivery then. `suspend`: its next delivery does not count as one more.
  using WhenHidden = std::move_only_function<void(std::expected<std::int64_t, Refusal>)>;
  void change_invisible_time(const state::QueueKey& of, state::PopFinish::Delivery delivery,
                             std::int64_t invisible_ms, bool suspend, WhenHidden done);

  // The same, but the delivery keeps its name: the consumer does not learn of it.
  void renew(const state::QueueKey& of, state::PopFinish::Delivery delivery,
             std::int64_t invisible_ms, WhenDone done);
  // The message becomes a dead letter, and is finished then. `position`: where its record is.
  void dead_letter(const state::QueueKey& of, state::PopFinish::Delivery delivery,
                   LogPosition position, WhenDone done);

  enum class Standing : std::uint8_t {
    kHeld,        // it is the newest delivery of a message that is not finished
    kSuperseded,  // the message was delivered again since
    kFinished,
  };
  // As far as it is committed.
  Standing standing(const state::QueueKey& of, state::PopFinish::Delivery delivery) const;

  PopAges& ages() { return ages_; }

 private:
  // A term of this member begins.
  void on_leading(Term /*term*/) override {
    queues_.begin_term();
    ages_.clear();
  }
  void on_session_ended(SessionId session) override;
  // Answers every held request with what there is now (shutdown, change of leader).
  void on_following() override;
  void on_stopping() override { on_following(); }
  bool is_overdue(const HeldPop& pop) const;
  bool must_wait(const HeldPop& pop) const;
  void take_turn(HeldPop pop);
  void execute(HeldPop pop);
  PopReader::Outcome read_within(const ReadQuota::Allowance& allowance, HeldPop& pop,
                                 PopBatch& batch);
  void wait_for_quota(HeldPop pop, const ReadQuota::Line& line);
  bool has_capacity_for(std::size_t bytes) const;
  // Adds a step for each queue of the batch.
  std::vector<state::PopStep> begin_takes(std::vector<state::PopStep> steps, const PopBatch& batch);
  void note_progress(std::vector<state::PopStep> gone, PopBatch batch,
                     std::move_only_function<void()> done);
  void fetch(HeldPop pop, Missing missing);
  void hold(HeldPop pop, bool more);
  void hand_out(HeldPop pop, PopBatch batch, const Result<void>& applied);
  void land(const PopBatch& batch);
  void keep_taken(PopBatch& batch) const;
  void give_back(const PopBatch& batch);
  void answer(HeldPop& pop, protocol::ResponseCode code, std::string remark = {});
  // There may be something for a consumer in that queue.
  void wake(const state::QueueKey& of);
  void wake_another(const PopRequest& request);

  void on_light_message(std::string_view queue, QueueOffset offset,
                        const protocol::RecordView& record, std::int64_t tags_code) override;
  void on_message(const protocol::RecordView& record, std::int64_t tags_code) override;
  void on_committed(LogPosition /*position*/) override { polls_.index().renew_budget(); }
  bool may_stall(HeldPop& pop);
  void run_soon();

  MessagingContext& context_;
  Quotas& quotas_;
  GroupResolver& groups_;
  PullRules& rules_;
  GroupFilters& filters_;
  LiteEvents& lite_events_;
  RetryService& retries_;
  PopQueues queues_;
  PopReader reader_;
  PopLog log_;
  RedeliveryTimers redelivery_timers_;
  PopAges ages_;
  LongPolls<HeldPop, HeldPops> polls_;
  BacklogScheduler<HeldPop> backlog_;
  UncommittedAnswers uncommitted_;
  std::vector<HeldPop> soon_;  // to look again
  std::unique_ptr<runtime::Timer> soon_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
