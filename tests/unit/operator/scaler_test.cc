// SPDX-License-Identifier: Apache-2.0
// The scaler as KEDA asks it.
#include "operator/autoscaling/scaler.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <deque>
#include <future>

#include "external_scaler.grpc.pb.h"
#include "tests/support/fake_kube_api.h"

namespace gantry::ops {
namespace {

using externalscaler::ExternalScaler;

class ScalerTest : public ::testing::Test {
 protected:
  ScalerTest() {
    const auto port = scaler.start("127.0.0.1", 0, "");
    EXPECT_TRUE(port) << port.error().message;
    client = ExternalScaler::NewStub(grpc::CreateChannel(
        "127.0.0.1:" + std::to_string(port.value_or(0)), grpc::InsecureChannelCredentials()));
    (*ref.mutable_scalermetadata())["consumerGroup"] = "billing";
  }
  void say(std::int64_t messages, std::string problem = {}) {
    const GroupFigures figures{.lag = messages, .queues = 4};
    cache.put("billing", {.figures = figures,
                          .wanted = wanted_replicas({.lag_per_replica = 10}, figures),
                          .lag_per_replica = 10,
                          .problem = std::move(problem)});
  }
  grpc::Status metrics(externalscaler::GetMetricsResponse& response) {
    grpc::ClientContext context;
    externalscaler::GetMetricsRequest request;
    *request.mutable_scaledobjectref() = ref;
    request.set_metricname("lag");
    return client->GetMetrics(&context, request, &response);
  }

  LagCache cache;
  Scaler scaler{cache};
  std::unique_ptr<ExternalScaler::Stub> client;
  externalscaler::ScaledObjectRef ref;
};

TEST_F(ScalerTest, TellsTheLagUpToWhatQueuesCanUse) {
  say(25);
  externalscaler::GetMetricsResponse response;
  ASSERT_TRUE(metrics(response).ok());
  EXPECT_EQ(response.metricvalues(0).metricvaluefloat(), 25);
  say(1000);
  response.Clear();
  ASSERT_TRUE(metrics(response).ok());
  EXPECT_EQ(response.metricvalues(0).metricvalue(), 40) << "a fifth consumer would get no queue";
  grpc::ClientContext context;
  externalscaler::GetMetricSpecResponse spec;
  ASSERT_TRUE(client->GetMetricSpec(&context, ref, &spec).ok());
  EXPECT_EQ(spec.metricspecs(0).metricname(), "lag");
  EXPECT_EQ(spec.metricspecs(0).targetsizefloat(), 10);
}

TEST_F(ScalerTest, AsksForTheSameReplicasWhileKedaHasAnOlderTarget) {
  say(30);
  (*ref.mutable_scalermetadata())["lagPerReplica"] = "1000";
  externalscaler::GetMetricsResponse response;
  ASSERT_TRUE(metrics(response).ok());
  EXPECT_EQ(response.metricvalues(0).metricvalue(), 3000);
}

TEST_F(ScalerTest, EveryGroupHasAStream) {
  constexpr std::size_t kGroups = 500;
  std::deque<grpc::ClientContext> contexts(kGroups);
  std::vector<std::unique_ptr<grpc::ClientReader<externalscaler::IsActiveResponse>>> streams;
  for (grpc::ClientContext& context : contexts) {
    (*ref.mutable_scalermetadata())["consumerGroup"] = std::to_string(streams.size());
    streams.push_back(client->StreamIsActive(&context, ref));
  }
  externalscaler::IsActiveResponse response;
  for (const bool is_active : {false, true}) {
    for (std::size_t i = 0; i < kGroups; ++i)
      cache.put(std::to_string(i), {.wanted = {.is_active = is_active}});
    for (const auto& stream : streams) {
      ASSERT_TRUE(stream->Read(&response));
      EXPECT_EQ(response.result(), is_active);
    }
  }
  contexts.front().TryCancel();
  EXPECT_EQ(streams.front()->Finish().error_code(), grpc::StatusCode::CANCELLED);
  scaler.stop();
  EXPECT_TRUE(streams.back()->Finish().ok());
}

// KEDA would scale in on a number that is too low.
TEST_F(ScalerTest, SaysThatItDoesNotKnow) {
  say(0, "broker-0 has no leader");
  externalscaler::GetMetricsResponse response;
  const grpc::Status unknown = metrics(response);
  EXPECT_EQ(unknown.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(unknown.error_message(), "broker-0 has no leader");
  cache.erase("billing");
  EXPECT_EQ(metrics(response).error_code(), grpc::StatusCode::NOT_FOUND);
}

// KEDA may ask before the operator has looked at a new group.
TEST_F(ScalerTest, WaitsForAGroupThatItDoesNotKnowYet) {
  externalscaler::GetMetricSpecResponse spec;
  grpc::ClientContext impatient;
  impatient.set_deadline(std::chrono::system_clock::now() + std::chrono::milliseconds(200));
  EXPECT_EQ(client->GetMetricSpec(&impatient, ref, &spec).error_code(),
            grpc::StatusCode::DEADLINE_EXCEEDED)
      << "it is not told that there is no such group";
  grpc::ClientContext patient;
  auto asked = std::async([&] { return client->GetMetricSpec(&patient, ref, &spec); });
  say(0);
  EXPECT_TRUE(asked.get().ok());
}

TEST_F(ScalerTest, PushesEachChangeOnce) {
  say(0);
  grpc::ClientContext context;
  const auto stream = client->StreamIsActive(&context, ref);
  externalscaler::IsActiveResponse response;
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_FALSE(response.result());
  say(1);
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_TRUE(response.result());
  say(2);
  say(0, "away for a moment");
  say(3);
  say(0);
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_FALSE(response.result());
  scaler.stop();
  EXPECT_FALSE(stream->Read(&response));
}

TEST_F(ScalerTest, ProvesWhoItIs) {
  const auto authority = kube::test::make_identity(nullptr, "authority");
  const auto own = kube::test::make_identity(&authority, "scaler", "DNS:localhost");
  const kube::test::ScratchDirectory directory;
  Scaler encrypted(cache);
  const auto refused = encrypted.start("127.0.0.1", 0, directory.path());
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, ::testing::HasSubstr(directory.path() + "/tls.crt"));
  directory.write("tls.crt", kube::test::pem(own.certificate.get()));
  directory.write("tls.key", kube::test::pem(authority.key.get()));
  EXPECT_FALSE(encrypted.start("127.0.0.1", 0, directory.path())) << "the key of another";
  directory.write("tls.key", kube::test::pem(own.key.get()));
  const auto port = encrypted.start("127.0.0.1", 0, directory.path());
  ASSERT_TRUE(port) << port.error().message;

  say(25);
  const auto ask = [&](const kube::test::Identity& trusted) {
    grpc::SslCredentialsOptions options;
    options.pem_root_certs = kube::test::pem(trusted.certificate.get());
    // By its address, because c-ares leaks memory when it resolves localhost.
    grpc::ChannelArguments arguments;
    arguments.SetSslTargetNameOverride("localhost");
    const auto stub = ExternalScaler::NewStub(grpc::CreateCustomChannel(
        "127.0.0.1:" + std::to_string(*port), grpc::SslCredentials(options), arguments));
    grpc::ClientContext context;
    externalscaler::IsActiveResponse response;
    return stub->IsActive(&context, ref, &response).error_code();
  };
  EXPECT_EQ(ask(authority), grpc::StatusCode::OK);
  EXPECT_EQ(ask(kube::test::make_identity(nullptr, "another")), grpc::StatusCode::UNAVAILABLE);
}

}  // namespace
}  // namespace gantry::ops
