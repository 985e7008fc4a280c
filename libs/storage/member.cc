// SPDX-License-Identifier: Apache-2.0
#include "storage/member.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "logging/log.h"
#include "storage/fork_record.h"

namespace gantry::storage {
namespace {

using For = state::Proposals::For;
constexpr Logger kLog("storage");
constexpr std::chrono::milliseconds kOffsetsPeriod{50};
constexpr std::int64_t kOffsetsIntervalMsMax = 200;

}  // namespace

Member::Member(Parts& parts, Checkpoints& checkpoints, replog::PeerTransport& transport,
               const replog::ReplicaOptions& options, std::optional<state::ImportedState> import)
    : parts_(parts),
      checkpoints_(checkpoints),
      import_(std::move(import)),
      offsets_(parts.state, *parts.log, parts.clock),
      proposals_(parts.state, *parts.log, offsets_, parts.clock),
      store_time_(parts.loop, *parts.log, parts.state, proposals_),
      topic_begins_(parts, proposals_),
      queue_ends_(parts, proposals_),
      replica_(parts.loop, *parts.log, transport, *this, parts.clock, options) {
  if (parts.config.enable_lmq) proposals_.enable_light_groups();
  parts.state.while_encoding([this] { replica_.send_due_heartbeats(); });
}

Member::~Member() {
  lifetime_.end();
  parts_.state.while_encoding({});
}

Result<void> Member::start(const replog::RecoveredLog& recovered) {
  may_lack_messages_ =
      !import_ && (!recovered.loss.empty() || parts_.log->hard_state().state().recovering);
  GANTRY_TRY(replica_.start(recovered));
  offsets_timer_ = parts_.loop.every(kOffsetsPeriod, [this] {
    if (replica_.leading()) raise_to_serving_level();  // if the log had refused the command
    flush_offsets();
    if (replica_.is_standby()) may_lack_messages_ = false;
    const raft::Core& core = replica_.core();
    if (!core.recovering() && !core.leading() && !core.leader().empty()) may_lack_messages_ = false;
  });
  return {};
}

void Member::flush_offsets() {
  const auto interval_ms =
      std::min(parts_.config.flush_consumer_offset_interval_ms, kOffsetsIntervalMsMax);
  if (!replica_.leading() || !offsets_.flush_if_due(interval_ms * 1000)) return;
  more_offsets_timer_ =
      parts_.loop.after(std::chrono::milliseconds(0), [this] { flush_offsets(); });
}

Result<void> Member::stop() {
  offsets_timer_.reset();
  more_offsets_timer_.reset();
  if (replica_.leading()) offsets_.flush([](const Result<void>&) {});
  GANTRY_TRY(parts_.log->stop());
  replica_.stop();
  store_time_.end_term();
  proposals_.end_term();
  return {};
}

void Member::on_leading(Term term) {
  parts_.queues.reset_next();
  queue_ends_.restore();
  proposals_.begin_term(term);
  raise_to_serving_level();
  store_time_.begin_term();
  record_fork_if_needed();
  if (import_) import_from_apache();
  create_system_topics();
  topic_begins_.find();
  queue_ends_.note_soon();
  write_down_membership();
  for (RoleObserver* observer : parts_.role_observers) observer->on_leading(term);
}

void Member::on_following() {
  store_time_.end_term();
  proposals_.end_term();
  parts_.queues.reset_next();
  parts_.dedup.window().drop_from(parts_.log->committed());
  for (RoleObserver* observer : parts_.role_observers) observer->on_following();
}

void Member::on_raft_changed() {
  // If a leadership transfer has blocked a clock step and then failed, the step must precede new
  // messages.
  store_time_.follow_wall_clock();
  for (RoleObserver* observer : parts_.role_observers) observer->on_raft_changed();
}

// Members refuse peers below this level, so nobody has to be asked. All later records of the term
// follow the command, and are applied at that level.
void Member::raise_to_serving_level() {
  // Tests write the stores of older releases with a lower supported level.
  const std::int32_t level = std::min(state::kServingLevel, parts_.state.supported_level());
  if (proposals_.feature_level() >= level) return;
  proposals_.set_feature_level(level, [](const Result<void>& done) {
    if (!done) kLog.error("raising the feature level failed: {}", done.error().message);
  });
}

// The membership of a restored or recovered set follows the fork into the log. An interrupted
// attempt is therefore repeated.
void Member::record_fork_if_needed() {
  const raft::Membership& group = replica_.core().membership();
  if (!may_lack_messages_ && parts_.state.membership().membership.recoveries == group.recoveries)
    return;
  kLog.warn(
      "acknowledged messages may have been lost, so their offsets may be given out again: reset "
      "consumers that keep their own offsets");
  is_recording_fork_ = true;
  record_fork(parts_, proposals_, offsets_, lifetime_.guard([this](const Result<void>& done) {
    is_recording_fork_ = false;
    if (!done)
      return kLog.warn("the fork is not recorded, so restart all pull consumers: {}",
                       done.error().message);
    may_lack_messages_ = false;
  }));
}

void Member::import_from_apache() {
  proposals_.import(*import_, lifetime_.guard([this](const Result<void>& done) {
    if (!done)
      return kLog.error("importing RocketMQ's configuration failed: {}", done.error().message);
    is_importing_ = false;
    topic_begins_.find();
    queue_ends_.note_soon();
  }));
  import_.reset();
}

void Member::create_system_topics() {
  std::vector<protocol::TopicConfig> topics;
  for (const protocol::TopicConfig& topic : parts_.system_topics.initial_topics()) {
    if (proposals_.find_topic(topic.topic_name) == nullptr) topics.push_back(topic);
  }
  std::vector<protocol::SubscriptionGroupConfig> groups;
  for (const protocol::SubscriptionGroupConfig& group : parts_.system_topics.initial_groups()) {
    if (proposals_.find_group(group.group_name) == nullptr) groups.push_back(group);
  }
  const auto report = [](Result<void> done) {
    if (!done) kLog.error("creating the system topics failed: {}", done.error().message);
  };
  if (!topics.empty()) proposals_.put_topics(std::move(topics), report, For::kBroker);
  if (!groups.empty()) proposals_.put_groups(std::move(groups), report, For::kBroker);
}

// A newly formed or recovered group has no membership record in its log yet. Members that join
// later need one.
void Member::write_down_membership() {
  const raft::Membership& in_log = parts_.state.membership().membership;
  const raft::Membership& group = replica_.core().membership();
  const bool missing = in_log.members.empty() && group.members.size() > 1;
  if (!missing && in_log.recoveries == group.recoveries && in_log.eras == group.eras) return;
  parts_.loop.post(lifetime_.guard([this] {
    if (!replica_.leading()) return;
    replica_.change_membership(replica_.core().membership(), [](const Result<void>& done) {
      if (!done) kLog.warn("the membership is not in the log yet: {}", done.error().message);
    });
  }));
}

// Deletes the derived files and loads the snapshot as the state. The log's records arrive later.
Result<void> Member::install_snapshot(LogPosition begin, const io::Spool& snapshot) {
  replog::Log& log = *parts_.log;
  checkpoints_.abandon();
  parts_.index.close();
  GANTRY_TRY(parts_.queues.clear());
  GANTRY_TRY(parts_.timers.clear());
  GANTRY_TRY(parts_.dedup.files().clear());
  GANTRY_TRY(parts_.files.remove_recursively(parts_.path("keyindex")));
  GANTRY_TRY(parts_.state.load_snapshot_in_place(snapshot));
  GANTRY_TRY(parts_.snapshots.restart_at(parts_.state.applied(), snapshot));
  GANTRY_TRY(parts_.queues.load(begin, begin));
  GANTRY_TRY(parts_.timers.load(begin, begin));
  GANTRY_TRY(parts_.dedup.load(begin, begin));
  parts_.index.open(log, LogPosition(0), begin, false);
  return log.save_checkpoint(log.make_checkpoint(begin, begin, parts_.index.begins_at(), false));
}

}  // namespace gantry::storage
