// SPDX-License-Identifier: Apache-2.0
// Files that RocketMQ accepts are compared with it in tests/integration/plain_acl_tests.py.
#include "cli/acl/plain_acl.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/acl_info.h"

namespace gantry::cli {
namespace {

using testing::HasSubstr;

std::string with_account(const std::string& lines) {
  return "accounts:\n  - accessKey: clerk01\n    secretKey: made-up-secret\n" + lines;
}

std::string error_of(const std::string& yaml) {
  const auto acl = parse_plain_acl(yaml);
  return acl ? "accepted" : acl.error().message;
}

bool may_send(const std::string& yaml, std::string_view topic) {
  const auto rules = access::rules_of(parse_plain_acl(yaml).value().accounts.at(0).acl).value();
  return access::decide(rules, {access::Kind::kTopic, topic, access::kPub}, "10.0.0.1") ==
         access::Decision::kAllowed;
}

TEST(PlainAcl, WhatCannotBeUnderstoodIsAnErrorWithItsLine) {
  for (const char* line :
       {"    topicPerms: a=DENY\n", "    topicPerms: [a: DENY]\n", "    topicPerms: [a]\n",
        "    topicPerms: [a=]\n", "    topicPerms: [a=PUB=SUB]\n", "    topicPerms: [~]\n",
        "    topicPerm: [a=DENY]\n", "    admin: perhaps\n", "    admin: 'yes'\n",
        "    admin: [true]\n", "    defaultTopicPerm: [PUB]\n", "    secret_key: another-secret\n",
        "    <<: 3\n", "topicPerms: [a=DENY]\n", "accounts: []\n"}) {
    EXPECT_THAT(error_of(with_account(line)), HasSubstr("line 4: ")) << line;
  }
  EXPECT_THAT(error_of(with_account("---\naccounts: []\n")), HasSubstr("one YAML document"));
  EXPECT_THAT(error_of("{accounts: []}\n,"), HasSubstr("line 2: "));
  EXPECT_THAT(error_of(""), HasSubstr("a list named 'accounts'"));
  EXPECT_THAT(error_of("accounts:\n  - &a\n    <<: *a\n"), HasSubstr("too many mappings"));
}

TEST(PlainAcl, ASecretThatYamlWouldChangeMustBeQuoted) {
  const auto with_secret = [](const std::string& secret) {
    return "accounts:\n  - accessKey: clerk01\n    secretKey: " + secret + "\n";
  };
  for (const std::string secret : {"01234567", "0xC0FFEE0", "1_000_000", "12345e67", "1234.5670"}) {
    EXPECT_THAT(error_of(with_secret(secret)),
                testing::AllOf(HasSubstr("line 3: "), testing::Not(HasSubstr(secret))));
    EXPECT_EQ(parse_plain_acl(with_secret("'" + secret + "'"))->accounts[0].user.password, secret);
  }
  for (const char* secret : {"12345678", "012345678", "1234-5678", "0xylophone"}) {
    EXPECT_EQ(error_of(with_secret(secret)), "accepted") << secret;
  }
}

TEST(PlainAcl, ACommentEndsAtEveryKindOfLineBreak) {
  for (const std::string end : {"\n", "\r\n", "\r", "\xC2\x85", "\xE2\x80\xA8"}) {
    const std::string yaml =
        with_account("    defaultTopicPerm: PUB # but" + end + "    topicPerms: [a=DENY]\n");
    EXPECT_FALSE(may_send(yaml, "a"));
    EXPECT_TRUE(may_send(yaml, "b"));
  }
}

TEST(PlainAcl, EntriesWithoutTheirApparentEffectAreReported) {
  const std::string yaml = with_account("    topicPerms:\n      - a*=PUB\n      - b=pub\n");
  EXPECT_THAT(parse_plain_acl(yaml)->left_out,
              testing::ElementsAre(HasSubstr("line 5: no topic"), HasSubstr("line 6: 'pub'")));
  EXPECT_FALSE(may_send(yaml, "ab"));
  EXPECT_FALSE(may_send(yaml, "b"));
}

}  // namespace
}  // namespace gantry::cli
