// SPDX-License-Identifier: Apache-2.0
#include "index/queue_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/decimal.h"
#include "logging/log.h"
#include "runtime/open_files.h"

namespace gantry::index {
namespace {

constexpr Logger kLog("queues");

constexpr std::string_view kBoundsFileName = "gantry.bounds";  // no topic name has a dot
constexpr std::size_t kRemovedAtOnceMax = 32;  // queues; each takes up to 1 ms on a busy disk
constexpr WorkBudget::Cost kVisitCost{150}, kSyncNamesCost{1000};
constexpr std::chrono::microseconds kFileCreationCost{100}, kFileRemovalCost{500};

WorkBudget::Cost write_cost(const ConsumeQueue& queue) {
  if (!queue.dirty()) return kVisitCost;
  return queue.has_files() ? QueueStore::kFileAccessCost : kFileCreationCost;
}

void move_queues(std::vector<ConsumeQueue*>& from, std::vector<ConsumeQueue*>& to) {
  if (to.empty()) return to.swap(from);
  to.insert(to.end(), from.begin(), from.end());
  from.clear();
}

std::vector<std::string> each_once(std::vector<std::string> names) {
  std::ranges::sort(names);
  const auto [twice, end] = std::ranges::unique(names);
  names.erase(twice, end);
  return names;
}

std::optional<std::int32_t> parse_queue_id(std::string_view name) {
  const auto id = parse_integer<std::int32_t>(name);
  return id >= 0 && id <= kQueueIdMax ? id : std::nullopt;
}

}  // namespace

QueueStore::QueueStore(io::FileSystem& fs, std::string directory, std::int64_t file_bytes,
                       std::size_t open_files_max)
    : fs_(fs),
      directory_(std::move(directory)),
      file_bytes_(file_bytes),
      open_files_(open_files_max > 0 ? open_files_max : runtime::open_file_shares().queues) {}

std::string QueueStore::queue_directory(std::string_view topic, std::int32_t queue_id) const {
  return fmt::format("{}/{}/{}", directory_, topic, queue_id);
}

Result<void> QueueStore::load(LogPosition log_begin, LogPosition log_applied, bool writes_lost) {
  GANTRY_TRY(fs_.create_directories(directory_));
  // The directory may be unsynced: it is new, was recreated, or was left by a killed process.
  GANTRY_TRY(fs_.sync_directory(io::parent_directory(directory_)));
  if (fs_.exists(trash_directory()).value_or(false)) {
    GANTRY_TRY(fs_.remove_recursively(trash_directory()));
  }
  log_begin_ = log_begin;
  appended_ = durable_ = log_applied;
  const StoreStamp stamp{log_begin, log_applied, file_bytes_};
  const auto saved = GANTRY_TRY(take_saved_bounds(stamp));
  const auto topics = GANTRY_TRY(fs_.list(directory_));
  for (const io::DirectoryEntry& topic : topics) {
    if (!topic.is_directory) continue;
    if (const auto known = saved.find(topic.name); known != saved.end() && !writes_lost) {
      for (const SavedQueue& queue : known->second) get(topic.name, queue.id).restore(queue);
    } else {
      GANTRY_TRY(load_topic(topic.name, stamp, writes_lost));
    }
  }
  return {};
}

Result<void> QueueStore::load_topic(const std::string& topic, const StoreStamp& stamp,
                                    bool writes_lost) {
  const auto queues = GANTRY_TRY(fs_.list(directory_ + "/" + topic));
  for (const io::DirectoryEntry& queue : queues) {
    const auto id = parse_queue_id(queue.name);
    if (!queue.is_directory || !id) continue;
    ConsumeQueue& loaded = get(topic, *id);
    GANTRY_TRY(loaded.load(stamp.log_begin, stamp.log_applied, writes_lost));
    if (loaded.unsynced()) unsynced_.push_back(&loaded);
  }
  return {};
}

std::string QueueStore::bounds_path() const {
  return fmt::format("{}/{}", directory_, kBoundsFileName);
}

// Durably deletes the file before any queue can change.
Result<SavedTopics> QueueStore::take_saved_bounds(const StoreStamp& stamp) {
  const auto bytes = io::read_file(fs_, bounds_path());
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return SavedTopics();
  GANTRY_TRY(fs_.remove(bounds_path()));
  GANTRY_TRY(fs_.sync_directory(directory_));
  auto saved = bytes ? decode_queue_bounds(stamp, *bytes) : std::nullopt;
  if (saved) return *std::move(saved);
  kLog.info("{} is outdated or damaged: all queue files are read", bounds_path());
  return SavedTopics();
}

// A topic is left out if the bounds of one of its queues are uncertain.
Result<void> QueueStore::save_bounds(LogPosition log_begin, LogPosition log_applied) {
  if (queue_count_ < kSavedQueuesMin) return {};
  SavedTopics topics;
  for (const auto& [name, queues] : topics_) {
    std::vector<SavedQueue> saved;
    bool is_certain = true;
    for (std::size_t id = 0; is_certain && id < queues.by_id.size(); ++id) {
      if (!queues.by_id[id] || !queues.by_id[id]->has_files()) continue;
      const auto queue = queues.by_id[id]->save();
      is_certain = queue.has_value();
      if (queue) saved.emplace_back(*queue).id = static_cast<std::int32_t>(id);
    }
    if (is_certain) topics.emplace(name, std::move(saved));
  }
  return io::write_file_atomically(
      fs_, bounds_path(), encode_queue_bounds({log_begin, log_applied, file_bytes_}, topics));
}

void QueueStore::check_bounds(const std::function<bool(std::string_view, LogPosition)>& existed) {
  syncs_bounds_ = true;
  const std::string bytes = io::read_file(fs_, synced_bounds_path()).value_or("");
  const auto stamp = stamp_of_queue_bounds(bytes);
  // The log may have been truncated since, or replaced by a snapshot.
  if (!stamp || stamp->file_bytes != file_bytes_ || stamp->log_applied > appended_ ||
      stamp->log_applied <= log_begin_) {
    return;
  }
  for (const auto& [topic, queues] : decode_queue_bounds(*stamp, bytes).value_or(SavedTopics())) {
    if (!existed(topic, stamp->log_applied)) continue;
    for (const SavedQueue& saved : queues) {
      ConsumeQueue& queue = get(topic, saved.id);
      queue.expect_bounds({saved.min, saved.max}, stamp->log_begin == log_begin_);
      if (queue.dirty() || queue.unsynced()) mark_changed(queue);
    }
  }
}

std::optional<StoreStamp> QueueStore::synced_stamp() const {
  const std::string bytes = io::read_file(fs_, synced_bounds_path()).value_or("");
  const auto stamp = stamp_of_queue_bounds(bytes);
  return stamp && decode_queue_bounds(*stamp, bytes) ? stamp : std::nullopt;
}

// The bounds are read at different times before their stamp. That is enough for check_bounds(),
// because queues only grow meanwhile.
bool QueueStore::gather_bounds(WorkBudget& budget) {
  if (!bounds_walk_) {
    const std::pair at(log_begin_, appended_);
    if (!syncs_bounds_ || std::exchange(bounds_synced_at_, at) == at) return true;
    bounds_walk_.emplace(BoundsWalk{{}, {}, false}).topics.reserve(topics_.size());
  }
  const auto add = [&](std::string_view topic, std::int32_t id, const ConsumeQueue& queue) {
    if (!queue.has_files() && !queue.dirty()) return;
    budget.spend(kVisitCost);
    const std::int64_t first = queue.min().v * ConsumeQueue::kEntryBytes / file_bytes_;
    const std::int64_t last = queue.max().v * ConsumeQueue::kEntryBytes / file_bytes_;
    bounds_walk_->topics[std::string(topic)].push_back(
        {id, static_cast<std::int32_t>(last - first + 1), first * file_bytes_, queue.min(),
         queue.max()});
  };
  if (!bounds_walk_->is_void && !walk(bounds_walk_->walk, budget, add)) return false;
  // A replay does not repeat the deletion of a topic, so the removal of its directory must be
  // synced.
  sync_.directories.push_back(directory_);
  sync_.bounds_path = bounds_walk_->is_void ? "" : synced_bounds_path();
  sync_.bounds_stamp = {log_begin_, appended_, file_bytes_};
  sync_.bounds = std::move(bounds_walk_->topics);
  if (bounds_walk_->is_void) bounds_synced_at_ = {};
  bounds_walk_.reset();
  return true;
}

// Called before a queue's end changes, so the first value is the one at begin_ends().
void QueueStore::keep_end(std::string_view topic, std::int32_t queue_id,
                          const ConsumeQueue& queue) const {
  if (ends_ && !ends_->is_complete)
    ends_->ends[std::string(topic)].try_emplace(queue_id, queue.max().v);
}

bool QueueStore::gather_ends(WorkBudget& budget) const {
  if (!ends_ || ends_->is_complete) return true;
  constexpr WorkBudget::Cost kCopyCost{300};
  const auto copy = [&](std::string_view topic, std::int32_t id, const ConsumeQueue& queue) {
    budget.spend(kCopyCost);
    keep_end(topic, id, queue);
  };
  ends_->is_complete = const_cast<QueueStore*>(this)->walk(ends_->walk, budget, copy);
  return ends_->is_complete;
}

void QueueStore::forget() {
  WorkBudget all = WorkBudget::unlimited();
  gather_ends(all);
  ++version_;
  last_found_.forget();
  by_name_.clear();
  topics_.clear();
  to_write_.clear();
  to_sync_.clear();
  sync_ = {};
  bounds_walk_.reset();
  dirty_.clear();
  unsynced_.clear();
  trash_.clear();
  queue_count_ = place_count_ = 0;
  appended_ = durable_ = LogPosition(0);
}

Result<void> QueueStore::reload(LogPosition log_begin, LogPosition log_applied, bool writes_lost) {
  forget();
  return load(log_begin, log_applied, writes_lost);
}

Result<void> QueueStore::clear() {
  forget();
  // The log may get other records at the same positions, to which these bounds would seem to apply.
  if (auto removed = fs_.remove(synced_bounds_path());
      !removed && removed.error().code != ErrorCode::kNotFound)
    return removed;
  const auto exists = GANTRY_TRY(fs_.exists(directory_));
  if (exists) GANTRY_TRY(fs_.remove_recursively(directory_));
  return fs_.create_directories(directory_);
}

ConsumeQueue* QueueStore::find(std::string_view topic, std::int32_t queue_id) {
  const auto it = topics_.find(topic);
  if (it == topics_.end() || queue_id < 0 ||
      static_cast<std::size_t>(queue_id) >= it->second.by_id.size()) {
    return nullptr;
  }
  return it->second.by_id[static_cast<std::size_t>(queue_id)].get();
}

ConsumeQueue& QueueStore::get(std::string_view topic, std::int32_t queue_id) {
  TopicQueues* queues = last_found_.get(topic);
  if (queues == nullptr) {
    auto it = topics_.find(topic);
    if (it == topics_.end()) {
      it = topics_.emplace(std::string(topic), TopicQueues{}).first;
      by_name_.emplace(it->first, &it->second);
    }
    queues = last_found_.remember(*it);
  }
  const auto index = static_cast<std::size_t>(queue_id);
  if (index < queues->by_id.size() && queues->by_id[index]) return *queues->by_id[index];
  return make(*queues, topic, queue_id);
}

ConsumeQueue& QueueStore::make(TopicQueues& topic_queues, std::string_view topic,
                               std::int32_t queue_id) {
  const auto index = static_cast<std::size_t>(queue_id);
  ++version_;
  if (topic_queues.by_id.size() <= index) {
    place_count_ += index + 1 - topic_queues.by_id.size();
    topic_queues.by_id.resize(index + 1);
  }
  topic_queues.by_id[index] = std::make_unique<ConsumeQueue>(fs_, queue_directory(topic, queue_id),
                                                             file_bytes_, &open_files_, &watch_);
  ++queue_count_;
  return *topic_queues.by_id[index];
}

std::vector<std::int32_t> QueueStore::queue_ids(std::string_view topic) const {
  std::vector<std::int32_t> ids;
  const auto it = topics_.find(topic);
  if (it == topics_.end()) return ids;
  for (std::size_t i = 0; i < it->second.by_id.size(); ++i) {
    if (it->second.by_id[i]) ids.push_back(static_cast<std::int32_t>(i));
  }
  return ids;
}

std::size_t QueueStore::width(std::string_view topic) const {
  const auto it = topics_.find(topic);
  return it == topics_.end() ? 0 : it->second.by_id.size();
}

std::vector<std::string> QueueStore::topics() const {
  std::vector<std::string> names;
  for (const auto& [name, queues] : by_name_) names.emplace_back(name);
  return names;
}

void QueueStore::for_each(
    const std::function<void(std::string_view, std::int32_t, ConsumeQueue&)>& fn) {
  for (auto& [name, queues] : topics_) {
    for (std::size_t i = 0; i < queues.by_id.size(); ++i) {
      if (queues.by_id[i]) fn(name, static_cast<std::int32_t>(i), *queues.by_id[i]);
    }
  }
}

bool QueueStore::walk(
    Walk& at, WorkBudget& budget,
    const std::function<void(std::string_view, std::int32_t, ConsumeQueue&)>& fn) {
  for (auto topic = by_name_.lower_bound(at.topic); topic != by_name_.end(); ++topic) {
    if (topic->first != at.topic) at = {std::string(topic->first), 0};
    for (const auto& queues = topic->second->by_id; at.next_id < queues.size(); ++at.next_id) {
      if (budget.is_spent()) return false;
      budget.spend(kVisitCost);
      if (const auto& queue = queues[at.next_id])
        fn(topic->first, static_cast<std::int32_t>(at.next_id), *queue);
    }
  }
  return true;
}

void QueueStore::reset_next() {
  for_each([](std::string_view, std::int32_t, ConsumeQueue& queue) { queue.reset_next(); });
}

void QueueStore::continue_at(std::string_view topic, std::int32_t queue_id, QueueOffset end) {
  if (queue_id < 0 || queue_id > kQueueIdMax) return;
  if (const ConsumeQueue* const queue = find(topic, queue_id)) {
    if (queue->min() < queue->max() || queue->max() >= end) return;
    if (const auto removed = remove_queue(topics_.find(topic)->second, topic, queue_id); !removed) {
      kLog.warn("removing queue {} of {} failed: {}", queue_id, topic, removed.error().message);
    }
  }
  ConsumeQueue& queue = get(topic, queue_id);
  keep_end(topic, queue_id, queue);
  queue.continue_at(end);
}

void QueueStore::append(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                        const QueueEntry& entry, LogPosition record_end) {
  if (queue_id < 0 || queue_id > kQueueIdMax) return;
  ConsumeQueue* queue = &get(topic, queue_id);
  // A power cut during the removal of a queue can leave only its later files. These hold no
  // messages, and must not hide replayed messages with lower offsets.
  const bool in_front_of_nothing = queue->min() == queue->max() && offset < queue->max();
  if (offset.v == 0 || in_front_of_nothing) {
    begin_anew(topic, queue_id, *queue, entry);
    queue = &get(topic, queue_id);
  }
  if (ends_) keep_end(topic, queue_id, *queue);
  const bool was_dirty = queue->dirty();
  const bool is_new = offset >= queue->max();
  queue->append(offset, entry);
  if (!was_dirty && is_new) {
    dirty_.push_back(queue);  // even if the entry is already written, it needs a sync
    if (!queue->dirty()) queue->free_written();  // a gap can add thousands of blanks
  }
  appended_ = record_end;
  ++appends_unweighed_;
}

void QueueStore::begin_anew(std::string_view topic, std::int32_t queue_id, ConsumeQueue& queue,
                            const QueueEntry& entry) {
  if (queue.max().v == 0) return;
  const auto last = queue.last();
  if (!last) {
    kLog.error("queue {} of {} cannot be read: {}", queue_id, topic, last.error().message);
    return;
  }
  if (*last && (*last)->position >= entry.position) return;  // the record is being replayed
  kLog.info(
      "queue {} of {} restarts at log position {}: {} entries of an earlier topic are removed",
      queue_id, topic, entry.position.v, queue.max() - queue.min());
  if (const auto removed = remove_queue(topics_.find(topic)->second, topic, queue_id); !removed) {
    kLog.warn("removing queue {} of {} failed: {}", queue_id, topic, removed.error().message);
  }
}

Result<void> QueueStore::write_back() {
  WorkBudget all = WorkBudget::unlimited();
  GANTRY_TRY(gather_sync(all));
  std::size_t left = dirty_.size();
  auto written = write_back_some(left, all);
  limit_memory(all);
  return written;
}

Result<void> QueueStore::write_back_some(std::size_t& left, WorkBudget& budget) {
  Result<void> first_error;
  left = std::min(left, dirty_.size());
  std::size_t count = 0;
  for (; left > 0 && !budget.is_spent(); --left) {
    ConsumeQueue* const queue = dirty_[count++];
    budget.spend(write_cost(*queue));
    if (auto written = queue->write_back(); !written) {
      if (first_error) first_error = std::move(written);
      dirty_.push_back(queue);
    }
    unsynced_.push_back(queue);
  }
  dirty_.erase(dirty_.begin(), dirty_.begin() + static_cast<std::ptrdiff_t>(count));
  return first_error;
}

bool QueueStore::limit_memory(WorkBudget& budget) {
  if (!weighing_) {
    if (appends_unweighed_ * QueueEntry::kBytes < kKeptBytesMax / 2) return true;
    appends_unweighed_ = 0;
    weighing_ = Weighing{{}, 0, false};
  }
  const auto visit = [&](std::string_view, std::int32_t, ConsumeQueue& queue) {
    weighing_->bytes += queue.memory_bytes() + sizeof(ConsumeQueue);
    if (!weighing_->frees) return;
    budget.spend(kVisitCost);
    queue.free_written();
  };
  while (walk(weighing_->walk, budget, visit)) {
    if (weighing_->frees || weighing_->bytes <= kKeptBytesMax) {
      weighing_.reset();
      return true;
    }
    weighing_ = Weighing{{}, 0, true};
  }
  return false;
}

Result<QueueStore::SyncWork> QueueStore::begin_sync() {
  GANTRY_TRY(write_back());
  WorkBudget all = WorkBudget::unlimited();
  if (std::exchange(bounds_walk_, std::nullopt)) bounds_synced_at_ = {};
  prepare_sync(all);
  GANTRY_TRY(gather_sync(all));
  return take_sync();
}

bool QueueStore::prepare_sync(WorkBudget& budget) {
  if (!gather_bounds(budget)) return false;
  sync_.up_to = appended_;
  move_queues(dirty_, to_write_);
  move_queues(unsynced_, to_sync_);
  const std::size_t count = std::min(to_write_.size() + to_sync_.size(), queue_count_);
  sync_.files.reserve(2 * count);
  sync_.directories.reserve(3 * count + 1);
  return true;
}

Result<bool> QueueStore::gather_sync(WorkBudget& budget) {
  while (!to_write_.empty() || !to_sync_.empty()) {
    if (budget.is_spent()) return false;
    const bool writes = !to_write_.empty();
    std::vector<ConsumeQueue*>& list = writes ? to_write_ : to_sync_;
    ConsumeQueue& queue = *list.back();
    if (writes) {
      budget.spend(write_cost(queue));
      if (const auto written = queue.write_back(); !written) {
        move_queues(to_write_, dirty_);
        move_queues(to_sync_, unsynced_);
        return std::unexpected(written.error());
      }
    }
    budget.spend(queue.unsynced() ? kSyncNamesCost : kVisitCost);
    queue.take_unsynced(sync_.files, sync_.directories);
    list.pop_back();
  }
  return true;
}

QueueStore::SyncWork QueueStore::take_sync() {
  sync_.trash = std::exchange(trash_, {});
  return std::exchange(sync_, {});
}

Result<void> QueueStore::SyncWork::run(io::FileSystem& fs) const {
  for (const std::string& path : each_once(files)) {
    auto file = fs.open(path, io::OpenMode::kReadWrite);
    // Retention or the deletion of its topic has removed the file meanwhile.
    if (!file && file.error().code == ErrorCode::kNotFound) continue;
    if (!file) return std::unexpected(file.error());
    GANTRY_TRY((*file)->sync());
  }
  for (const std::string& directory : each_once(directories)) {
    // The directory is missing if its topic was deleted meanwhile.
    const auto synced = fs.sync_directory(directory);
    if (!synced && synced.error().code != ErrorCode::kNotFound) return synced;
  }
  if (!bounds_path.empty()) {
    ignore_result(
        io::write_file_atomically(fs, bounds_path, encode_queue_bounds(bounds_stamp, bounds)),
        "the older bounds still hold");
  }
  for (const std::string& directory : trash) {
    ignore_result(fs.remove_recursively(directory), "nothing reads it; the next start tries again");
  }
  return {};
}

Result<void> QueueStore::trim(LogPosition log_begin) {
  WorkBudget all = WorkBudget::unlimited();
  Trim whole{log_begin};
  prepare_trim(whole, all);
  finish_trim(whole, all);
  return whole.first_error;
}

bool QueueStore::prepare_trim(Trim& trim, WorkBudget& budget) {
  if (trim.walk.topic.empty()) is_changed_since_trim_began_ = false;
  const auto advance = [&](std::string_view, std::int32_t, ConsumeQueue& queue) {
    if (queue.min() < queue.max()) budget.spend(kFileAccessCost);
    if (auto moved = queue.advance_min(trim.log_begin); !moved && trim.first_error)
      trim.first_error = std::move(moved);
    queue.relax();
  };
  if (!walk(trim.walk, budget, advance)) return false;
  trim.walk = {};
  return true;
}

bool QueueStore::finish_trim(Trim& trim, WorkBudget& budget) {
  log_begin_ = trim.log_begin;
  repeated_.erase(repeated_.begin(), repeated_.lower_bound(log_begin_));
  return walk(trim.walk, budget, [&](std::string_view, std::int32_t, ConsumeQueue& queue) {
    Result<void> moved;
    if (is_changed_since_trim_began_) {  // a repair may have moved min() back
      budget.spend(kFileAccessCost);
      moved = queue.advance_min(log_begin_);
    }
    const auto removed = moved ? queue.remove_trimmed_files() : std::unexpected(moved.error());
    budget.spend(kFileRemovalCost, removed.value_or(0));
    if (!removed && trim.first_error) trim.first_error = std::unexpected(removed.error());
  });
}

// All messages from before the removal have been applied, and so are in the queue. Any higher
// offsets were assigned to later messages in flight, and must not be reused.
Result<void> QueueStore::remove_queue(TopicQueues& topic_queues, std::string_view topic,
                                      std::int32_t queue_id) {
  std::unique_ptr<ConsumeQueue>& queue = topic_queues.by_id[static_cast<std::size_t>(queue_id)];
  for (auto* list : {&dirty_, &unsynced_, &to_write_, &to_sync_}) std::erase(*list, queue.get());
  if (bounds_walk_) bounds_walk_->is_void = true;
  keep_end(topic, queue_id, *queue);
  --queue_count_;
  ++version_;
  const std::unique_ptr<ConsumeQueue> removed = std::move(queue);
  if (removed->next() > removed->max()) {
    make(topic_queues, topic, queue_id).begin_at(removed->next());
  }
  return removed->destroy();
}

Result<void> QueueStore::move_to_trash(const std::string& directory) {
  GANTRY_TRY(fs_.create_directories(trash_directory()));
  std::string place = fmt::format("{}/{}", trash_directory(), ++trashed_);
  GANTRY_TRY(fs_.rename(directory, place));
  trash_.push_back(std::move(place));
  return {};
}

Result<void> QueueStore::remove_topic(std::string_view topic) {
  const auto it = topics_.find(topic);
  if (it == topics_.end()) return {};
  const std::string directory = directory_ + "/" + std::string(topic);
  if (it->second.by_id.size() > kRemovedAtOnceMax) {
    if (const auto moved = move_to_trash(directory); !moved) {
      kLog.warn("the queues of {} are deleted at once, and clients wait meanwhile: {}", topic,
                moved.error().message);
    }
  }
  Result<void> first_error;
  bool empty = true;
  for (std::size_t i = 0; i < it->second.by_id.size(); ++i) {
    if (!it->second.by_id[i]) continue;
    auto removed = remove_queue(it->second, topic, static_cast<std::int32_t>(i));
    if (!removed && first_error) first_error = std::move(removed);
    empty = empty && !it->second.by_id[i];
  }
  if (empty) {
    last_found_.forget();
    place_count_ -= it->second.by_id.size();
    by_name_.erase(it->first);
    topics_.erase(it);
  }
  const auto exists = fs_.exists(directory);
  if (exists && *exists) GANTRY_TRY(fs_.remove_recursively(directory));
  return first_error;
}

Result<void> QueueStore::remove_before(std::string_view topic, LogPosition begin) {
  const auto it = topics_.find(topic);
  if (it == topics_.end()) return {};
  for (std::size_t i = 0; i < it->second.by_id.size(); ++i) {
    if (!it->second.by_id[i]) continue;
    const auto first = GANTRY_TRY(it->second.by_id[i]->first());
    if (!first || first->position + first->size > begin) continue;
    GANTRY_TRY(remove_queue(it->second, topic, static_cast<std::int32_t>(i)));
  }
  return {};
}

std::size_t QueueStore::memory_bytes() const {
  std::size_t total = 0;
  for (const auto& [name, queues] : topics_) {
    for (const auto& queue : queues.by_id) {
      if (queue) total += queue->memory_bytes() + sizeof(ConsumeQueue);
    }
  }
  return total;
}

}  // namespace gantry::index
