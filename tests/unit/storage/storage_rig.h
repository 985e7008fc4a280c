// SPDX-License-Identifier: Apache-2.0
// The storage of one broker on a disk of the test's, with a thread of its own and no other members.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <memory>
#include <span>
#include <string>

#include "runtime/shard.h"
#include "state/snapshot_store.h"
#include "storage/storage.h"
#include "tests/support/whole_turn.h"

namespace gantry::storage {

inline constexpr std::int64_t kFileBytes = 64 << 10;

// The lock of a store is taken on the real file system, so its directory is there, too.
class StorageTest : public ::testing::Test {
 protected:
  StorageTest() {
    std::string pattern = (std::filesystem::temp_directory_path() / "gantry-store-XXXXXX").string();
    root_ = ::mkdtemp(pattern.data());
    config_.broker_name = "b";
    config_.store_path_root_dir = root_;
    config_.store_path_commit_log = root_ + "/commitlog";
    config_.mapped_file_size_commit_log = kFileBytes;
    config_.mapped_file_size_consume_queue = 20 * 1000;
    config_.max_message_size = 16 << 10;
    config_.flush_disk_type = config::FlushDiskType::kAsyncFlush;
    config_.flush_interval_commit_log_ms = 3'600'000;  // only checkpoints sync
  }
  ~StorageTest() override { std::filesystem::remove_all(root_); }

  std::string root_;
  config::BrokerConfig config_;
};

struct NoPeers final : replog::PeerTransport {
  void send(const raft::Member&, const raft::Message&, std::span<const io::Slice>) override {}
};

class Rig final : private RoleObserver {
 public:
  Rig(io::FileSystem& fs, const config::BrokerConfig& config,
      std::int32_t supported_level = state::kSupportedFeatureLevel)
      : shard_("storage-test") {
    shard_.start();
    on_shard([&] {
      storage = std::make_unique<Storage>(shard_, fs, config, system_clock(), nullptr, nullptr,
                                          supported_level);
    });
  }
  ~Rig() override {
    on_shard([&] { storage.reset(); });
    shard_.stop();
    shard_.join();
  }
  template <class Fn>
  void on_shard(Fn&& fn) {
    testing::run_whole_turn(shard_, fn);
  }
  // Until the group of one leads.
  Result<void> start() {
    Result<void> result;
    on_shard([&] {
      storage->add_role_observer(*this);
      result = open_and_start();
    });
    if (result) leads_.get_future().get();
    return result;
  }
  // On the shard.
  Result<void> open_and_start() {
    GANTRY_TRY(storage->open());
    return storage->start(*protocol::RecordHost::parse("127.0.0.1", 1), no_peers_);
  }
  Result<void> put_topic(const std::string& name) {
    std::promise<Result<void>> done;
    on_shard([&] {
      protocol::TopicConfig topic;
      topic.topic_name = name;
      storage->proposals().put_topics({topic},
                                      [&](Result<void> r) { done.set_value(std::move(r)); });
    });
    return done.get_future().get();
  }
  bool has_topic(const std::string& name) {
    bool found = false;
    on_shard([&] { found = storage->state().topics().find(name) != nullptr; });
    return found;
  }
  replog::SnapshotImagePtr provide_snapshot(LogPosition at_least) {
    std::promise<Result<replog::SnapshotImagePtr>> done;
    on_shard([&] {
      storage->checkpoints().provide_snapshot(
          at_least,
          [&](Result<replog::SnapshotImagePtr> image) { done.set_value(std::move(image)); });
    });
    return done.get_future().get().value();
  }
  void put_messages(const std::string& topic, int count, std::size_t bytes) {
    on_shard([&] { append_messages(topic, count, bytes); });
  }
  // On the shard.
  void append_messages(const std::string& topic, int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i) {
      protocol::RecordFields f;
      const std::string body(bytes, 'm');
      index::ConsumeQueue& queue = storage->queues().get(topic, i % 2);
      f.topic = topic;
      f.queue_id = i % 2;
      f.queue_offset = queue.next();
      f.body = body;
      f.store_host = f.born_host = storage->log().store_host();
      const auto place = storage->log().reserve(protocol::encoded_size(f));
      ASSERT_TRUE(place) << place.error().message;
      f.position = place->position;
      f.store_timestamp_ms = storage->log().store_time_ms();
      protocol::encode_record(f, place->data);
      storage->log().publish(*place);
      queue.take_next();
    }
  }
  // Every entry of every queue leads to the record of that topic, queue and offset.
  void expect_queues_match_log() {
    on_shard([&] {
      storage->queues().for_each(
          [&](std::string_view topic, std::int32_t id, index::ConsumeQueue& queue) {
            for (QueueOffset at = queue.min(); at < queue.max(); ++at) {
              const auto entry = queue.at(at);
              ASSERT_TRUE(entry) << entry.error().message;
              if (entry->blank()) continue;
              const auto bytes = storage->log().read_record_blocking(entry->position);
              ASSERT_TRUE(bytes) << topic << "/" << id << " offset " << at.v << " position "
                                 << entry->position.v << ": " << bytes.error().message;
              const auto record = protocol::decode_record(*bytes);
              ASSERT_TRUE(record);
              EXPECT_EQ(record->topic, topic);
              EXPECT_EQ(record->queue_id, id);
              EXPECT_EQ(record->queue_offset, at);
            }
          });
    });
  }

  std::unique_ptr<Storage> storage;

 private:
  void on_leading(Term) override { leads_.set_value(); }

  NoPeers no_peers_;
  std::promise<void> leads_;
  runtime::Shard shard_;
};

// Position of the newest snapshot on this disk; -1: there is none.
inline LogPosition newest_snapshot(io::FileSystem& disk, const std::string& directory) {
  state::SnapshotStore store(disk, directory);
  const auto loaded = store.load();
  return loaded && loaded->newest ? loaded->newest->position : LogPosition(-1);
}

}  // namespace gantry::storage
