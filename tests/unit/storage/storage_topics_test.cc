// SPDX-License-Identifier: Apache-2.0
// Topics that are deleted and made again, when their queues are rebuilt or older than the state.
#include <atomic>
#include <semaphore>

#include "sim/power_cut_file_system.h"
#include "tests/unit/storage/storage_rig.h"

namespace gantry::storage {
namespace {

using testing::DiskOperation;
using testing::PowerCutFileSystem;

void delete_topic(Rig& rig, const std::string& name) {
  std::promise<Result<void>> done;
  rig.on_shard([&] {
    rig.storage->proposals().delete_topics({name},
                                           [&](Result<void> r) { done.set_value(std::move(r)); });
  });
  ASSERT_TRUE(done.get_future().get());
}

// The sizes of the messages that a consumer of both queues finds.
std::vector<std::size_t> messages(Rig& rig, const std::string& topic) {
  // Like a consumer, wait while the background repair checks queues whose files were removed.
  for (bool is_repairing = true; is_repairing;) {
    rig.on_shard([&] { is_repairing = rig.storage->queue_repair().is_running(); });
  }
  std::vector<std::size_t> sizes;
  rig.on_shard([&] {
    for (const std::int32_t id : rig.storage->queues().queue_ids(topic)) {
      index::ConsumeQueue& queue = *rig.storage->queues().find(topic, id);
      for (QueueOffset at = queue.min(); at < queue.max(); ++at) {
        const auto entry = queue.at(at);
        ASSERT_TRUE(entry);
        if (entry->blank()) continue;
        const auto bytes = rig.storage->log().read_record_blocking(entry->position);
        ASSERT_TRUE(bytes) << bytes.error().message;
        sizes.push_back(protocol::decode_record(*bytes)->body.size());
      }
    }
  });
  return sizes;
}

constexpr std::size_t kOld = 100, kNew = 200;

// Leaves a topic with two messages, which had ten before it was deleted. Its state snapshot is
// newer than all of it.
void make_topic_again(PowerCutFileSystem& disk, const config::BrokerConfig& config, bool begins) {
  Rig rig(disk, config, begins ? state::kSupportedFeatureLevel : state::kTopicBeginsLevel - 1);
  ASSERT_TRUE(rig.start());
  ASSERT_TRUE(rig.put_topic("T"));
  rig.put_messages("T", 10, kOld);
  delete_topic(rig, "T");
  ASSERT_TRUE(rig.put_topic("T"));
  rig.put_messages("T", 2, kNew);
  EXPECT_EQ(messages(rig, "T"), (std::vector<std::size_t>{kNew, kNew}));
  rig.on_shard([&] { ASSERT_TRUE(rig.storage->stop()); });
}

TEST_F(StorageTest, QueuesThatAreRebuiltHaveNothingOfAnEarlierTopicOfTheirName) {
  for (const bool begins : {true, false}) {  // written down, or as far as the offsets tell
    SCOPED_TRACE(begins);
    PowerCutFileSystem disk;
    make_topic_again(disk, config_, begins);
    ASSERT_TRUE(disk.remove_recursively(root_ + "/consumequeue"));
    ASSERT_TRUE(disk.remove(root_ + "/raft/checkpoint"));
    Rig rig(disk, config_);
    ASSERT_TRUE(rig.start());
    EXPECT_EQ(messages(rig, "T"), (std::vector<std::size_t>{kNew, kNew}));
    rig.put_messages("T", 2, kNew);
    EXPECT_EQ(messages(rig, "T"), (std::vector<std::size_t>(4, kNew)));
  }
}

// The log's files before the last one are read as well.
TEST_F(StorageTest, QueuesThatAreRebuiltAfterACleanStopHaveEverything) {
  PowerCutFileSystem disk;
  {
    Rig rig(disk, config_);
    ASSERT_TRUE(rig.start());
    ASSERT_TRUE(rig.put_topic("T"));
    rig.put_messages("T", 60, 5000);  // about five files
    rig.on_shard([&] { ASSERT_TRUE(rig.storage->stop()); });
  }
  ASSERT_TRUE(disk.remove_recursively(root_ + "/consumequeue"));
  ASSERT_TRUE(disk.remove(root_ + "/raft/checkpoint"));
  Rig rig(disk, config_);
  ASSERT_TRUE(rig.start());
  EXPECT_EQ(messages(rig, "T").size(), 60U);
}

// The process ends between the snapshot and the checkpoint.
TEST_F(StorageTest, QueuesOlderThanTheSnapshotLoseWhatIsOfAnEarlierTopic) {
  PowerCutFileSystem disk;
  std::atomic<bool> no_checkpoints = false;
  std::counting_semaphore<> written{0};
  std::counting_semaphore<> refused{0};
  {
    Rig rig(disk, config_);
    disk.before = [&](DiskOperation operation, const std::string& path) -> Result<void> {
      if (operation != DiskOperation::kWrite || !path.ends_with("raft/checkpoint")) return {};
      if (!no_checkpoints) {
        written.release();
        return {};
      }
      refused.release();
      return make_error(ErrorCode::kDiskFull, path + ": no space");
    };
    ASSERT_TRUE(rig.start());
    ASSERT_TRUE(rig.put_topic("T"));
    rig.put_messages("T", 10, kOld);
    while (written.try_acquire()) {
    }
    rig.on_shard([&] { rig.storage->checkpoints().take(); });
    written.acquire();
    rig.on_shard([] {});
    no_checkpoints = true;
    delete_topic(rig, "T");
    ASSERT_TRUE(rig.put_topic("T"));
    rig.put_messages("T", 2, kNew);
    LogPosition end;
    rig.on_shard([&] { end = rig.storage->log().committed(); });
    do {
      rig.on_shard([&] { rig.storage->checkpoints().take(); });
      refused.acquire();  // the snapshot is written before
    } while (newest_snapshot(disk, root_ + "/raft") < end);
  }
  disk.before = {};
  Rig rig(disk, config_);
  ASSERT_TRUE(rig.start());
  EXPECT_EQ(messages(rig, "T"), (std::vector<std::size_t>{kNew, kNew}));
}

// The new topic's first message is under way before the old topic's deletion is applied.
TEST_F(StorageTest, MessagesOnTheHeelsOfADeletionAreAllKept) {
  PowerCutFileSystem disk;
  {
    Rig rig(disk, config_);
    ASSERT_TRUE(rig.start());
    ASSERT_TRUE(rig.put_topic("T"));
    rig.put_messages("T", 10, kOld);
    rig.on_shard([&] {
      protocol::TopicConfig topic;
      topic.topic_name = "T";
      rig.storage->proposals().delete_topics({"T"}, {});
      rig.storage->proposals().put_topics({topic}, {});
      rig.append_messages("T", 2, kNew);
    });
    rig.put_messages("T", 4, kNew);
    EXPECT_EQ(messages(rig, "T"), (std::vector<std::size_t>(6, kNew)));
    rig.on_shard([&] { ASSERT_TRUE(rig.storage->stop()); });
  }
  ASSERT_TRUE(disk.remove_recursively(root_ + "/consumequeue"));
  ASSERT_TRUE(disk.remove(root_ + "/raft/checkpoint"));
  Rig rig(disk, config_);
  ASSERT_TRUE(rig.start());
  EXPECT_EQ(messages(rig, "T"), (std::vector<std::size_t>(6, kNew)));
}

// Topics of before the feature level learn where they begin at the first start of this release.
TEST_F(StorageTest, TopicsOfBeforeLearnWhereTheyBegin) {
  PowerCutFileSystem disk;
  make_topic_again(disk, config_, false);
  {
    Rig rig(disk, config_);
    ASSERT_TRUE(rig.start());
    rig.on_shard(
        [&] { EXPECT_EQ(rig.storage->proposals().feature_level(), state::kServingLevel); });
    ASSERT_TRUE(rig.put_topic("empty"));
    std::optional<LogPosition> begin;
    for (int turn = 0; turn < 1000 && !begin; ++turn) {
      rig.on_shard([&] { begin = rig.storage->state().topics().begin("empty"); });
    }
    ASSERT_TRUE(begin);
    rig.on_shard([&] {
      const auto first = rig.storage->queues().find("T", 0)->first();
      EXPECT_EQ(rig.storage->state().topics().begin("T"), (*first)->position);
      EXPECT_GT(*begin, (*first)->position);
    });
  }
}

}  // namespace
}  // namespace gantry::storage
