// SPDX-License-Identifier: Apache-2.0
#include "storage/index_feeder.h"

#include <algorithm>

#include "logging/log.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
// One piece of a gap is read per tick, so that the shard stays responsive. The large size is used
// if a single record or a corrupt range fills a normal piece.
constexpr std::int64_t kPieceBytes = 2 << 20;
constexpr std::int64_t kLargePieceBytes = 32 << 20;

}  // namespace

IndexFeeder::IndexFeeder(io::FileSystem& files, const config::BrokerConfig& config,
                         const ApacheStore& apache)
    : files_(files), config_(config), apache_(apache) {}

// Opens RocketMQ's index files in store/index. Returns null if none is usable.
std::shared_ptr<index::ApacheIndex> IndexFeeder::open_apache(LogPosition log_begin,
                                                             bool taken_over_now) const {
  index::ApacheIndexOptions options;
  options.hash_slots = static_cast<std::uint32_t>(config_.max_hash_slot_num);
  options.entries_max = static_cast<std::uint32_t>(config_.max_index_num);
  options.files = &files_;
  if (taken_over_now) {
    // After an unclean stop of RocketMQ, trust only the files that its checkpoint covers.
    const auto aborted = apache_.in_use();
    if (!aborted || *aborted) options.trusted_up_to_ms = apache_.index_time_ms();
  }
  auto index = index::ApacheIndex::open(config_.store_path_root_dir + "/index", options);
  if (!index) {
    kLog.warn("RocketMQ's index files cannot be opened and are not used: {}",
              index.error().message);
    return nullptr;
  }
  // Delete the files that the previous process trimmed but did not get to remove.
  for (const std::string& below : (*index)->forget_below(log_begin)) {
    if (const auto removed = files_.remove(below); !removed) {
      kLog.warn("removing an index file of RocketMQ failed: {}", removed.error().message);
    }
  }
  if ((*index)->file_count() == 0) return nullptr;
  return std::move(*index);
}

// Gantry's index begins before `from` if RocketMQ's files end earlier, because it did not index,
// crashed, or removed them. The missing range is indexed from the log, in the background.
void IndexFeeder::open(const replog::Log& log, LogPosition from, LogPosition replay_from,
                       bool taken_over_now) {
  begins_at_ = from;
  if (!config_.message_index_enable) return;
  const std::shared_ptr<index::ApacheIndex> apache = open_apache(log.begin(), taken_over_now);
  const LogPosition indexed = apache ? apache->indexed_up_to() : LogPosition(0);
  begins_at_ = std::max(std::min(from, indexed), std::min(from, log.begin()));
  if (apache) {
    kLog.info("RocketMQ's index files serve queries by key below={} files={}", begins_at_.v,
              apache->file_count());
  }
  if (begins_at_ < std::min(from, replay_from)) {
    kLog.info("rebuilding the key index from the log from={} to={}", begins_at_.v, from.v);
  }
  index::KeyIndexOptions options;
  options.log_begin = log.begin();
  options.log_end = log.files_end();
  options.apache = apache;
  options.apache_end = begins_at_;
  options.files = &files_;
  auto index = index::KeyIndex::open(config_.store_path_root_dir + "/keyindex", options);
  if (!index) {
    kLog.error("the key index cannot be opened, queries by key find nothing: {}",
               index.error().message);
    return;
  }
  index_ = std::move(*index);
}

void IndexFeeder::close() {
  index_.reset();
  due_ = false;
}

void IndexFeeder::put(const protocol::RecordView& record, const RecordFacts& facts) {
  if (!facts.uniq_key.empty()) {
    index_->put(record.topic, facts.uniq_key, record.position, record.store_timestamp_ms);
  }
  for_each_key(facts.keys, [&](std::string_view key) {
    index_->put(record.topic, key, record.position, record.store_timestamp_ms);
  });
}

void IndexFeeder::add(LogPosition begin, std::span<const replog::PlainMessage> messages) {
  for (const replog::PlainMessage& message : messages) {
    begin_record(std::exchange(begin, message.end()));
    if (!due_) return;
    for (const std::uint32_t hash : std::span(message.facts.key_hashes).first(message.facts.keys)) {
      index_->put(hash, message.stamp.position, message.stamp.store_timestamp_ms);
    }
    end_record(begin);
  }
}

void IndexFeeder::pump(replog::Log& log) {
  if (!index_) return;
  if (index_->needs_refeed_from()) {
    if (const auto resumed = index_->resume(); !resumed) return;
  }
  const LogPosition from = index_->feed_position();
  if (from >= log.committed()) return;
  replog::EpochTable epochs = log.epochs();
  replog::ScanOptions options;
  options.from = from;
  options.resynchronise = true;
  for (const std::int64_t bytes : {kPieceBytes, kLargePieceBytes}) {
    options.to = std::min(log.committed(), from + bytes);
    const auto scan = log.scan(options, epochs, [this](const protocol::RecordView& record) {
      if (record.transaction_type() != protocol::sys_flag::kTransactionRollback) {
        put(record, RecordFacts::of(record.properties));
      }
      index_->advance(record.position + record.total_size);
      return Result<void>{};
    });
    if (!scan) {
      static RateLimit limit(30000);
      kLog.warn(limit, "reading the log for the key index failed: {}", scan.error().message);
      return;
    }
    if (scan->end > from) return index_->advance(scan->end);
  }
  index_->advance(options.to);  // the whole piece is corrupt
}

}  // namespace gantry::storage
