// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/assignment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace gantry::broker {
namespace {

using protocol::MessageQueue;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<MessageQueue> queues(int count) {
  std::vector<MessageQueue> out;
  for (int id = 0; id < count; ++id) out.push_back({"T", "b", id});
  return out;
}
std::vector<int> ids(const std::vector<MessageQueue>& queues) {
  std::vector<int> out;
  for (const MessageQueue& queue : queues) out.push_back(queue.queue_id);
  return out;
}
const std::vector<std::string> kClients = {"a", "b", "c"};

TEST(Assignment, EachQueueHasOneConsumer) {
  for (const Sharing how : {Sharing::kNeighbours, Sharing::kInTurns}) {
    for (int count = 0; count < 12; ++count) {
      std::multiset<int> all;
      for (const std::string& client : kClients) {
        const auto part = ids(share_queues(how, queues(count), kClients, client));
        EXPECT_LE(part.size(), static_cast<std::size_t>(count / 3 + 1));
        all.insert(part.begin(), part.end());
      }
      const auto expected = ids(queues(count));
      EXPECT_EQ(all, std::multiset<int>(expected.begin(), expected.end()));
    }
  }
  EXPECT_THAT(ids(share_queues(Sharing::kNeighbours, queues(8), kClients, "b")),
              ElementsAre(3, 4, 5));
  EXPECT_THAT(ids(share_queues(Sharing::kInTurns, queues(8), kClients, "b")), ElementsAre(1, 4, 7));
  EXPECT_THAT(share_queues(Sharing::kInTurns, queues(8), kClients, "nobody"), IsEmpty());
}

TEST(Assignment, ConsumersOfPopShareQueues) {
  const auto share = [](int count, const char* client, int others) {
    return ids(share_for_pop(Sharing::kNeighbours, queues(count), kClients, client, others));
  };
  EXPECT_THAT(share(3, "a", 0), ElementsAre(-1)) << "any queue of the broker";
  EXPECT_THAT(share(3, "a", 2), ElementsAre(-1));
  EXPECT_THAT(share(3, "a", 1), ElementsAre(0, 1));
  EXPECT_THAT(share(3, "c", 1), ElementsAre(0, 2));
  EXPECT_THAT(share(2, "c", 1), ElementsAre(0)) << "more consumers than queues: nobody is idle";
  EXPECT_THAT(share(2, "nobody", 1), IsEmpty());
}

}  // namespace
}  // namespace gantry::broker
