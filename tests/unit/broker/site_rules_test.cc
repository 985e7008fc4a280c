// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/site_rules.h"

#include <gtest/gtest.h>

namespace gantry::broker {
namespace {

using EraKind = raft::Era::Kind;

raft::Membership with_era(const raft::Membership& before, EraKind kind, std::int64_t fork) {
  const std::int64_t number = before.era().number + (kind == EraKind::kPromotion ? 2 : 1);
  return before.followed_by({number, std::to_string(number) + "at" + std::to_string(fork), kind,
                             "site", LogPosition(fork)},
                            {{"member", "host:1", 1, true}});
}

raft::Membership first_era() { return with_era({}, EraKind::kFirst, 0); }

struct SampleLog {
  raft::Membership membership;
  std::string epochs;
  std::int64_t end = 0;

  lineage::Lineage described() const {
    std::vector<lineage::TermBegin> terms;
    for (const raft::Epoch& epoch : decode_epochs(epochs).value())
      terms.push_back({epoch.term, epoch.start});
    return lineage::lineage_of(membership, terms, LogPosition(end));
  }
};

// Returns -1 if the source is behind.
std::int64_t common_of(const SampleLog& source, const SampleLog& follower) {
  return common_prefix(source.described(), follower.described(), false).value_or(LogPosition(-1)).v;
}

TEST(SiteRules, APrefixContinuesAtItsEnd) {
  const SampleLog source{first_era(), "1,0,0;2,500,0;", 900};
  EXPECT_EQ(common_of(source, {{}, "", 0}), 0);
  EXPECT_EQ(common_of(source, {first_era(), "1,0,0;", 500}), 500);
  EXPECT_EQ(common_of(source, source), 900);
  EXPECT_EQ(common_of({first_era(), "2,500,0;", 900}, {first_era(), "1,0,0;", 300}), 300);
}

TEST(SiteRules, ASourceThatIsBehindFencesNobody) {
  const SampleLog follower{first_era(), "1,0,0;2,500,0;", 900};
  EXPECT_EQ(common_of({first_era(), "1,0,0;", 400}, follower), -1);
  EXPECT_EQ(common_of({first_era(), "1,0,0;", 950}, follower), -1);
  EXPECT_EQ(common_of(follower, {with_era(first_era(), EraKind::kPromotion, 100), "1,0,0;", 100}),
            -1);
}

TEST(SiteRules, TermsRevealALostEnd) {
  EXPECT_EQ(common_of({first_era(), "1,0,0;2,500,0;", 600}, {first_era(), "1,0,0;", 800}), 500);
}

TEST(SiteRules, TheForkCountsEvenIfTermsAgreeOrAreTrimmed) {
  const auto promoted = with_era(first_era(), EraKind::kPromotion, 500);
  const SampleLog former{first_era(), "1,0,0;2,500,0;", 700};
  EXPECT_EQ(common_of({promoted, "1,0,0;2,500,0;", 900}, former), 500);
  EXPECT_EQ(common_of({promoted, "9,750,0;", 900}, former), 500);
}

TEST(SiteRules, APromotionOutranksAnUnseenSwitch) {
  const auto switched = with_era(first_era(), EraKind::kSwitch, 700),
             promoted = with_era(first_era(), EraKind::kPromotion, 500);
  EXPECT_GT(promoted.era().rank(), switched.era().rank());
  EXPECT_EQ(common_of({promoted, "1,0,0;3001,500,0;", 900}, {switched, "1,0,0;1001,700,0;", 800}),
            500);
}

TEST(SiteRules, ErasSurviveEncodingAndStayFew) {
  raft::Membership latest = first_era();
  for (int fork = 1; fork < 50; ++fork) latest = with_era(latest, EraKind::kSwitch, fork);
  latest.handover = {latest.era(), latest.members};
  EXPECT_EQ(raft::Membership::decode(latest.encode()).value(), latest);
  EXPECT_EQ(latest.eras.size(), 8U);
}

}  // namespace
}  // namespace gantry::broker
