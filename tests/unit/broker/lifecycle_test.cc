// SPDX-License-Identifier: Apache-2.0
#include "broker/common/lifecycle.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/group_rig.h"

namespace gantry::broker::test {
namespace {

template <class Store>
constexpr bool kAppends = requires(Store store) { store.log().reserve(1); };
template <class Store>
constexpr bool kChangesState = requires(Store store) { store.state().advance(LogPosition()); };
template <class Store>
constexpr bool kTruncates = requires(Store store) { store.log().truncate(LogPosition()); };
template <class Store>
constexpr bool kCommits = requires(Store store) { store.log().commit_to(LogPosition()); };
static_assert(kAppends<storage::Storage> && !kAppends<storage::StoreView>);
static_assert(kChangesState<storage::Storage> && !kChangesState<storage::StoreView>);
static_assert(!kTruncates<storage::Storage> && !kCommits<storage::Storage>);

class NamedListener final : public LifecycleListener {
 public:
  NamedListener(Lifecycle& lifecycle, Stage stage, char name, std::string& heard)
      : LifecycleListener(lifecycle, stage), name_(name), heard_(heard) {}
  void on_started() override { heard_ += name_; }
  void on_stopping() override { heard_ += name_; }
  void on_stopped() override { heard_ += name_; }
  void on_session_ended(SessionId /*session*/) override { heard_ += name_; }

 private:
  const char name_;
  std::string& heard_;
};

TEST(Lifecycle, StartsStagesInOrderAndStopsThemInReverse) {
  GroupRig rig;
  rig.start_alone();
  rig.run([&] {
    Lifecycle& lifecycle = rig.context().lifecycle;
    std::string heard;
    NamedListener last(lifecycle, Stage::kFrontend, 'd', heard);
    NamedListener second(lifecycle, Stage::kRequests, 'b', heard);
    std::optional<NamedListener> third(std::in_place, lifecycle, Stage::kRequests, 'c', heard);
    NamedListener first(lifecycle, Stage::kTables, 'a', heard);
    lifecycle.started();
    EXPECT_EQ(std::exchange(heard, {}), "abcd");
    lifecycle.session_ended(1);
    EXPECT_EQ(std::exchange(heard, {}), "dbca");
    lifecycle.stopping();
    EXPECT_EQ(std::exchange(heard, {}), "dbca");
    third.reset();
    lifecycle.stopped();
    EXPECT_EQ(heard, "dba");
  });
}

}  // namespace
}  // namespace gantry::broker::test
