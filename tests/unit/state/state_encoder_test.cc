// SPDX-License-Identifier: Apache-2.0
// A snapshot that is encoded in slices is the state at its start, whatever is applied meanwhile.
#include "state/state_encoder.h"

#include <gtest/gtest.h>

#include <chrono>
#include <list>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "fakes.h"
#include "random_log.h"
#include "state.pb.h"
#include "state/state_machine.h"

namespace gantry::state {
namespace {

// An encoding in progress, and the bytes of encoding at once when it began.
struct SlicedSnapshot {
  explicit SlicedSnapshot(const StateMachine& machine)
      : expected(machine.serialize_snapshot()), encoder(machine, machine.applied()) {}
  bool encode(WorkBudget::Cost slice) {
    WorkBudget budget(slice);
    return encoder.encode(budget, [this](std::string_view more) { bytes.append(more); });
  }

  std::string expected, bytes;
  StateEncoder encoder;
};

// The records that RandomLog lacks, with the same names of topics and groups.
class MoreRecords {
 public:
  MoreRecords(StateMachine& machine, std::uint64_t seed) : machine_(machine), random_(seed) {}

  void apply(const EncodedCommand& command) {
    const auto applied = machine_.apply(end(), command.body);
    ASSERT_TRUE(applied) << applied.error().message;
  }
  void apply_some() {
    pick(2) == 0 ? apply_message() : apply(pick(2) == 0 ? of_consumers() : of_administration());
  }

 private:
  std::int64_t pick(std::int64_t below) {
    return std::uniform_int_distribution<std::int64_t>(0, below - 1)(random_);
  }
  std::string name(const char* prefix, std::int64_t count) {
    return prefix + std::to_string(pick(count));
  }
  LogPosition end() const { return machine_.applied() + 1; }
  LogPosition some_half() {
    const auto& open = machine_.transactions().all();
    return open.empty() ? end() : std::next(open.begin(), pick(std::ssize(open)))->first;
  }

  void apply_message() {
    const LogPosition at = machine_.applied();
    const std::string topic = name("topic-", 6), lite = name("%LMQ%", 8);
    const OpenTransaction* const half = machine_.transactions().find(some_half());
    switch (pick(8)) {
      case 0:
      case 1:
        machine_.apply_half(end(), {at, QueueOffset(at.v), 0, topic});
        return;
      case 2:
        machine_.apply_transaction_end(end(), some_half());
        return;
      case 3:
        machine_.apply_transaction_move(end(), some_half(), {at, QueueOffset(at.v)});
        return;
      case 4:
        if (half != nullptr)
          machine_.apply_transaction_ends(end(), std::vector{half->queue_offset});
        return;
      default:
        machine_.apply_lite(end(), {.topic = LiteTable::kLightQueues,
                                    .lite = lite,
                                    .offset = QueueOffset(at.v),
                                    .position = at,
                                    .source = pick(2) == 0 ? topic : std::string_view()});
    }
  }

  EncodedCommand of_consumers() {
    const QueueKey of{name("group-", 5), name("topic-", 6), static_cast<std::int32_t>(pick(2))};
    const PopWindow* const window = machine_.pops().find(of.group, of.topic, of.queue_id);
    const auto from = machine_.offsets().committed(of.group, of.topic, of.queue_id);
    const QueueOffset first = from.value_or(QueueOffset(0));
    switch (pick(7)) {
      case 0:
      case 1:
      case 2:
        if (window != nullptr)
          return pop_command(kStamp, std::vector{PopStep{of, PopFinish{{{window->begin(), 1}}}}});
        return pop_command(kStamp,
                           std::vector{PopStep{of, PopTake{from, first + 1, {first}, {}, 1}}});
      case 3:
        return put_request_mode_command(kStamp, {of.topic, of.group});
      case 4:
        return change_lite_subscriptions_command(
            kStamp, std::vector{LiteSubscriptionChange{
                        of.group, name("client-", 3), of.topic, {name("l", 4)}, {}, pick(4) == 0}});
      case 5:
        return count_checks_command(kStamp, std::vector{some_half()});
      default: {
        GroupSubscriptions subscriptions;
        subscriptions.topics[of.topic] = subscription(of.topic, "*", 1);
        subscriptions.starts[of.topic] = machine_.applied();
        return put_subscriptions_command(kStamp, of.group, subscriptions);
      }
    }
  }

  EncodedCommand of_administration() {
    const std::string topic_name = name("topic-", 6);
    const std::vector ends{QueueEnd{topic_name, 0, QueueOffset(1 + pick(100))}};
    const LogPosition at = machine_.applied();
    switch (pick(12)) {
      case 0:
        return delete_lites_command(kStamp, LiteTable::kLightQueues, std::vector{name("%LMQ%", 8)},
                                    at);
      case 1:
        return change_user_command(
            kStamp, {.name = name("user-", 4), .password = name("p", 9), .is_new = pick(2) == 0});
      case 2:
        return delete_user_command(kStamp, name("user-", 4));
      case 3:
        return put_quota_command(kStamp, {protocol::QuotaKind::kUser, name("user-", 4), {pick(3)}});
      case 4:
        return set_creator_command(kStamp, protocol::QuotaKind::kTopic, "user",
                                   std::vector{topic_name});
      case 5:
        return add_fork_command(kStamp, ends, LogPosition(at.v / 2000));
      case 6:
        return set_queue_ends_command(kStamp, ends, at);
      case 7:
        return set_topic_starts_command(kStamp, {{topic_name, TopicStart{at, {}}}});
      case 8:
        return set_topic_begins_command(kStamp, std::vector{TopicBegin{topic_name, end()}});
      case 9:  // forks expire
        return compare_state_command(
            {kStamp.timestamp_ms + pick(2) * 2 * ForkTable::kKeptForMs, Term(1)}, {});
      default: {
        using enum TierChange::Kind;
        const auto kind =
            std::array{kEnable, kOpen, kAbandon, kForget}[static_cast<std::size_t>(pick(4))];
        return change_tier_command(kStamp, {.kind = kind, .names = {name("upload-", 4)}});
      }
    }
  }

  StateMachine& machine_;
  std::mt19937_64 random_;
};

TEST(StateEncoderTest, SlicesGiveTheStateAtTheirStart) {
  std::set<std::string> lists;
  std::size_t outdated = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    StateMachine machine;
    MoreRecords more(machine, seed);
    more.apply(set_feature_level_command(kStamp, kSupportedFeatureLevel));
    std::mt19937_64 random(seed);
    std::list<SlicedSnapshot> running;
    const auto encode_some = [&] {
      if (running.size() < 4 && random() % 3 == 0) running.emplace_back(machine);
      running.remove_if([&](SlicedSnapshot& one) {
        if (!one.encode(std::chrono::nanoseconds(random() % 6000))) return false;
        EXPECT_TRUE(one.bytes == one.expected) << "seed " << seed;
        outdated += one.bytes != machine.serialize_snapshot() ? 1U : 0U;
        proto::Snapshot whole;
        EXPECT_TRUE(whole.ParseFromString(one.bytes) && whole.SerializeAsString() == one.bytes);
        std::vector<const google::protobuf::FieldDescriptor*> fields;
        proto::Snapshot::GetReflection()->ListFields(whole, &fields);
        for (const auto* field : fields) lists.emplace(field->name());
        return true;
      });
    };
    for (const RandomRecord& record : RandomLog(seed).make(200)) {
      record.apply_to(machine);
      encode_some();
      for (int i = 0; i < 3; ++i) {
        more.apply_some();
        encode_some();
      }
    }
  }
  EXPECT_GT(outdated, 1000U) << "the state has hardly changed between the slices";
  for (const char* list :
       {"topics", "groups", "forbidden", "offsets", "pending_resets", "locks", "subscriptions",
        "transactions", "pop_windows", "request_modes", "lites", "lite_subscriptions", "users",
        "tier_garbage", "quotas", "creators", "forks", "deleted_topics"}) {
    EXPECT_TRUE(lists.contains(list)) << list << " was always empty";
  }
}

class LargeStateTest : public ::testing::Test {
 protected:
  static constexpr int kNames = 3000;
  static constexpr std::chrono::microseconds kSlice{100};

  LargeStateTest() {
    more_.apply(set_feature_level_command(kStamp, kSupportedFeatureLevel));
    for (int i = 0; i < kNames; ++i) change(i);
  }
  void change(int number) {
    const std::string name = std::to_string(number), lite = "%LMQ%" + name;
    const LogPosition at = machine_.applied();
    more_.apply(put_topics_command(kStamp, std::vector{topic(name, 1 + ++changes_ % 7)}));
    more_.apply(
        commit_offsets_command(kStamp, std::vector{OffsetEntry{"g", name, 0, QueueOffset(at.v)}}));
    machine_.apply_lite(machine_.applied() + 1, {.topic = LiteTable::kLightQueues,
                                                 .lite = lite,
                                                 .offset = QueueOffset(at.v),
                                                 .position = at});
  }

  StateMachine machine_;
  MoreRecords more_{machine_, 1};
  int changes_ = 0;
};

TEST_F(LargeStateTest, NeitherASliceNorAChangeEncodesMuch) {
  int long_encodings = 0;
  SlicedSnapshot sliced(machine_);
  machine_.while_encoding([&] { ++long_encodings; });
  int slices = 0;
  for (std::size_t before = 0; !sliced.encode(kSlice); before = sliced.bytes.size(), ++slices) {
    EXPECT_LT(sliced.bytes.size() - before, 20'000U) << "at most a page of lite topics";
    for (int i = 0; i < 10; ++i) change((slices * 10 + i) * 37 % (2 * kNames));
  }
  EXPECT_GT(slices, 50);
  EXPECT_EQ(long_encodings, 0);
  EXPECT_TRUE(sliced.bytes == sliced.expected);
  proto::Snapshot whole;
  ASSERT_TRUE(whole.ParseFromString(sliced.bytes));
  ASSERT_EQ(whole.lites_size(), 3) << "members of other releases hash pages of 1,000";
  for (const auto& page : whole.lites()) EXPECT_EQ(page.begins_size(), 1000);
}

TEST_F(LargeStateTest, TheDigestOfAComparisonIsThatOfItsPosition) {
  const std::uint64_t digest = machine_.digest();
  more_.apply(compare_state_command(kStamp, {}));
  const LogPosition position = machine_.applied();
  int slices = 0;
  for (WorkBudget budget(kSlice); !machine_.continue_digest(budget); budget = WorkBudget(kSlice))
    change(++slices * 37 % kNames);
  EXPECT_GT(slices, 50);
  EXPECT_FALSE(machine_.is_digesting());
  EXPECT_EQ(machine_.last_digest(), (StateDigest{position, digest}));
}

TEST_F(LargeStateTest, LoadingAnotherSnapshotDoesNotDisturbAnEncoding) {
  SlicedSnapshot sliced(machine_);
  ASSERT_FALSE(sliced.encode(kSlice));
  ASSERT_TRUE(machine_.load_snapshot(StateMachine().serialize_snapshot()));
  ASSERT_TRUE(sliced.encode(WorkBudget::Cost::max()));
  EXPECT_TRUE(sliced.bytes == sliced.expected);
}

}  // namespace
}  // namespace gantry::state
