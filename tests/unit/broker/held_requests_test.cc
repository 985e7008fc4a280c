// SPDX-License-Identifier: Apache-2.0
// The places of consumers, and the pulls and pops that wait in them: which of them are woken.
#include <gtest/gtest.h>

#include "broker/messaging/pop/held_pops.h"
#include "broker/messaging/pull/held_pulls.h"

namespace gantry::broker {
namespace {

constexpr std::size_t kBytes = 1U << 20;
constexpr auto kNoNews = [](const auto&) { return false; };

template <class Place, class Index>
struct Polls {
  Place& hold(const PlaceKey& key, const auto& prepare) {
    PlacePtr<Place> request = places.take(key);
    Place& place = *request;
    prepare(place);
    held.hold(std::move(request), 0);
    return place;
  }
  // Sessions 1 and 2 wait for the topics A and B. Then session 1 ends.
  void hold_four_and_end_two() {
    for (const SessionId session : {1U, 2U}) {
      for (const char* topic : {"A", "B"}) hold({session, "", topic}, [](Place&) {});
    }
    places.end_session(1, [&](Place& place) { held.remove(place); });
  }

  ConsumerPlaces<Place> places{kBytes};
  Index held{kBytes};
  std::vector<PlacePtr<Place>> woken;
};
using Pulls = Polls<PullPlace, HeldPulls>;
using Pops = Polls<PopPlace, HeldPops>;

TEST(ConsumerPlaces, ARequestFindsThePlaceOfTheOneBefore) {
  ConsumerPlaces<PullPlace> places(kBytes);
  const PlaceKey key{1, "G", "T", 3};
  places.take(key)->admitted_at = 7;
  for (const PlaceKey& other : {PlaceKey{2, "G", "T", 3}, PlaceKey{1, "H", "T", 3},
                                PlaceKey{1, "G", "U", 3}, PlaceKey{1, "G", "T", 4}}) {
    EXPECT_EQ(places.take(other)->admitted_at, 0U);
  }
  const HeldPull first = places.take(key);
  EXPECT_EQ(first->admitted_at, 7U);
  places.take(key)->admitted_at = 8;
  EXPECT_EQ(places.take(key)->admitted_at, 8U) << "two requests at once have two places";
  EXPECT_EQ(first->admitted_at, 7U);
}

TEST(ConsumerPlaces, IdleOnesAreBoundedAndEndWithTheirSession) {
  ConsumerPlaces<PullPlace> places(kBytes);
  for (std::int32_t queue = 0; queue < 10'000; ++queue) {
    places.take({1, "G", "T", queue})->admitted_at = 1;
    ASSERT_LE(places.idle_bytes(), kBytes);
  }
  EXPECT_EQ(places.take({1, "G", "T", 9'999})->admitted_at, 1U);
  EXPECT_EQ(places.take({1, "G", "T", 0})->admitted_at, 0U);
  HeldPull busy = places.take({1, "G", "T", 0});
  places.end_session(1, [](PullPlace&) {});
  EXPECT_TRUE(busy->has_lost_session());
  busy.reset();
  EXPECT_EQ(places.idle_bytes(), 0U);
}

TEST(ConsumerPlaces, ARequestMayOutliveThem) {
  HeldPull late;
  {
    Pulls pulls;
    pulls.hold({1, "G", "T", 0}, [](PullPlace&) {});
    pulls.held.take_all(pulls.woken);
    late = std::move(pulls.woken.front());
  }
  EXPECT_TRUE(late->has_lost_session());
}

TEST(HeldPulls, NeitherAMessageNorATimeoutWakesThoseOfAnEndedSession) {
  Pulls pulls;
  pulls.hold_four_and_end_two();
  pulls.held.take_matching("A", 0, QueueOffset(0), 0, {}, pulls.woken);
  EXPECT_EQ(pulls.woken.size(), 1U);
  pulls.held.take_due(1, kNoNews, pulls.woken);
  EXPECT_EQ(pulls.woken.size(), 2U);
  for (const HeldPull& pull : pulls.woken) EXPECT_EQ(pull->request.session, 2U);
  EXPECT_EQ(pulls.held.size(), 0U);
}

TEST(HeldPulls, ATickLooksOnlyAtThoseThatAreDueAndAtABoundedNumber) {
  constexpr std::size_t kPulls = 2 * HeldPulls::kLooksAtOnce + 1;
  Pulls pulls;
  for (std::int32_t queue = 0; queue < std::int32_t{kPulls}; ++queue)
    pulls.hold({1, "G", "T", queue}, [](PullPlace& pull) { pull.deadline_ms = 7'050; });
  std::size_t looks = 0;
  const auto take_due = [&](std::int64_t now_ms) {
    const auto has_news = [&](const PullPlace& pull) {
      ++looks;
      return pull.request.queue_id == 0;
    };
    return pulls.held.take_due(now_ms, has_news, pulls.woken);
  };
  EXPECT_FALSE(take_due(4'999));
  EXPECT_EQ(looks, 0U);
  EXPECT_TRUE(take_due(5'000));
  EXPECT_EQ(looks, HeldPulls::kLooksAtOnce);
  while (take_due(5'000)) continue;
  EXPECT_EQ(looks, kPulls);
  while (take_due(7'049)) continue;
  EXPECT_EQ(pulls.woken.size(), 1U) << "only the one with news";
  while (take_due(7'149)) continue;
  EXPECT_EQ(pulls.woken.size(), kPulls);
}

TEST(HeldPops, AMessageGoesToASessionThatHasNotEnded) {
  Pops pops;
  pops.hold_four_and_end_two();
  EXPECT_EQ(pops.held.count("", "A", -1), 1U);
  pops.held.take_matching("A", 0, 0, {}, pops.woken);
  EXPECT_EQ(pops.woken.size(), 1U);
  pops.held.take_due(1, kNoNews, pops.woken);
  EXPECT_EQ(pops.woken.size(), 2U);
  for (const HeldPop& pop : pops.woken) EXPECT_EQ(pop->request.session, 2U);
  EXPECT_EQ(pops.held.size(), 0U);
}

TEST(HeldPops, CancelledOnesAreNeverWoken) {
  Pops pops;
  for (const char* topic : {"A", "B"}) {
    pops.hold({1, "G", topic}, [](PopPlace& pop) {
      pop.deadline_ms = 60'000;
      pop.request.is_cancelled = [] { return true; };
    });
  }
  pops.hold({2, "G", "A"}, [](PopPlace&) {});
  pops.held.take_matching("A", 0, 0, {}, pops.woken);
  pops.held.take_due(1'000, kNoNews, pops.woken);
  ASSERT_EQ(pops.woken.size(), 1U);
  EXPECT_EQ(pops.woken.front()->request.session, 2U);
  EXPECT_EQ(pops.held.size(), 0U);
}

// A thousand requests wait for the tag 1, and `commit_message` brings another tag.
void expect_all_woken_only_by_a_large_commit(auto& polls, const auto& commit_message) {
  for (int i = 0; i < 1000; ++i)
    polls.hold({}, [](auto& place) { place.filter = MessageFilter(std::vector{1}); });
  for (int i = 0; i < 500; ++i) {
    commit_message();
    polls.held.renew_budget();
  }
  EXPECT_EQ(polls.woken.size(), 0U);
  for (int i = 0; i < 500; ++i) commit_message();
  EXPECT_EQ(polls.woken.size(), 1000U);
}

TEST(HeldPulls, AllAreWokenWhenComparingTakesTooLong) {
  Pulls pulls;
  expect_all_woken_only_by_a_large_commit(
      pulls, [&] { pulls.held.take_matching("", 0, QueueOffset(0), 2, {}, pulls.woken); });
}

TEST(HeldPops, AllAreWokenWhenComparingTakesTooLong) {
  Pops pops;
  expect_all_woken_only_by_a_large_commit(
      pops, [&] { pops.held.take_matching("", 0, 2, {}, pops.woken); });
}

TEST(HeldPops, ARetryWakesTheOldestConsumerAndAllThatOnlyAsk) {
  for (const char* retry_topic : {"%RETRY%a_group_a_topic", "%RETRY%a_group+a_topic"}) {
    Pops pops;
    for (const SessionId session : {1U, 2U, 3U, 4U}) {
      pops.hold({session, "a_group", "a_topic", -1},
                [&](PopPlace& pop) { pop.request.only_asks = session % 2 == 0; });
    }
    std::vector<HeldPop> left;
    pops.held.take_one_for_retry(retry_topic, pops.woken);
    pops.held.take_all(left);
    ASSERT_EQ(left.size(), 1U);
    EXPECT_EQ(left.front()->request.session, 3U);
  }
}

}  // namespace
}  // namespace gantry::broker
