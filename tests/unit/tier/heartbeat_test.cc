// SPDX-License-Identifier: Apache-2.0
#include "tier/heartbeat.h"

#include <gtest/gtest.h>

namespace gantry::tier {
namespace {

class Heartbeats : public ::testing::Test, public bucket::Bucket {
 protected:
  struct Set {
    Claim claim;
    Heartbeat heartbeat{"writer-" + claim.lineages.back()};
    Result<DeletionRights> rights{};
  };

  Heartbeats() { run(1, {&original}); }

  void run(int minutes, std::initializer_list<Set*> sets) {
    for (int beat = 0; beat < 2 * minutes; ++beat) {
      now_ms += 30'000;
      for (Set* const set : sets)
        set->rights = set->heartbeat.beat(*this, set->claim, {now_ms, now_ms, 30'000});
    }
  }
  std::string owner() { return read_owner(*this).value_or(""); }

  Result<void> put(const std::string& name, std::string_view bytes) override {
    if (is_full) return make_error(ErrorCode::kIo, "full");
    objects[name] = bytes;
    return {};
  }
  Result<std::string> get(const std::string& name) override {
    if (objects.contains(name)) return objects[name];
    return make_error(ErrorCode::kNotFound, name);
  }
  Result<std::string> get_range(const std::string& name, std::int64_t, std::int64_t) override {
    return make_error(ErrorCode::kUnsupported, name);
  }
  Result<bool> has(const std::string& name) override { return objects.contains(name); }
  Result<void> remove(const std::string& name) override {
    objects.erase(name);
    return {};
  }
  Result<std::vector<bucket::Object>> list(const std::string& folder) override {
    std::vector<bucket::Object> found;
    for (const auto& [name, bytes] : objects) {
      if (name.starts_with(folder)) found.push_back({name, std::ssize(bytes)});
    }
    return found;
  }

  std::map<std::string, std::string> objects;
  bool is_full = false;
  std::int64_t now_ms = 0;
  Set original{{{"a"}}}, successor{{{"a", "b"}, true, {"a"}}}, drill{{{"a", "c"}, true, {"a"}}};
};

TEST_F(Heartbeats, ATakeoverWaitsForTheOwnersLease) {
  run(60, {&successor, &original});
  run(4, {&successor});
  EXPECT_EQ(owner(), "a");
  EXPECT_FALSE(successor.rights->inherited_since_ms);
  run(2, {&successor});
  EXPECT_EQ(owner(), "b");
  EXPECT_TRUE(successor.rights->inherited_since_ms);
}

TEST_F(Heartbeats, AnOutageIsNoSilence) {
  run(1, {&original, &drill});
  is_full = true;
  run(60, {&original, &drill});
  EXPECT_TRUE(original.rights->own);
  is_full = false;
  run(1, {&drill});
  run(60, {});
  run(1, {&drill});
  EXPECT_EQ(owner(), "a");
}

TEST_F(Heartbeats, TheKeyDoesNotApplyToALaterOwner) {
  run(6, {&successor});
  run(60, {&drill});
  EXPECT_EQ(owner(), "b");
  EXPECT_TRUE(drill.rights->own);
}

TEST_F(Heartbeats, AFormerOwnerKeepsItsObjectsWhileItRuns) {
  run(6, {&successor});
  run(60, {&original, &successor});
  EXPECT_FALSE(original.rights);
  EXPECT_FALSE(successor.rights->inherited_since_ms);
  run(6, {&successor});
  EXPECT_TRUE(successor.rights->inherited_since_ms);
}

TEST_F(Heartbeats, RecoveryPointsShowThatAnEarlierReleaseIsAlive) {
  objects.erase("alive/a");
  for (int minute = 10; minute < 40; ++minute) {
    objects["a/recovery/points/" + std::to_string(minute)] = "";
    run(1, {&drill});
  }
  EXPECT_EQ(owner(), "a");
}

TEST_F(Heartbeats, AStrangerWritesNothing) {
  const auto before = objects;
  Set stranger{{{"x", "y"}, false, {"x"}}};
  run(60, {&stranger});
  EXPECT_FALSE(stranger.rights);
  EXPECT_EQ(objects, before);
}

}  // namespace
}  // namespace gantry::tier
