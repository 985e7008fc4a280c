// SPDX-License-Identifier: Apache-2.0
// Keeps the key index up to date with the log. An applied record is indexed at once unless a gap
// precedes it; gaps are filled from the log in the background. Apache RocketMQ's index files cover
// the records from before the takeover. Log shard only.
#pragma once

#include <memory>
#include <string>

#include "config/broker_config.h"
#include "index/apache_index.h"
#include "index/key_index.h"
#include "io/file_system.h"
#include "replog/log.h"
#include "storage/apache_store.h"
#include "storage/record_facts.h"

namespace gantry::storage {

class IndexFeeder {
 public:
  IndexFeeder(io::FileSystem& files, const config::BrokerConfig& config, const ApacheStore& apache);

  // `from` is where Gantry's index begins: the checkpoint's value, or the replay start of a
  // takeover. index() stays null if messageIndexEnable is off or the files cannot be opened.
  void open(const replog::Log& log, LogPosition from, LogPosition replay_from, bool taken_over_now);
  void close();

  index::KeyIndex* index() const { return index_.get(); }
  // RocketMQ's index files cover the records below this position.
  LogPosition begins_at() const { return begins_at_; }
  // The index's durable position, or `otherwise` if there is no index.
  LogPosition durable_up_to(LogPosition otherwise) const {
    return index_ ? index_->durable_up_to() : otherwise;
  }

  // Call these three for each applied record. `begin` is the end of the previous record.
  void begin_record(LogPosition begin) { due_ = index_ && index_->feed_position() >= begin; }
  void add(const protocol::RecordView& record, const RecordFacts& facts) {
    if (due_) put(record, facts);
  }
  void end_record(LogPosition end) {
    if (due_) index_->advance(end);
  }

  // Does those three steps for adjacent plain messages.
  void add(LogPosition begin, std::span<const replog::PlainMessage> messages);

  // Fills a piece of a gap, if there is one. Gaps are entries that were not durable when the
  // process ended, that were dropped because the disk was slow, or that RocketMQ had not indexed.
  void pump(replog::Log& log);

 private:
  std::shared_ptr<index::ApacheIndex> open_apache(LogPosition log_begin, bool taken_over_now) const;
  void put(const protocol::RecordView& record, const RecordFacts& facts);

  io::FileSystem& files_;
  const config::BrokerConfig& config_;
  const ApacheStore& apache_;
  std::unique_ptr<index::KeyIndex> index_;
  LogPosition begins_at_;
  bool due_ = false;  // the record being applied is the next one to index
};

}  // namespace gantry::storage
