// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <random>

#include "tier/segment_builder.h"
#include "tier/segment_reader.h"

namespace gantry::tier {
namespace {

class SegmentTest : public ::testing::Test {
 protected:
  ~SegmentTest() override { std::filesystem::remove_all(directory); }

  // Messages of 1 KB, in turn for the queues of the topics "even" and "odd".
  state::Segment build(int messages, int queues, std::size_t memory_bytes) {
    SegmentBuilder builder(*objects, "first", memory_bytes);
    std::mt19937 random(1);
    for (int i = 0; i < messages; ++i) {
      std::string body(1000, '\0');
      for (char& byte : body) byte = static_cast<char>(random());
      protocol::RecordFields fields;
      fields.topic = i % 2 == 0 ? "even" : "odd";
      fields.queue_id = i / 2 % queues;
      fields.queue_offset = QueueOffset(i / 2 / queues);
      fields.position = LogPosition(2000 * i);
      fields.body = body;
      std::string bytes(protocol::encoded_size(fields), '\0');
      protocol::encode_record(fields, bytes.data());
      EXPECT_TRUE(builder.add(builder.queue(fields.topic, fields.queue_id),
                              *protocol::decode_record(bytes)));
    }
    return *builder.finish(LogPosition(0), LogPosition(2000 * messages));
  }

  const std::string directory = fmt::format("{}segment-test-{}", ::testing::TempDir(), getpid());
  const std::unique_ptr<bucket::Bucket> objects = *bucket::open_bucket(directory, "set", {});
};

TEST_F(SegmentTest, KeepsEveryMessageWithLittleMemoryAndManyQueues) {
  const state::Segment segment = build(5000, 700, 1 << 20);
  EXPECT_GT(segment.parts, 10);
  EXPECT_EQ(verify_segment(*objects, segment).value_or(0), 5000);
}

TEST_F(SegmentTest, ARewriteKeepsOnlyRetainedMessages) {
  const state::Segment segment = build(8000, 1, 64 << 20);
  const RetainedTopics retained = {{"odd", LogPosition(2000 * 6000)}};
  const auto usage = measure_segment(*objects, segment, retained);
  ASSERT_TRUE(usage);
  EXPECT_GT(usage->dead_bytes, 3 * usage->live_bytes);
  const auto rewritten = rewrite_segment(*objects, segment, retained, "second", 64 << 20, {});
  ASSERT_TRUE(rewritten);
  EXPECT_EQ(verify_segment(*objects, *rewritten).value_or(0), 1000);
  EXPECT_FALSE(measure_segment(*objects, *rewritten, retained)->has_dead_messages);
  EXPECT_EQ(rewrite_segment(*objects, segment, {}, "third", 64 << 20, {})->parts, 0);
}

TEST_F(SegmentTest, EveryChangedByteAndMissingObjectIsCorruption) {
  const state::Segment segment = build(2, 1, 1 << 20);
  for (const std::string& name : {index_object("first"), part_object("first", 0)}) {
    const std::string whole = *objects->get(name);
    for (std::size_t at = kObjectHeader.size(); at < whole.size(); at += 37) {
      std::string changed = whole;
      changed[at] ^= 1;
      ASSERT_TRUE(objects->put(name, changed));
      ASSERT_EQ(verify_segment(*objects, segment).error().code, ErrorCode::kCorrupt) << name << at;
    }
    ASSERT_TRUE(objects->remove(name));
    EXPECT_EQ(verify_segment(*objects, segment).error().code, ErrorCode::kCorrupt);
    ASSERT_TRUE(objects->put(name, whole));
  }
}

TEST(SegmentFormat, APageIsZigzagVarintsAndEveryTruncationIsRefused) {
  EXPECT_EQ(encode(PairPage{{{1, 0}, {65, -1}}}), std::string("\x04\x02\x00\x80\x01\x01", 6));
  Block block;
  block.extent = {8, 100, 7};
  const std::string page = encode(DirectoryPage{{{"T", 3, QueueOffset(5), {block}}}});
  EXPECT_EQ(
      std::get<DirectoryPage>(*decode_plain(Piece::Kind::kDirectory, page)).queues.at(0).queue_id,
      3);
  for (std::size_t size = 0; size < page.size(); ++size) {
    EXPECT_FALSE(decode_plain(Piece::Kind::kDirectory, page.substr(0, size))) << size;
  }
}

}  // namespace
}  // namespace gantry::tier
