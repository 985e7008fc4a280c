// SPDX-License-Identifier: Apache-2.0
#include "state/offset_manager.h"

#include <algorithm>
#include <set>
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
  const bool has_one = overlay_.queues(group, topic) != nullptr ||
                       machine_.offsets().queues(group, topic) != nullptr;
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
  // Apache RocketMQ must find these two if it takes the store back.
  const bool of_transactions =
      group == kTransactionGroup && (topic == kTransHalfTopic || topic == kTransOpHalfTopic);
  if (of_transactions || query(group, topic, queue_id)) return {};
  const OffsetLoad more = load_of_another(group, topic);
  // The broker moves messages there that the group could read before.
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
  const Entry* entry = overlay_.find(group, topic, queue_id);
  if (entry != nullptr && entry->offset) return entry->offset;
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
  Entry& entry = touch(group, topic, queue_id);
  entry.offset = offset;
  set_dirty(entry, true, entry.dirty_taken);
  return CommitResult::kStored;
}

std::optional<QueueOffset> OffsetManager::query_pull_offset(std::string_view group,
                                                            std::string_view topic,
                                                            std::int32_t queue_id) const {
  const QueueOffset* pulled = pull_offsets_.find(group, topic, queue_id);
  return pulled != nullptr ? *pulled : query(group, topic, queue_id);
}

void OffsetManager::commit_pull_offset(std::string_view group, std::string_view topic,
                                       std::int32_t queue_id, QueueOffset offset) {
  // Any such name can be pulled, so only queues in which the group has an offset get an entry.
  if (protocol::has_light_prefix(topic) && !query(group, topic, queue_id)) return;
  if (QueueOffset* known = pull_offsets_.find(group, topic, queue_id)) {
    *known = offset;
  } else if (pull_pressure_limit_.has_capacity(memory_budget_.bytes_max(),
                                               pull_offsets_.load().bytes)) {
    pull_offsets_.at(group, topic, queue_id) = offset;  // optional: lag only gets less detailed
  }
}

bool OffsetManager::has_pending_reset(std::string_view group, std::string_view topic,
                                      std::int32_t queue_id) const {
  if (pending_in_overlay_ == 0 && machine_.offsets().pending_resets() == 0) return false;
  const Entry* entry = overlay_.find(group, topic, queue_id);
  if (entry != nullptr && entry->reset != ResetState::kFromTable) {
    return entry->reset == ResetState::kPending;
  }
  const OffsetTable::Entry* committed = machine_.offsets().find(group, topic, queue_id);
  return committed != nullptr && committed->pending_reset;
}

std::optional<QueueOffset> OffsetManager::take_pending_reset(std::string_view group,
                                                             std::string_view topic,
                                                             std::int32_t queue_id) {
  if (!leading_ || !has_pending_reset(group, topic, queue_id)) return std::nullopt;
  const std::optional<QueueOffset> offset = query(group, topic, queue_id);
  Entry& entry = touch(group, topic, queue_id);
  if (entry.reset == ResetState::kPending) --pending_in_overlay_;
  entry.reset = ResetState::kTaken;
  entry.offset = offset;
  set_dirty(entry, false, true);
  return offset;
}

std::map<std::int32_t, QueueOffset> OffsetManager::queues(std::string_view group,
                                                          std::string_view topic) const {
  std::map<std::int32_t, QueueOffset> out;
  if (const auto* committed = machine_.offsets().queues(group, topic)) {
    for (const auto& [queue_id, entry] : *committed) out.emplace(queue_id, entry.offset);
  }
  if (const auto* newer = overlay_.queues(group, topic)) {
    for (const auto& [queue_id, entry] : *newer) {
      if (entry.offset) out.insert_or_assign(queue_id, *entry.offset);
    }
  }
  return out;
}

std::vector<std::string> OffsetManager::topics_of(std::string_view group) const {
  const std::vector<std::string> committed = machine_.offsets().topics_of(group);
  std::set<std::string> names(committed.begin(), committed.end());
  if (const auto* topics = overlay_.topics(group)) {
    for (const auto& entry : *topics) names.insert(entry.first);
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> OffsetManager::groups_of(std::string_view topic) const {
  const std::vector<std::string> committed = machine_.offsets().groups_of(topic);
  std::set<std::string> names(committed.begin(), committed.end());
  overlay_.for_each([&](const std::string& group, const std::string& of_topic, const auto&) {
    if (of_topic == topic) names.insert(group);
  });
  return {names.begin(), names.end()};
}

void OffsetManager::reset(std::vector<OffsetEntry> entries, PendingReset pending, Done done) {
  if (!leading_) return finish(done, std::unexpected(not_leading()));
  if (auto admitted = admit(entries); !admitted) return finish(done, std::move(admitted));
  append_dirty();
  std::vector<Sent> sent;
  for (const OffsetEntry& reset : entries) {
    Entry& entry = touch(reset.group, reset.topic, reset.queue_id);
    const bool was_pending = entry.reset == ResetState::kPending;
    entry.offset = reset.offset;
    entry.reset = pending == PendingReset::kYes ? ResetState::kPending : ResetState::kTaken;
    if (was_pending) --pending_in_overlay_;
    if (entry.reset == ResetState::kPending) ++pending_in_overlay_;
    set_dirty(entry, false, false);
    sent.push_back(Sent{{reset.group, reset.topic, reset.queue_id}, entry.version});
  }
  log_.append_command(reset_offsets_command(stamp(), entries, pending).body,
                      [this, guard = std::weak_ptr(guard_), sent = std::move(sent),
                       done = std::move(done)](Result<void> result) mutable {
                        // Applied, the table says the same; failed, the table is right again.
                        if (!guard.expired()) {
                          for (const Sent& entry : sent) erase_if_version(entry);
                        }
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

void OffsetManager::flush_if_due(std::int64_t interval_us) {
  if (!leading_ || dirty_ == 0 || batches_in_flight_ != 0) return;
  if (clock_.steady_us() - last_flush_us_ < interval_us) return;
  append_dirty();
}

void OffsetManager::flush(Done done) {
  if (!leading_) return finish(done, std::unexpected(not_leading()));
  waiters_.push_back(Waiter{std::move(done), std::nullopt});
  append_dirty();
  run_waiters();
}

void OffsetManager::append_dirty() {
  last_flush_us_ = clock_.steady_us();
  std::vector<Batch> batches = take_dirty();
  batches_in_flight_ += batches.size();  // all of them first: a refused append reports at once
  for (Batch& batch : batches) append_batch(std::move(batch));
}

std::vector<OffsetManager::Batch> OffsetManager::take_dirty() {
  constexpr std::size_t kEntryBytes = 32;  // queue id, offset and framing, generously
  std::vector<Batch> batches;
  if (dirty_ == 0) return batches;
  overlay_.for_each(
      [&](const std::string& group, const std::string& topic, QueueTree<Entry>::Queues& queues) {
        for (auto& [queue_id, entry] : queues) {
          if (!entry.dirty()) continue;
          const std::size_t bytes = 2 * (group.size() + topic.size() + kEntryBytes);
          if (batches.empty() || batches.back().bytes + bytes > kCommandBytesMax) {
            batches.emplace_back();
          }
          Batch& batch = batches.back();
          batch.bytes += bytes;
          if (entry.dirty_taken) batch.taken.push_back({group, topic, queue_id});
          if (entry.dirty_offset) batch.offsets.push_back({group, topic, queue_id, *entry.offset});
          batch.sent.push_back(Sent{{group, topic, queue_id}, entry.version});
          set_dirty(entry, false, false);
        }
      });
  return batches;
}

void OffsetManager::append_batch(Batch batch) {
  log_.append_command(
      commit_offsets_command(stamp(), batch.offsets, batch.taken).body,
      [this, guard = std::weak_ptr(guard_), sent = std::move(batch.sent)](Result<void> result) {
        if (!guard.expired()) batch_done(sent, result);
      });
}

void OffsetManager::batch_done(const std::vector<Sent>& sent, const Result<void>& result) {
  --batches_in_flight_;
  for (const Sent& key : sent) {
    if (result) {
      erase_if_version(key);
      continue;
    }
    // Written again with the next batch, unless a reset has replaced it since.
    Entry* entry = overlay_.find(key.key.group, key.key.topic, key.key.queue_id);
    if (entry == nullptr || entry->reset == ResetState::kPending) continue;
    set_dirty(*entry, entry->offset.has_value(), entry->reset == ResetState::kTaken);
  }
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

OffsetManager::Entry& OffsetManager::touch(std::string_view group, std::string_view topic,
                                           std::int32_t queue_id) {
  Entry* entry = overlay_.find(group, topic, queue_id);
  if (entry == nullptr) {
    const bool is_new = machine_.offsets().find(group, topic, queue_id) == nullptr;
    const OffsetLoad reserved = is_new ? load_of_another(group, topic) : OffsetLoad();
    entry = &overlay_.at(group, topic, queue_id);
    entry->reserved = reserved;
    new_in_overlay_ += reserved;
  }
  entry->version = next_version_++;
  return *entry;
}

void OffsetManager::set_dirty(Entry& entry, bool offset, bool taken) {
  if (entry.dirty()) --dirty_;
  entry.dirty_offset = offset;
  entry.dirty_taken = taken;
  if (entry.dirty()) ++dirty_;
}

bool OffsetManager::erase_if_version(const Sent& sent) {
  const auto& [group, topic, queue_id] = sent.key;
  Entry* entry = overlay_.find(group, topic, queue_id);
  if (entry == nullptr) return false;
  new_in_overlay_ -= std::exchange(entry->reserved, {});
  if (entry->version != sent.version) return false;
  if (entry->reset == ResetState::kPending) --pending_in_overlay_;
  set_dirty(*entry, false, false);
  overlay_.erase(group, topic, queue_id);
  return true;
}

void OffsetManager::on_offsets_removed(std::string_view group, std::string_view topic) {
  const auto remove_from = [&](auto& tree) {
    if (topic.empty()) {
      tree.erase_group(group);
    } else if (group.empty()) {
      tree.erase_topic(topic);
    } else {
      tree.erase(group, topic);
    }
  };
  remove_from(overlay_);
  remove_from(pull_offsets_);
  recount();
}

void OffsetManager::on_topics_forgotten(const TopicNames& names) {
  pull_offsets_.erase_topics(names);
  if (overlay_.erase_topics(names)) recount();
}

void OffsetManager::on_reload() { clear_overlay(); }

void OffsetManager::clear_overlay() {
  overlay_.clear();
  pull_offsets_.clear();
  new_in_overlay_ = {};
  dirty_ = 0;
  pending_in_overlay_ = 0;
}

void OffsetManager::recount() {
  dirty_ = 0;
  pending_in_overlay_ = 0;
  new_in_overlay_ = {};
  overlay_.for_each([this](const auto&, const auto&, const QueueTree<Entry>::Queues& queues) {
    for (const auto& queue : queues) {
      new_in_overlay_ += queue.second.reserved;
      dirty_ += queue.second.dirty() ? 1U : 0U;
      pending_in_overlay_ += queue.second.reset == ResetState::kPending ? 1U : 0U;
    }
  });
}

}  // namespace gantry::state
