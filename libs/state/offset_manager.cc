// SPDX-License-Identifier: Apache-2.0
#include "state/offset_manager.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "state/completion.h"
#include "state/name_rules.h"
#include "state/system_topics.h"

namespace gantry::state {
namespace {
constexpr std::size_t kLiteOffsetBytes = 256;
}

OffsetManager::OffsetManager(StateMachine& machine, replog::CommandLog& log, Clock& clock)
    : machine_(machine), log_(log), clock_(clock) {
  machine_.add_listener(this);
}

OffsetManager::~OffsetManager() { machine_.remove_listener(this); }

void OffsetManager::begin_term(Term term) {
  end_term();
  term_ = term;
  leading_ = true;
  guard_ = std::make_shared<bool>(true);
  last_flush_us_ = clock_.steady_us();
}

void OffsetManager::end_term() {
  leading_ = false;
  guard_.reset();
  batches_in_flight_ = 0;
  reserved_ = {};
  clear_overlay();
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    finish(waiter.done, std::unexpected(not_leading()));
  }
}

CommandStamp OffsetManager::stamp() const { return CommandStamp{clock_.wall_ms(), term_}; }

void OffsetManager::limit(const OffsetLoad& max) {
  memory_budget_.set_bytes_max(max.bytes);
  lite_budget_.set_bytes_max(max.of_lites * kLiteOffsetBytes);
}

OffsetLoad OffsetManager::load_of_another(std::string_view group, std::string_view topic) const {
  const auto has_offset = [](const auto& queue) { return queue.second.has_offset_; };
  const auto* const newer = cursors_.queues(group, topic);
  const bool has_one = machine_.offsets().queues(group, topic) != nullptr ||
                       (newer != nullptr && std::ranges::any_of(*newer, has_offset));
  OffsetLoad more = load_of(group, topic, has_one ? 2 : 1);
  more -= load_of(group, topic, has_one ? 1 : 0);
  return more;
}

OffsetLoad OffsetManager::load() const {
  OffsetLoad used = machine_.offsets().tree().load();
  used += new_in_overlay_;
  used += reserved_;
  return used;
}

Result<void> OffsetManager::admit(const OffsetLoad& more) {
  const OffsetLoad used = load();
  GANTRY_TRY(memory_budget_.admit(used.bytes, more.bytes));
  return lite_budget_.admit(used.of_lites * kLiteOffsetBytes, more.of_lites * kLiteOffsetBytes);
}

Result<void> OffsetManager::admit(std::string_view group, std::string_view topic,
                                  std::int32_t queue_id) {
  // Apache RocketMQ needs these two offsets if it reopens the store.
  const bool of_transactions =
      group == kTransactionGroup && (topic == kTransHalfTopic || topic == kTransOpHalfTopic);
  if (of_transactions || query(group, topic, queue_id)) return {};
  const OffsetLoad more = load_of_another(group, topic);
  // A retry topic may use the reserve: it gets messages that the group could already read.
  if (is_retry_topic(topic)) return memory_budget_.admit_to_reserve(load().bytes, more.bytes);
  return admit(more);
}

Result<void> OffsetManager::admit(std::span<const OffsetEntry> entries) {
  OffsetLoad more;
  for (const OffsetEntry& entry : entries) {
    if (query(entry.group, entry.topic, entry.queue_id)) continue;
    more += load_of(entry.group, entry.topic, 1);
  }
  return admit(more);
}

OffsetManager::Done OffsetManager::reserve(const OffsetLoad& load, Done done) {
  if (!leading_ || load == OffsetLoad()) return done;
  reserved_ += load;
  return [this, guard = std::weak_ptr(guard_), load,
          done = std::move(done)](Result<void> result) mutable {
    if (!guard.expired()) reserved_ -= load;
    finish(done, std::move(result));
  };
}

std::optional<QueueOffset> OffsetManager::query(std::string_view group, std::string_view topic,
                                                std::int32_t queue_id) const {
  const OffsetCursor* const cursor = cursors_.find(group, topic, queue_id);
  if (cursor != nullptr && cursor->has_offset_) return cursor->offset_;
  return machine_.offsets().committed(group, topic, queue_id);
}

OffsetManager::CommitResult OffsetManager::commit(std::string_view group, std::string_view topic,
                                                  std::int32_t queue_id, QueueOffset offset) {
  if (!leading_) return CommitResult::kNotLeading;
  if (has_pending_reset(group, topic, queue_id)) return CommitResult::kPendingReset;
  // Idle consumers commit the same offsets again and again.
  const std::optional<QueueOffset> known = query(group, topic, queue_id);
  if (known == offset) return CommitResult::kStored;
  if (!known && !admit(group, topic, queue_id)) return CommitResult::kNoCapacity;
  OffsetCursor& cursor = touch(group, topic, queue_id);
  cursor.is_plain_ = true;
  store(cursor, offset);
  return CommitResult::kStored;
}

std::optional<QueueOffset> OffsetManager::query_pull_offset(std::string_view group,
                                                            std::string_view topic,
                                                            std::int32_t queue_id) const {
  const OffsetCursor* const cursor = cursors_.find(group, topic, queue_id);
  return cursor != nullptr && cursor->is_kept_ ? cursor->pulled : query(group, topic, queue_id);
}

OffsetCursor* OffsetManager::keep(std::string_view group, std::string_view topic,
                                  std::int32_t queue_id) {
  // Any such name can be pulled, so only queues in which the group has an offset get a cursor.
  if (protocol::has_light_prefix(topic) && !query(group, topic, queue_id)) return nullptr;
  if (cursors_.find(group, topic, queue_id) == nullptr &&
      !pull_pressure_limit_.has_capacity(memory_budget_.bytes_max(), cursors_.load().bytes)) {
    return nullptr;
  }
  OffsetCursor& cursor = cursor_of(group, topic, queue_id);
  cursor.is_kept_ = true;
  return &cursor;
}

bool OffsetManager::has_pending_reset(std::string_view group, std::string_view topic,
                                      std::int32_t queue_id) const {
  if (pending_in_overlay_ == 0 && machine_.offsets().pending_resets() == 0) return false;
  const OffsetCursor* const cursor = cursors_.find(group, topic, queue_id);
  if (cursor != nullptr && cursor->reset_ != ResetState::kFromTable) {
    return cursor->reset_ == ResetState::kPending;
  }
  const OffsetTable::Entry* committed = machine_.offsets().find(group, topic, queue_id);
  return committed != nullptr && committed->pending_reset;
}

std::optional<QueueOffset> OffsetManager::take_pending_reset(std::string_view group,
                                                             std::string_view topic,
                                                             std::int32_t queue_id) {
  if (!leading_ || !has_pending_reset(group, topic, queue_id)) return std::nullopt;
  const QueueOffset offset = query(group, topic, queue_id).value();
  OffsetCursor& cursor = touch(group, topic, queue_id);
  if (cursor.reset_ == ResetState::kPending) --pending_in_overlay_;
  cursor.reset_ = ResetState::kTaken;
  cursor.offset_ = offset;
  cursor.has_offset_ = cursor.has_taken_ = true;
  cursor.has_commit_ = false;
  mark_dirty(cursor);
  return offset;
}

std::map<std::int32_t, QueueOffset> OffsetManager::queues(std::string_view group,
                                                          std::string_view topic) const {
  std::map<std::int32_t, QueueOffset> out;
  if (const auto* committed = machine_.offsets().queues(group, topic)) {
    for (const auto& [queue_id, entry] : *committed) out.emplace(queue_id, entry.offset);
  }
  if (const auto* newer = cursors_.queues(group, topic)) {
    for (const auto& [queue_id, cursor] : *newer) {
      if (cursor.has_offset_) out.insert_or_assign(queue_id, cursor.offset_);
    }
  }
  return out;
}

std::vector<std::string> OffsetManager::topics_of(std::string_view group) const {
  std::vector<std::string> committed = machine_.offsets().topics_of(group);
  const auto* const topics = cursors_.topics(group);
  if (topics == nullptr || new_in_overlay_ == OffsetLoad()) return committed;
  std::set<std::string> names(committed.begin(), committed.end());
  for (const auto& entry : *topics) {
    if (!queues(group, entry.first).empty()) names.insert(entry.first);
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> OffsetManager::groups_of(std::string_view topic) const {
  std::vector<std::string> committed = machine_.offsets().groups_of(topic);
  if (new_in_overlay_ == OffsetLoad()) return committed;
  std::set<std::string> names(committed.begin(), committed.end());
  cursors_.for_each([&](const std::string& group, const std::string& of_topic, const auto&) {
    if (of_topic == topic && !queues(group, topic).empty()) names.insert(group);
  });
  return {names.begin(), names.end()};
}

void OffsetManager::reset(std::vector<OffsetEntry> entries, PendingReset pending, Done done) {
  if (!leading_) return finish(done, std::unexpected(not_leading()));
  if (auto admitted = admit(entries); !admitted) return finish(done, std::move(admitted));
  append_dirty();
  auto sent = std::make_unique<Cursors>();
  for (const OffsetEntry& reset : entries) {
    OffsetCursor& cursor = touch(reset.group, reset.topic, reset.queue_id);
    if (cursor.reset_ == ResetState::kPending) --pending_in_overlay_;
    cursor.reset_ = pending == PendingReset::kYes ? ResetState::kPending : ResetState::kTaken;
    if (cursor.reset_ == ResetState::kPending) ++pending_in_overlay_;
    cursor.offset_ = reset.offset;
    cursor.has_offset_ = true;
    cursor.has_commit_ = cursor.has_taken_ = cursor.is_dirty_ = cursor.is_plain_ = false;
    cursor.unlink();
    sent->push_back(cursor);
  }
  log_.append_command(reset_offsets_command(stamp(), entries, pending).body,
                      [this, guard = std::weak_ptr(guard_), sent = std::move(sent),
                       done = std::move(done)](Result<void> result) mutable {
                        // Whether the command was applied or failed, the table is authoritative
                        // again.
                        if (!guard.expired()) settle(*sent);
                        finish(done, std::move(result));
                      });
}

void OffsetManager::remove(std::string_view group, std::string_view topic, Done done) {
  append(delete_offsets_command(stamp(), group, topic), std::move(done));
}

void OffsetManager::clone(std::string_view source_group, std::string_view target_group,
                          std::string_view topic, Done done) {
  OffsetLoad more;
  for (const std::string& name :
       topic.empty() ? topics_of(source_group) : std::vector{std::string(topic)}) {
    const std::size_t copied = queues(source_group, name).size();
    more += load_of(target_group, name, memory::growth(queues(target_group, name).size(), copied));
  }
  if (auto admitted = admit(more); !admitted) return finish(done, std::move(admitted));
  append(clone_offsets_command(stamp(), source_group, target_group, topic),
         reserve(more, std::move(done)));
}

void OffsetManager::append(EncodedCommand command, Done done) {
  if (!leading_) return finish(done, std::unexpected(not_leading()));
  append_dirty();
  log_.append_command(
      std::move(command.body),
      [done = std::move(done)](Result<void> result) mutable { finish(done, std::move(result)); });
}

bool OffsetManager::flush_if_due(std::int64_t interval_us) {
  if (!leading_) return false;
  if (due_.empty()) {
    if (dirty_.empty() || batches_in_flight_ != 0) return false;
    if (clock_.steady_us() - last_flush_us_ < interval_us) return false;
    last_flush_us_ = clock_.steady_us();
    due_.swap(dirty_);
  }
  ++batches_in_flight_;
  append_batch();
  return !due_.empty();
}

void OffsetManager::flush(Done done) {
  if (!leading_) return finish(done, std::unexpected(not_leading()));
  waiters_.push_back(Waiter{std::move(done), std::nullopt});
  append_dirty();
}

void OffsetManager::append_dirty() {
  last_flush_us_ = clock_.steady_us();
  due_.splice(due_.end(), dirty_);
  ++batches_in_flight_;  // a rejected batch completes at once, and must not end the waiters' flush
  while (!due_.empty()) {
    ++batches_in_flight_;
    append_batch();
  }
  --batches_in_flight_;
  run_waiters();
}

// Writes the first due cursors as one command. A topic's dirty queues go together, so that the
// command names the topic and the group once.
void OffsetManager::append_batch() {
  constexpr std::size_t kEntryBytes = 32;  // queue id, offset and framing, generously
  auto sent = std::make_unique<Cursors>();
  std::vector<OffsetEntry> offsets;
  offsets.reserve(kOffsetsPerCall);
  std::vector<QueueKey> taken, added;
  std::size_t bytes = 0, count = 0;
  const auto take = [&](OffsetCursor& cursor) {
    const std::string &group = *cursor.group_, &topic = *cursor.topic_;
    const std::int32_t queue_id = cursor.queue_id_;
    if (cursor.has_taken_) taken.push_back({group, topic, queue_id});
    if (cursor.has_commit_) offsets.push_back({group, topic, queue_id, cursor.offset_});
    if (cursor.reserved_ != OffsetLoad()) added.push_back({group, topic, queue_id});
    cursor.is_dirty_ = false;
    cursor.unlink();
    sent->push_back(cursor);
    ++count;
    bytes += 2 * (group.size() + topic.size() + kEntryBytes);
  };
  const auto has_room = [&] { return count < kOffsetsPerCall && bytes < kCommandBytesMax / 2; };
  while (!due_.empty() && has_room()) {
    OffsetCursor& first = due_.front();
    take(first);
    for (auto& [queue_id, cursor] : *cursors_.queues(*first.group_, *first.topic_)) {
      if (!has_room()) break;
      if (cursor.is_dirty_) take(cursor);
    }
  }
  log_.append_command(commit_offsets_command(stamp(), offsets, taken).body,
                      [this, guard = std::weak_ptr(guard_), sent = std::move(sent),
                       added = std::move(added)](Result<void> result) {
                        if (guard.expired()) return;
                        // The table now counts these, even if their cursors have changed again.
                        for (const auto& [group, topic, queue_id] : added) {
                          OffsetCursor* const cursor = cursors_.find(group, topic, queue_id);
                          if (result && cursor != nullptr)
                            new_in_overlay_ -= std::exchange(cursor->reserved_, {});
                        }
                        batch_done(*sent, result);
                      });
}

// `sent` no longer has the cursors that were changed, reset or removed since.
void OffsetManager::batch_done(Cursors& sent, const Result<void>& result) {
  --batches_in_flight_;
  if (result) settle(sent);
  while (!sent.empty()) mark_dirty(sent.front());
  if (!result) {
    for (Waiter& waiter : waiters_) {
      if (!waiter.error) waiter.error = result.error();
    }
  }
  run_waiters();
}

void OffsetManager::run_waiters() {
  if (batches_in_flight_ != 0) return;
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    if (waiter.error) {
      finish(waiter.done, std::unexpected(*std::move(waiter.error)));
    } else {
      finish(waiter.done, {});
    }
  }
}

OffsetCursor& OffsetManager::cursor_of(std::string_view group, std::string_view topic,
                                       std::int32_t queue_id) {
  OffsetCursor& cursor = cursors_.at(group, topic, queue_id);
  if (cursor.group_ == nullptr) {
    std::tie(cursor.group_, cursor.topic_) = cursors_.names(group, topic);
    cursor.queue_id_ = queue_id;
  }
  return cursor;
}

OffsetCursor& OffsetManager::touch(std::string_view group, std::string_view topic,
                                   std::int32_t queue_id) {
  OffsetCursor& cursor = cursor_of(group, topic, queue_id);
  if (!cursor.has_offset_ && machine_.offsets().find(group, topic, queue_id) == nullptr) {
    cursor.reserved_ = load_of_another(group, topic);
    new_in_overlay_ += cursor.reserved_;
  }
  return cursor;
}

void OffsetManager::settle(Cursors& cursors) {
  while (!cursors.empty()) {
    OffsetCursor& cursor = cursors.front();
    cursors.pop_front();
    new_in_overlay_ -= std::exchange(cursor.reserved_, {});
    if (cursor.reset_ == ResetState::kPending) --pending_in_overlay_;
    if (cursor.reset_ != ResetState::kFromTable) cursor.is_plain_ = false;
    cursor.reset_ = ResetState::kFromTable;
    cursor.has_offset_ = cursor.has_commit_ = cursor.has_taken_ = false;
    if (!cursor.is_kept_) cursors_.erase(*cursor.group_, *cursor.topic_, cursor.queue_id_);
  }
}

void OffsetManager::on_offsets_removed(std::string_view group, std::string_view topic) {
  const bool is_erased = topic.empty()   ? cursors_.erase_group(group)
                         : group.empty() ? cursors_.erase_topic(topic)
                                         : cursors_.erase(group, topic);
  if (is_erased) recount();
}

void OffsetManager::on_topics_forgotten(const TopicNames& names) {
  if (cursors_.erase_topics(names)) recount();
}

void OffsetManager::on_reload() { clear_overlay(); }

void OffsetManager::clear_overlay() {
  cursors_.clear();
  recount();
}

// Call this after erasing cursors.
void OffsetManager::recount() {
  ++version_;
  if (pending_in_overlay_ == 0 && new_in_overlay_ == OffsetLoad()) return;
  pending_in_overlay_ = 0;
  new_in_overlay_ = {};
  cursors_.for_each([this](const auto&, const auto&, const auto& queues) {
    for (const auto& [queue_id, cursor] : queues) {
      new_in_overlay_ += cursor.reserved_;
      pending_in_overlay_ += cursor.reset_ == ResetState::kPending ? 1U : 0U;
    }
  });
}

}  // namespace gantry::state
