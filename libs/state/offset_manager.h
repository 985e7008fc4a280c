// SPDX-License-Identifier: Apache-2.0
// The leader's view of consumer offsets: the committed table plus the consumers' later commits. New
// offsets are visible at once and go into the log in batches. A change of leader loses at most the
// commits since the last batch, and consumers then see those messages again.
//
// One per StateMachine, used on the log shard only. On a follower it shows the committed table.
// Pending resets (code 222): reset() makes the new offset visible and pending. While it is pending,
// commits are ignored and query() returns the reset offset. The first pull takes it
// (take_pending_reset), which is replicated with the next batch. A new leader that has not seen
// that batch resets the consumer to the same offset once more.
#pragma once

#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/types.h"
#include "memory/memory_budget.h"
#include "memory/memory_pressure.h"
#include "replog/command_log.h"
#include "state/commands.h"
#include "state/queue_tree.h"
#include "state/state_machine.h"

namespace gantry::state {

// A group's offsets in one queue that the table does not have. The pull path keeps a pointer to it
// for each consumer (OffsetManager::keep), so that pulls need no lookup.
class OffsetCursor : public boost::intrusive::list_base_hook<
                         boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  // Whether the group is known to have an offset here, and no pending reset.
  bool is_plain() const { return is_plain_; }

  QueueOffset pulled;  // how far a consumer has pulled

 private:
  friend class OffsetManager;
  enum class ResetState : std::uint8_t { kFromTable, kPending, kTaken };

  QueueOffset offset_;  // without has_offset_, only the last value that was committed here
  const std::string *group_ = nullptr, *topic_ = nullptr;
  OffsetLoad reserved_;  // budget held until the table has an offset of the queue
  std::int32_t queue_id_ = 0;
  ResetState reset_ = ResetState::kFromTable;
  bool has_offset_ = false;
  bool has_commit_ = false, has_taken_ = false;  // changes that are not in the table yet
  // A cursor with such changes is in one list: the dirty ones, or those of a command in flight.
  bool is_dirty_ = false;
  bool is_kept_ = false, is_plain_ = false;
};

class OffsetManager final : public StateMachine::Listener {
 public:
  using Done = replog::CommandLog::Done;
  enum class CommitResult : std::uint8_t {
    kStored,
    kPendingReset,  // not stored; respond 0 with `Offset has been previously reset`
    kNotLeading,    // not stored
    kNoCapacity,    // not stored: admit() says why
  };

  // All references must outlive this object.
  OffsetManager(StateMachine& machine, replog::CommandLog& log, Clock& clock);
  ~OffsetManager() override;

  // Call once the term-start record of this member, and thus every earlier record, is applied.
  void begin_term(Term term);
  // Drops all changes that are not committed in the log.
  void end_term();

  // Sets the memory budget for offsets. By default, there is no limit.
  void limit(const OffsetLoad& max);
  // Succeeds if the group has an offset in that queue, or if the budget allows a new one.
  Result<void> admit(std::string_view group, std::string_view topic, std::int32_t queue_id);
  Result<void> admit(std::span<const OffsetEntry> entries);
  // Reserves memory budget for a command's new offsets, until the returned callback runs.
  Done reserve(const OffsetLoad& load, Done done);

  std::optional<QueueOffset> query(std::string_view group, std::string_view topic,
                                   std::int32_t queue_id) const;
  CommitResult commit(std::string_view group, std::string_view topic, std::int32_t queue_id,
                      QueueOffset offset);

  // Returns how far a consumer has pulled. Not replicated. Falls back to query().
  std::optional<QueueOffset> query_pull_offset(std::string_view group, std::string_view topic,
                                               std::int32_t queue_id) const;
  // Returns the queue's cursor, whose `pulled` the caller must set. It is valid until version()
  // changes. Null if memory is short; lag is then less detailed, and commits go by name.
  OffsetCursor* keep(std::string_view group, std::string_view topic, std::int32_t queue_id);
  std::uint64_t version() const { return version_; }
  // Like commit(), but returns false and does nothing if that would need a table lookup.
  bool try_commit(OffsetCursor& cursor, QueueOffset offset) {
    if (!cursor.is_plain_) return false;
    if (cursor.offset_ == offset) return cursor.has_offset_;
    store(cursor, offset);
    return true;
  }
  // False if the table has all offsets of the group in this topic.
  bool may_be_ahead(std::string_view group, std::string_view topic) const {
    return cursors_.queues(group, topic) != nullptr;
  }

  bool has_pending_reset(std::string_view group, std::string_view topic,
                         std::int32_t queue_id) const;
  // For pulls: returns the offset for an OFFSET_RESET response, once. Cheap if no reset is pending.
  std::optional<QueueOffset> take_pending_reset(std::string_view group, std::string_view topic,
                                                std::int32_t queue_id);

  // The leader's view of all queues of topic@group, of a group's topics and a topic's groups.
  std::map<std::int32_t, QueueOffset> queues(std::string_view group, std::string_view topic) const;
  std::vector<std::string> topics_of(std::string_view group) const;  // sorted
  std::vector<std::string> groups_of(std::string_view topic) const;  // sorted

  // Each flushes the earlier commits, and then appends one command. `done` may be empty.
  void reset(std::vector<OffsetEntry> entries, PendingReset pending, Done done);
  void remove(std::string_view group, std::string_view topic, Done done);  // one name may be empty
  void clone(std::string_view source_group, std::string_view target_group, std::string_view topic,
             Done done);

  // Call from a timer. Flushes if `interval_us` has passed since the last flush, there is something
  // to write and no batch is in flight. One call writes up to kOffsetsPerCall offsets. Returns true
  // if more are due, and must then be called again soon.
  static constexpr std::size_t kOffsetsPerCall = 256;
  bool flush_if_due(std::int64_t interval_us);
  // Writes everything at once (for shutdown, leadership transfer or a delete). `done` may be empty.
  // It gets the first error, or success once these and all in-flight batches are applied.
  void flush(Done done);
  // Queues with a change that is not yet in the log.
  std::size_t dirty() const { return dirty_.size() + due_.size(); }

 private:
  using ResetState = OffsetCursor::ResetState;
  using Cursors = boost::intrusive::list<OffsetCursor, boost::intrusive::constant_time_size<false>>;
  struct Waiter {
    Done done;
    std::optional<Error> error;
  };

  void on_offsets_removed(std::string_view group, std::string_view topic) override;
  void on_topics_forgotten(const TopicNames& names) override;
  void on_reload() override;

  CommandStamp stamp() const;
  OffsetLoad load_of_another(std::string_view group, std::string_view topic) const;
  OffsetLoad load() const;
  Result<void> admit(const OffsetLoad& more);
  OffsetCursor& cursor_of(std::string_view group, std::string_view topic, std::int32_t queue_id);
  // Like cursor_of(), for a cursor that is about to get an offset.
  OffsetCursor& touch(std::string_view group, std::string_view topic, std::int32_t queue_id);
  void store(OffsetCursor& cursor, QueueOffset offset) {
    cursor.offset_ = offset;
    cursor.has_offset_ = cursor.has_commit_ = true;
    mark_dirty(cursor);
  }
  void mark_dirty(OffsetCursor& cursor) {
    if (std::exchange(cursor.is_dirty_, true)) return;
    cursor.unlink();
    dirty_.push_back(cursor);
  }
  // Makes the table authoritative for these cursors again.
  void settle(Cursors& cursors);
  void append_dirty();
  void append_batch();
  void batch_done(Cursors& sent, const Result<void>& result);
  void run_waiters();
  void append(EncodedCommand command, Done done);
  void clear_overlay();
  void recount();

  StateMachine& machine_;
  replog::CommandLog& log_;
  Clock& clock_;
  Term term_;
  bool leading_ = false;
  QueueTree<OffsetCursor> cursors_;  // kept, dirty, or in flight
  Cursors dirty_, due_;              // due_ has the dirty ones whose flush has begun
  memory::MemoryBudget memory_budget_{"offsets"}, lite_budget_{"offsets of lite topics"};
  memory::PressureLimit pull_pressure_limit_;
  OffsetLoad new_in_overlay_, reserved_;  // offsets that are not in the table yet
  std::size_t pending_in_overlay_ = 0;
  std::size_t batches_in_flight_ = 0;
  std::vector<Waiter> waiters_;  // they wait until no batch is in flight
  std::uint64_t version_ = 0;
  std::int64_t last_flush_us_ = 0;
  // Replaced at every term, so that callbacks of an earlier term or a destroyed manager see that it
  // has expired.
  std::shared_ptr<bool> guard_;
};

}  // namespace gantry::state
