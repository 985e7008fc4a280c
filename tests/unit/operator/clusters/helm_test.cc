// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/helm.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "process/subprocess.h"
#include "tests/support/fake_kube_api.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

TEST(Manifest, IsSplitIntoObjects) {
  const auto objects = parse_manifest(
      "---\n# Source: a\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: "
      "a}\n"
      "---\n# only a comment\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\ndata:\n  "
      "text: |\n    ---\n    x\n");
  ASSERT_EQ(objects->size(), 2U);
  EXPECT_EQ(objects->front().kind.path("n"),
            "/apis/networking.k8s.io/v1/namespaces/n/networkpolicies");
  EXPECT_EQ(objects->back().text({"data", "text"}), "---\nx\n");
  EXPECT_EQ(objects->back().text({"data", "text", "deeper"}), "");
}

TEST(Manifest, AForgedReleaseIsRefused) {
  for (const char* manifest : {"apiVersion: v1\nkind: Pod\nmetadata: {name: ../x}",
                               "apiVersion: ../v1\nkind: Pod\nmetadata: {name: x}", "{", "text"}) {
    EXPECT_FALSE(parse_manifest(manifest)) << manifest;
  }
  EXPECT_THAT(decode_release_secret({.name = "s", .json = R"({"data": {"release": "YWJjZA=="}})"})
                  .error()
                  .message,
              HasSubstr("Secret s"));
  const kube::test::ScratchDirectory directory;
  for (const std::string& name : {std::string("templates/../../x"), directory.path() + "/x"}) {
    EXPECT_FALSE(write_chart({{"templates", Json::array({{{"name", name}, {"data", ""}}})}},
                             directory.path() + "/chart"))
        << name;
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
}

TEST(HelmComplaint, IsTheChartsMessageOnOneLine) {
  EXPECT_EQ(helm_complaint("W warning\nError: UPGRADE FAILED: execution error at "
                           "(gantry/t.yaml:1:2): broker.sets: no\n  more\n"),
            "broker.sets: no more");
}

TEST(HelmComplaint, OmitsTheWarningThatQuotesTheError) {
  EXPECT_EQ(helm_complaint("level=WARN msg=\"upgrade failed\" error=\"denied: Error: no\"\n"
                           "Error: UPGRADE FAILED: denied: Error: no\n"),
            "denied: Error: no");
}

TEST(RunProgram, ReportsOutputFailureAndCancellation) {
  using process::run_program;
  const auto run = [&](const char* script, bool cancelled = false) {
    return run_program({{"/bin/sh", "-c", script}, {"A=b"}, [=] { return cancelled; }});
  };
  EXPECT_EQ(*run("echo $A$HOME"), "b");
  EXPECT_EQ(run("echo no >&2; exit 1").error().message, "no");
  EXPECT_EQ(run("kill -9 $$").error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(run("exec /bin/sleep 1000", true).error().code, ErrorCode::kBusy);
  EXPECT_THAT(run_program({{"/absent"}}).error().message, HasSubstr("cannot run /absent"));
}

}  // namespace
}  // namespace gantry::ops
