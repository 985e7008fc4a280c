// SPDX-License-Identifier: Apache-2.0
#include "raft_transport/removal.h"

#include <gtest/gtest.h>

#include <cctype>
#include <string_view>
#include <vector>

namespace gantry::raft_transport {
namespace {

// A letter for each member, a capital one for a learner.
Hello hello(char speaker, std::string_view members) {
  Hello said;
  said.member_uuid = std::string(1, speaker);
  said.formed = !members.empty();
  for (const char name : members) {
    said.membership.put({.id = std::string(1, static_cast<char>(std::tolower(name))),
                         .address = "pod-" + std::to_string(said.membership.members.size()) + ":1",
                         .number = said.membership.free_number(),
                         .voter = std::islower(name) != 0});
  }
  return said;
}

bool removed(const Hello& own, const std::vector<Hello>& others) {
  return membership_after_removal(own, others).has_value();
}

TEST(Removal, MostOfTheRemainingVotersShowIt) {
  const std::vector others{hello('a', "abc"), hello('b', "abc")};
  EXPECT_TRUE(removed(hello('e', "abcde"), others)) << "it has never heard of it";
  EXPECT_TRUE(removed(hello('e', "abcd"), others)) << "it has";
  EXPECT_TRUE(removed(hello('b', "abc"), {hello('a', "a")}));
}

TEST(Removal, AMinorityMayBeBehind) {
  const Hello own = hello('d', "abcd");
  EXPECT_FALSE(removed(own, {hello('a', "abc"), hello('b', "abcd"), hello('c', "abcd")}));
  EXPECT_FALSE(removed(own, {hello('a', "abc"), hello('a', "abc")})) << "two connections";
  EXPECT_FALSE(removed(own, {hello('a', "abcE"), hello('e', "abcE")})) << "a learner";
  EXPECT_FALSE(removed(own, {hello('a', "abc"), hello('b', "abcE")})) << "they do not agree";
}

TEST(Removal, ALearnerThatHasNotReachedItsOwnEntryStays) {
  EXPECT_FALSE(removed(hello('d', "abc"), {hello('a', "abcD"), hello('b', "abcD")}));
}

TEST(Removal, AllThatItKnewMayHaveBeenReplaced) {
  EXPECT_TRUE(removed(hello('e', "abcde"), {hello('x', "xyz"), hello('y', "xyz")}));
}

TEST(Removal, AnotherSetRemovesNobody) {
  EXPECT_FALSE(removed(hello('b', "abc"), {hello('x', "x")}));
  EXPECT_FALSE(removed(hello('b', ""), {hello('a', "a")})) << "an empty store";
}

}  // namespace
}  // namespace gantry::raft_transport
