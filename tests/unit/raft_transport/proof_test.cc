// SPDX-License-Identifier: Apache-2.0
// Proofs between members: what they hold for, and whom a transport takes for a peer by them.
#include "raft_transport/proof.h"

#include <gtest/gtest.h>

#include "peer_test_util.h"

namespace gantry::raft_transport {
namespace {

constexpr auto kSecret = "0123456789abcdef";
constexpr auto kOtherSecret = "another secret, as long";

Secrets secrets(const std::string& text) {
  auto parsed = Secrets::parse(text);
  EXPECT_TRUE(parsed.has_value()) << parsed.error().message;
  return parsed ? *parsed : Secrets();
}

TEST(PeerSecrets, AProofIsOfOneConnectionAndOneDirection) {
  const Secrets known = secrets(kSecret);
  const std::string a = digest_of("hello of a");
  const std::string b = digest_of("hello of b");
  const std::string proof = known.prove(Side::kDialled, a, b);
  EXPECT_TRUE(known.accepts(proof, Side::kDialled, b, a));
  EXPECT_FALSE(known.accepts(proof, Side::kListened, b, a)) << "sent back";
  EXPECT_FALSE(known.accepts(proof, Side::kDialled, a, b)) << "sent back";
  EXPECT_FALSE(known.accepts(proof, Side::kDialled, digest_of("another hello"), a)) << "sent again";
  EXPECT_FALSE(known.accepts("", Side::kDialled, b, a));
  EXPECT_FALSE(secrets(kOtherSecret).accepts(proof, Side::kDialled, b, a));
  EXPECT_NE(make_nonce(), make_nonce());
}

TEST(PeerSecrets, AnotherSecretIsBroughtInByALineOfItsOwn) {
  const std::string a = digest_of("a");
  const std::string b = digest_of("b");
  const Secrets before = secrets(std::string(kSecret) + "\r\n\n" + kOtherSecret + "\n");
  const Secrets after = secrets(std::string(kOtherSecret) + "\n" + kSecret);
  EXPECT_TRUE(before.accepts(after.prove(Side::kDialled, a, b), Side::kDialled, b, a));
  EXPECT_TRUE(after.accepts(before.prove(Side::kDialled, a, b), Side::kDialled, b, a));
  EXPECT_TRUE(secrets(kSecret).accepts(before.prove(Side::kDialled, a, b), Side::kDialled, b, a));
}

TEST(PeerSecrets, WhatIsNoSecretIsRefused) {
  EXPECT_EQ(Secrets::parse("\n").error().message, "there is no secret in it");
  EXPECT_EQ(Secrets::parse(std::string(kSecret) + "\nshort").error().message,
            "the secret in line 2 has 5 bytes, expected at least 16");
}

raft::Message any_beat() {
  raft::Message message;
  message.term = Term(1);
  message.start = 1;
  message.body = raft::StaleTerm{};
  return message;
}

class PeerProofs : public ::testing::Test {
 protected:
  void start(Station& station, const char* secret, bool required = false) {
    station.run([&] {
      if (secret != nullptr) station.transport->set_secrets(secrets(secret));
      station.transport->require_proofs(required);
    });
    station.start();
  }
  LogLines log;
  Station a{'a'}, b{'b'};
};

TEST_F(PeerProofs, WhoKnowsTheSecretIsAPeer) {
  start(a, kSecret, true);
  start(b, kSecret, true);
  a.dial({b.hello.address});
  ASSERT_TRUE(a.wait_for_peer('b'));
  ASSERT_TRUE(b.wait_for_peer('a'));
  EXPECT_TRUE(a.peers[0].proven);
  EXPECT_TRUE(b.peers[0].proven);
  a.send('b', any_beat());
  b.send('a', any_beat());
  EXPECT_TRUE(a.board.wait([&] { return !a.received.empty(); }));
  EXPECT_TRUE(b.board.wait([&] { return !b.received.empty(); }));
  // What it says of itself later needs no other proof.
  raft::Membership group;
  group.put({member_id('a'), a.hello.address, 1, true});
  group.put({member_id('b'), b.hello.address, 2, true});
  a.run([&] { a.transport->set_members(group); });
  EXPECT_TRUE(b.board.wait([&] { return b.peers[0].hello.formed; }));
}

TEST_F(PeerProofs, UntilProofsAreRequiredBothWaysWork) {
  start(a, kSecret);
  start(b, nullptr);  // an earlier release, or not given the secret yet
  a.dial({b.hello.address});
  ASSERT_TRUE(a.wait_for_peer('b'));
  ASSERT_TRUE(b.wait_for_peer('a'));
  EXPECT_FALSE(a.peers[0].proven);
  a.run([&] {
    a.transport->require_proofs(true);
    EXPECT_TRUE(a.transport->peers().empty());
  });
  // It dials again and again, and is named once.
  ASSERT_TRUE(a.board.wait([&] { return !a.problems.empty(); }));
  const std::uint64_t refused = a.stats().refused;
  const auto until = std::chrono::steady_clock::now() + kPatience;
  while (a.stats().refused < refused + 3) ASSERT_LT(std::chrono::steady_clock::now(), until);
  EXPECT_EQ(log.count("an outgoing peer connection was rejected address=" + b.hello.address), 1)
      << log.text();
  EXPECT_GE(log.count("does not prove that it knows the secret of the broker set"), 1);
}

TEST_F(PeerProofs, WhoKnowsAnotherSecretIsRefused) {
  start(a, kSecret);
  start(b, kOtherSecret);
  a.dial({b.hello.address});
  EXPECT_TRUE(log.wait_for("has a different secret than member"));
  EXPECT_TRUE(a.peers.empty());
  EXPECT_TRUE(b.peers.empty());
}

TEST_F(PeerProofs, AHelloAloneOpensNothing) {
  start(a, kSecret, true);
  Hello hello = a.hello;
  hello.member_uuid = member_id('c');
  hello.address = "c.test:1";
  hello.nonce = make_nonce();
  raft::Message message = any_beat();
  message.from = hello.member_uuid;
  message.to = a.hello.member_uuid;
  const std::string proof(32, 'x');
  for (const std::string& second : {encode(message), encode(Proof{proof}), encode(Proof{""})}) {
    Stranger stranger(a.hello.address, {{encode(hello), ""}, {second, ""}, {encode(message), ""}});
    EXPECT_TRUE(stranger.board.wait([&] { return stranger.closed; }));
  }
  Stranger unasked(a.hello.address, {{encode(Proof{proof}), ""}});
  EXPECT_TRUE(unasked.board.wait([&] { return unasked.closed; }));
  EXPECT_TRUE(a.received.empty());
  EXPECT_TRUE(a.peers.empty());
}

// Whoever goes on says so with its refusal, which comes before the other one is believed.
TEST_F(PeerProofs, WhoWasGivenUpHearsOfIt) {
  raft::Membership group;
  group.put({member_id('b'), b.hello.address, 2, true});
  raft::Membership recovered;
  recovered.put({member_id('a'), a.hello.address, 1, true});
  recovered.recoveries.push_back({"r", {member_id('b')}});
  start(a, kSecret, true);
  start(b, kSecret, true);
  a.run([&] { a.transport->set_members(recovered); });
  b.run([&] { b.transport->set_members(group); });
  b.dial({a.hello.address});
  EXPECT_TRUE(b.board.wait([&] { return b.given_up == recovered; }));
}

}  // namespace
}  // namespace gantry::raft_transport
