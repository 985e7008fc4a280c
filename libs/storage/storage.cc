// SPDX-License-Identifier: Apache-2.0
#include "storage/storage.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "logging/log.h"
#include "replog/log_repair.h"
#include "storage/apache_import.h"
#include "storage/dedup_repair.h"
#include "storage/known_group.h"
#include "storage/log_options.h"
#include "storage/other_engines.h"
#include "storage/plain_facts.h"
#include "storage/standby_store.h"
#include "storage/timer_repair.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::chrono::milliseconds kWriteBackPeriod{1000};
constexpr std::chrono::milliseconds kIndexPeriod{20};
constexpr std::chrono::seconds kIndexFlushMax{10};

}  // namespace

Storage::Storage(runtime::Loop& shard, io::FileSystem& files, const config::BrokerConfig& config,
                 Clock& clock, TuneLog tune, TuneReplica tune_replica, std::int32_t supported_level)
    : StoreWriter(owned_parts_, recovered_, queue_repair_),
      owned_parts_(shard, files, config, clock, supported_level),
      tune_(std::move(tune)),
      tune_replica_(std::move(tune_replica)) {
  set_standby_end(LogPosition(config.site_peer.empty() ? INT64_MAX : 0));
}

Result<void> Storage::open() {
  const config::BrokerConfig& config = parts_.config;
  GANTRY_TRY(io::create_directories_durably(parts_.files, config.store_path_root_dir));
  lock_ = GANTRY_TRY(parts_.files.lock_directory(config.store_path_root_dir));
  GANTRY_TRY(refuse_other_engines(parts_.files, config.store_path_root_dir));

  replog::LogOptions options = log_options(config);
  if (tune_) tune_(options);
  parts_.log = std::make_unique<replog::Log>(parts_.loop, parts_.files, options, parts_.clock);
  GANTRY_TRY(parts_.log->open());
  GANTRY_TRY(prepare_site_role(parts_, options));
  found_begin_ = parts_.log->begin();
  recovered_ = GANTRY_TRY(recover(parts_, applier_));
  return check_site_role(parts_, recovered_.log.memberships.current());
}

Result<void> Storage::start(const protocol::RecordHost& store_host,
                            replog::PeerTransport& transport, runtime::WorkPool* pool) {
  // From here on the store is in use: RocketMQ's mark, and a checkpoint that is not clean.
  GANTRY_TRY(parts_.apache.mark_in_use());
  GANTRY_TRY(write_first_checkpoint());
  checkpoints_.start();
  std::optional<state::ImportedState> import;
  if (recovered_.from_apache) import = GANTRY_TRY(read_apache_import(parts_));
  GANTRY_TRY(remember_being_alone(parts_, recovered_.log.memberships.current()));
  replog::ReplicaOptions options = replica_options(store_host);
  options.find_facts = plain_facts;
  options.pool = pool;
  options.supported_level = parts_.state.supported_level();
  member_ = std::make_unique<Member>(parts_, checkpoints_, transport, options, std::move(import));
  running_ = {member_.get(), &member_->replica(), &member_->proposals(), &member_->offsets(),
              &member_->store_time()};
  queue_repair_.start(member_->replica());
  GANTRY_TRY(check_timer_index(*this, parts_.files, parts_.config));
  GANTRY_TRY(check_dedup_index(parts_));
  GANTRY_TRY(member_->start(recovered_.log));
  started_ = true;
  log_repair().needs_consent = [this] {
    return state().tier().is_enabled() || !parts_.config.site_peer.empty();
  };
  for (LogPosition file = log().begin(); file < found_begin_; file += log().file_bytes()) {
    log_repair().report_damage(file, file + log().file_bytes());
  }
  // The next start must not replay the accepted loss.
  if (parts_.config.tier_accept_loss_before > 0) checkpoints_.take();
  parts_.files.refill_space_reserve(parts_.config.store_path_root_dir);
  write_back_timer_ = parts_.loop.every(kWriteBackPeriod, [this] { write_back_.begin_round(); });
  index_timer_ = parts_.loop.every(kIndexPeriod, [this] { parts_.index.pump(*parts_.log); });
  return {};
}

// Every store of ours gets one at once: without it, a later start would take the log for RocketMQ's
// or believe that the machine went down.
Result<void> Storage::write_first_checkpoint() {
  replog::Log& log = *parts_.log;
  if (!log.last_checkpoint() && recovered_.from_apache) return {};
  replog::Checkpoint checkpoint = log.make_checkpoint(parts_.queues.durable_up_to(),
                                                      parts_.index.durable_up_to(log.committed()),
                                                      parts_.index.begins_at(), false);
  checkpoint.apache_from = recovered_.apache_from;
  return log.save_checkpoint(checkpoint);
}

replog::ReplicaOptions Storage::replica_options(const protocol::RecordHost& store_host) const {
  replog::ReplicaOptions options;
  options.store_host = store_host;
  options.apache_from = recovered_.apache_from;
  const bool never_ours = recovered_.from_apache && parts_.state.epochs().all().empty();
  if (options.apache_from.v < 0 && never_ours) options.apache_from = parts_.log->begin();
  options.seed = std::hash<std::string>{}(parts_.log->member_uuid());
  if (tune_replica_) tune_replica_(options);
  return options;
}

Result<void> Storage::stop() {
  write_back_timer_.reset();
  write_back_.stop();
  index_timer_.reset();
  queue_repair_.stop();
  // A store that was opened but never started gets no clean mark, and stays as it was found.
  if (!started_) return {};
  checkpoints_.finish_trim();
  GANTRY_TRY(member_->stop());
  if (index::KeyIndex* const index = parts_.index.index()) {
    if (const auto flushed = index->flush(kIndexFlushMax); !flushed) {
      kLog.warn("the key index was not written completely: {}", flushed.error().message);
    }
  }
  GANTRY_TRY(checkpoints_.take_last());
  parts_.log->remove_write_mark();
  GANTRY_TRY(parts_.apache.write(parts_.state, *parts_.log));
  return parts_.apache.mark_stopped();
}

}  // namespace gantry::storage
