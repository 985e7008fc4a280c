// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/offloading.h"

#include <fmt/core.h>

#include <algorithm>

#include "backup/manifest.h"
#include "backup/recovery_points.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "tests/sim/calls.h"
#include "tests/sim/producers.h"
#include "tests/sim/time_units.h"
#include "tier/segment_reader.h"

namespace gantry::simtest {
namespace {

constexpr std::int64_t kWatchPeriodUs = 100 * kMs;
constexpr std::int64_t kReadersFinishUs = 1000 * kMs;
constexpr std::int64_t kSettlesWithinUs = 150'000 * kMs;

std::string set_prefix() { return fmt::format("{}/set/", kTierPlace); }

template <class T>
T checked(Result<T> result, std::string_view what) {
  if (!result) throw Violation{fmt::format("{} is unreadable: {}", what, result.error().message)};
  return *std::move(result);
}

// Of the object `name`; empty if it is not part of a segment.
std::string upload_of(const std::string& name) {
  if (!name.contains("/segments/")) return {};
  return name.substr(set_prefix().size(), name.rfind('/') - set_prefix().size());
}

// Calls `take(record)` for each message.
template <class Take>
void read_segment(bucket::Bucket& bucket, const state::Segment& segment, Take take) {
  const auto read = [&](const tier::Piece& piece) {
    return checked(tier::read_piece(bucket, piece), "a segment");
  };
  const tier::Content root = read(tier::root_piece(segment));
  for (const tier::Fence& fence : std::get<tier::Root>(root).directory) {
    const tier::Content page =
        read(tier::page_piece(segment, fence, tier::Piece::Kind::kDirectory));
    for (const tier::QueueBlocks& queue : std::get<tier::DirectoryPage>(page).queues) {
      for (const tier::Block& block : queue.blocks) {
        const auto records = std::get<tier::Records>(read(tier::block_piece(segment, block)));
        for (const auto& entry : records.entries) {
          take(checked(protocol::decode_record(records.record(entry)), "an offloaded record"));
        }
      }
    }
  }
}

}  // namespace

Offloading::Offloading(Cluster& cluster, Operator& members, std::map<std::string, int>& counts)
    : cluster_(cluster),
      operator_(members),
      counts_(counts),
      bucket_(cluster.objects.open(set_prefix(), ObjectStore::Faults::kNone)) {}

void Offloading::begin(std::int64_t until_us) {
  cluster_.objects.on_removed = [this](const std::string& name) { check_removal(name); };
  if (cluster_.world.one_in(3)) {
    outage_from_us_ = until_us / 4 + cluster_.world.random(until_us / 2);
    ++counts_["long outage with full disks"];
  }
  for (const std::int64_t later_ms : {10'000, 20'000}) {
    cluster_.world.at(until_us + later_ms * kMs, [this] { read_all_queues(); });
  }
  watch_catalog();
  inject_fault(until_us);
}

void Offloading::inject_fault(std::int64_t until_us) {
  sim::World& world = cluster_.world;
  const bool is_outage = world.now_us() >= outage_from_us_ && world.now_us() < until_us;
  cluster_.objects.fail_one_in = is_outage ? 1 : 0;
  for (const auto& node : cluster_.nodes()) node->fill_disk(is_outage);
  trim();
  if (world.now_us() >= until_us) return;
  if (world.one_in(4)) collect();
  if (world.one_in(3)) corrupt_leader();
  if (!is_outage && world.one_in(5)) {
    cluster_.objects.fail_one_in = world.one_in(4) ? 1 : 2 + world.random(20);
    ++counts_["failing bucket"];
  }
  world.at(world.random(800) * kMs, [this, until_us] { inject_fault(until_us); });
}

// Only bytes that are not offloaded, and that all other voters have on their disks.
void Offloading::corrupt_leader() {
  sim::World& world = cluster_.world;
  Node* const node = cluster_.leader();
  if (node == nullptr || !cluster_.voters_whole(nullptr)) return;
  storage::Storage& storage = node->storage();
  if (!storage.state().tier().is_enabled()) return;
  const char filler = world.one_in(2) ? '\0' : '\x5A';
  if (world.one_in(2)) {
    const auto id = static_cast<std::int32_t>(world.random(kClientQueues));
    if (node->corrupt_queue(world.one_in(2) ? kClientTopic : "T", id, filler))
      ++counts_["corrupt queue of the leader"];
    return;
  }
  LogPosition end = storage.log().committed();
  for (const raft::Member& member : storage.replica().core().membership().members) {
    Node* const other = cluster_.by_uuid(member.id);
    if (!member.voter) continue;
    if (other == nullptr || !other->up()) return;
    end = std::min({end, other->storage().log().durable(), other->storage().log().committed()});
  }
  LogPosition at = std::max(storage.state().tier().offloaded_end(), storage.log().begin());
  if (at >= end) return;
  at += world.random(end - at);
  end =
      std::min({end, at + 4096, storage.log().files().file_start(at) + storage.log().file_bytes()});
  node->corrupt_log(at, static_cast<std::size_t>(end - at), filler);
  ++counts_["corrupt log of the leader"];
}

// A member repairs only what it reads, and in the end all queues are compared.
void Offloading::read_all_queues() {
  for (const auto& node : cluster_.nodes()) {
    if (!node->up()) continue;
    node->loop().post([&queues = node->storage().queues()] {
      queues.for_each([](std::string_view, std::int32_t, index::ConsumeQueue& queue) {
        for (QueueOffset at = queue.min(); at < queue.max(); ++at) {
          ignore_result(queue.at(at), "the queue reports its damage");
        }
      });
    });
  }
}

// Not while a voter is lost: see Scenario::trim().
void Offloading::trim() {
  Node* const node = cluster_.leader();
  if (node == nullptr) return;
  node->loop().post([this, node] {
    const state::TierTable& catalog = node->storage().state().tier();
    if (!node->leading() || !catalog.is_enabled() || cluster_.voter_lost()) return;
    ++counts_["trim of offloaded files"];
    operator_.note_trim(catalog.offloaded_end());
    node->trim_offloaded_files();
  });
}

void Offloading::collect() {
  ask_leader(cluster_, [](SimulatedBroker& broker) {
    broker.messaging.expiry.run();
    broker.messaging.tiering.collect();
  });
}

// Leaders do not repeat a step by themselves. This repeats the newest delivery of a delayed message
// until its log file is complete. Queues are not rebuilt afterwards, which would dispatch it.
void Offloading::repeat_step() {
  std::string newest;
  for (const LogPosition at : ExpectedQueues(cluster_.committed_log()).positions()) {
    const protocol::RecordView record =
        *protocol::decode_record(cluster_.committed_log().substr(static_cast<std::size_t>(at.v)));
    const storage::RecordStep step = storage::step_in(record.prepared_transaction_offset);
    if (std::holds_alternative<storage::DelayStep>(step) &&
        broker::is_offloaded_topic(record.topic)) {
      newest = record.bytes;
    }
  }
  if (newest.empty()) return;
  ask_leader(cluster_, [this, bytes = std::move(newest)](SimulatedBroker& broker) {
    const protocol::RecordView record = *protocol::decode_record(bytes);
    broker::OutgoingMessage message = broker::written_again(record);
    message.topic = record.topic;
    message.queue_id = record.queue_id;
    message.step = storage::step_in(record.prepared_transaction_offset);
    const replog::Log& log = broker.context.storage.log();
    const std::int64_t file = log.end().v / log.file_bytes();
    while (log.end().v / log.file_bytes() == file && broker.messaging.appender.append(message)) {
      ++counts_["repeated step"];
    }
  });
}

void Offloading::watch_catalog() {
  cluster_.world.at(kWatchPeriodUs, [this] { watch_catalog(); });
  Node* const node = cluster_.leader();
  if (node == nullptr || node->storage().state().applied() < newest_applied_) return;
  const state::StateMachine& state = node->storage().state();
  newest_applied_ = state.applied();
  if (!state.tier().is_enabled()) return;
  if (state.trim_position() > state.tier().offloaded_end()) {
    throw Violation{fmt::format("the log is trimmed to {}, but offloaded only to {}",
                                state.trim_position().v, state.tier().offloaded_end().v)};
  }
  for (const state::Segment& segment : state.tier().segments()) {
    if (!last_live_us_.insert_or_assign(segment.upload, cluster_.world.now_us()).second) continue;
    checked(tier::verify_segment(*bucket_, segment), "a new segment");
    ++counts_["segment"];
  }
  check_recovery_point(state.tier().id());
}

void Offloading::check_removal(const std::string& name) {
  has_new_removals_ = true;
  const auto live = last_live_us_.find(upload_of(name));
  if (live == last_live_us_.end()) return;
  ++counts_["object of a segment deleted"];
  const std::int64_t unused_us = cluster_.world.now_us() - live->second;
  if (unused_us >= kReadersFinishUs) return;
  throw Violation{
      fmt::format("an object is deleted {} ms after it was in the catalog", unused_us / kMs)};
}

// A restore from the newest one would find all its objects.
void Offloading::check_recovery_point(const std::string& lineage) {
  const auto archive =
      cluster_.objects.open(fmt::format("{}{}/{}/", set_prefix(), lineage, backup::kRecoveryFolder),
                            ObjectStore::Faults::kNone);
  const auto points = checked(backup::list_recovery_points(*archive), "the recovery folder");
  if (points.empty()) {
    if (!checked_point_.empty()) throw Violation{"all recovery points have been deleted"};
    return;
  }
  const bool is_new =
      std::exchange(checked_point_, points.back().manifest) != points.back().manifest;
  if (!std::exchange(has_new_removals_, false) && !is_new) return;
  if (is_new) ++counts_["recovery point"];
  const auto manifest = checked(backup::Manifest::read(*archive, checked_point_), "a manifest");
  for (const backup::Piece& piece : manifest.log) {
    if (checked(piece.read(*archive), "a recovery point's log") !=
        cluster_.committed_log().substr(static_cast<std::size_t>(piece.position),
                                        static_cast<std::size_t>(piece.bytes))) {
      throw Violation{fmt::format("a recovery point differs from the log at {}", piece.position)};
    }
  }
  state::StateMachine state;
  const auto loaded = state.load_snapshot(
      std::string_view(checked(manifest.state.read(*archive), "a recovery point's state")));
  if (!loaded) throw Violation{loaded.error().message};
  if (state.tier().offloaded_end().v < manifest.log.front().position) {
    throw Violation{"a recovery point has a gap between its segments and its log"};
  }
  for (const state::Segment& segment : state.tier().segments()) {
    checked(tier::read_piece(*bucket_, tier::root_piece(segment)), "a recovery point's segment");
  }
}

Node& Offloading::leader() {
  Node* const node = cluster_.leader();
  if (node == nullptr) throw Violation{"healed, but no leader offloads"};
  return *node;
}

// The bucket has each message of the log once. It has those of deleted topics no more.
void Offloading::check_messages(const state::StateMachine& state) {
  std::set<LogPosition> missing = ExpectedQueues(cluster_.committed_log()).positions();
  missing.erase(missing.lower_bound(state.tier().offloaded_end()), missing.end());
  const auto logged = [&](LogPosition position) {
    return *protocol::decode_record(
        cluster_.committed_log().substr(static_cast<std::size_t>(position.v)));
  };
  std::erase_if(missing,
                [&](LogPosition at) { return !broker::is_offloaded_topic(logged(at).topic); });
  for (const state::Segment& segment : state.tier().segments()) {
    read_segment(*bucket_, segment, [&](const protocol::RecordView& record) {
      if (missing.erase(record.position) == 1 && logged(record.position).bytes == record.bytes)
        return;
      throw Violation{fmt::format("the bucket has a record of {} at {} that is no retained message",
                                  record.topic, record.position.v)};
    });
  }
  if (missing.empty()) return;
  throw Violation{fmt::format("{} messages were not offloaded, the first at {}", missing.size(),
                              missing.begin()->v)};
}

void Offloading::check_for_orphans(const state::TierTable& catalog) const {
  for (const auto& [name, bytes] : cluster_.objects.objects()) {
    const std::string upload = upload_of(name);
    if (upload.empty() ||
        std::ranges::count(catalog.segments(), upload, &state::Segment::upload) +
                std::ranges::count(catalog.garbage(), upload, &state::TierGarbage::upload) >
            0) {
      continue;
    }
    throw Violation{"the catalog does not know the object " + name};
  }
}

void Offloading::check_done() {
  sim::World& world = cluster_.world;
  const std::int64_t until_us = world.now_us() + kSettlesWithinUs;
  repeat_step();
  collect();
  // A recovery point from a clock that was days ahead keeps garbage for as long.
  const auto is_settled = [&] {
    const protocol::TierStatus status = leader().broker()->messaging.tiering.status();
    return status.enabled && status.pending_bytes == 0 && status.error.empty() &&
           (status.garbage_count == 0 || cluster_.options.recovery_interval_s > 0);
  };
  do {
    if (world.now_us() > until_us) {
      const protocol::TierStatus status = leader().broker()->messaging.tiering.status();
      throw Violation{fmt::format("healed, but {} bytes and {} deletions are pending: {}",
                                  status.pending_bytes, status.garbage_count, status.error)};
    }
    world.run_until(world.now_us() + 3000 * kMs);
    cluster_.check();
  } while (!is_settled());
  check_messages(leader().storage().state());
  check_for_orphans(leader().storage().state().tier());
}

}  // namespace gantry::simtest
