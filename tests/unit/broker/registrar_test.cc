// SPDX-License-Identifier: Apache-2.0
// What a broker tells NameServers, seen by scripted ones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "protocol/register_broker.h"
#include "protocol/route_data.h"
#include "protocol/topic_config.h"
#include "tests/unit/broker/broker_rig.h"
#include "tests/unit/client/scripted_server.h"

namespace gantry::broker::test {
namespace {

using gantry::test::refuse;
using gantry::test::ScriptedServer;
using gantry::test::success;
using protocol::Command;
using protocol::RequestCode;
using protocol::ResponseCode;

std::map<std::string, protocol::TopicConfig> topics_of(const Command& registration) {
  const auto body =
      protocol::RegisterBrokerBody::decode(registration.body, false, protocol::kVersion);
  EXPECT_TRUE(body) << body.error().message;
  std::map<std::string, protocol::TopicConfig> topics;
  if (body) topics.insert(body->topic_configs.topics.begin(), body->topic_configs.topics.end());
  return topics;
}

class Registrar : public ::testing::Test {
 protected:
  Registrar() {
    names.on(RequestCode::kRegisterBroker, success());
    names.on(RequestCode::kUnregisterBroker, success());
    names.on(RequestCode::kRegisterTopicInNamesrv, success());
    rig.config.namesrv_addr = {names.address()};
  }
  void start() {
    rig.start();
    // The very first one of a new store is older than the topics that a broker makes for itself.
    ASSERT_TRUE(registered(names, "TBW102"));
    first_ = registrations().size() - 1;
  }
  std::vector<Command> registrations() const {
    return names.requests(RequestCode::kRegisterBroker);
  }
  std::vector<Command> single_topics() const {
    return names.requests(RequestCode::kRegisterTopicInNamesrv);
  }
  // The last registration has the topic, or has it no more.
  bool registered(const ScriptedServer& server, const std::string& topic, bool there = true) {
    return rig.eventually([&] {
      const auto all = server.requests(RequestCode::kRegisterBroker);
      return !all.empty() && topics_of(all.back()).contains(topic) == there;
    });
  }
  void delete_topic(const std::string& topic) {
    ASSERT_EQ(rig.call(RequestCode::kDeleteTopicInBroker, {{"topic", topic}}).code, 0);
  }

  std::vector<Command> registrations_since_start() const {
    const auto all = registrations();
    return {all.begin() + static_cast<std::ptrdiff_t>(first_), all.end()};
  }

  // For the scripts of `names`, which still run after a test's local variables are gone.
  std::atomic<bool> silent{true};
  std::atomic<int> calls{0};
  ScriptedServer names;  // outlives the broker, which unregisters
  BrokerRig rig;

 private:
  std::size_t first_ = 0;
};

TEST_F(Registrar, WhoHasNeverBeenRegisteredIsNotReadyAndSaysWhy) {
  names.on(RequestCode::kRegisterBroker, refuse(ResponseCode::kSystemError, "not today"));
  rig.start();
  const auto ready = [&] { return rig.http_get("/readyz?verbose"); };
  EXPECT_TRUE(rig.eventually([&] { return ready().find("not today") != std::string::npos; }))
      << ready();
  EXPECT_THAT(ready(), ::testing::HasSubstr("[-]namesrv failed: not yet registered with any"));
  EXPECT_THAT(ready(), ::testing::HasSubstr(names.address()));
  EXPECT_THAT(rig.http_get("/readyz?format=json"),
              ::testing::HasSubstr(R"("reason":"NameServerRefused")"));
}

// Programs go by the reason, so a wrong name is told from a server that is away.
TEST_F(Registrar, ANameWithoutAnAddressIsAReasonOfItsOwn) {
  const auto has_reason = [&](const std::string& name) {
    return rig.eventually([&] {
      return rig.http_get("/readyz?format=json").find("\"reason\":\"" + name + "\"") !=
             std::string::npos;
    });
  };
  std::string nobody;
  {
    const ScriptedServer gone;
    nobody = gone.address();
  }
  rig.config.namesrv_addr = {nobody};
  rig.start();
  EXPECT_TRUE(has_reason("NameServerUnreachable")) << rig.http_get("/readyz?verbose");
  rig.stop();
  rig.config.namesrv_addr = {nobody, "nobody.invalid:9876"};
  rig.start();
  EXPECT_TRUE(has_reason("NameServerUnresolvable")) << rig.http_get("/readyz?verbose");
}

TEST_F(Registrar, ANameServerThatGoesAwayMakesNobodyUnready) {
  start();
  names.on(RequestCode::kRegisterBroker, refuse(ResponseCode::kSystemError, "not today"));
  rig.create_topic("T");
  const auto refused = [&] {
    return rig.http_get("/v1/node").find("not today") != std::string::npos;
  };
  delete_topic("T");  // makes it register all topics anew
  EXPECT_TRUE(rig.eventually(refused));
  EXPECT_THAT(rig.http_get("/readyz?verbose"), ::testing::HasSubstr("[+]namesrv ok"));
}

TEST_F(Registrar, ARegistrationSaysWhoAndWhat) {
  start();
  const Command first = registrations_since_start().front();
  EXPECT_EQ(first.find("brokerName").value_or(""), "broker-a");
  EXPECT_EQ(first.find("brokerId").value_or(""), "0");
  EXPECT_EQ(first.find("clusterName").value_or(""), rig.config.broker_cluster_name);
  EXPECT_TRUE(first.find("brokerAddr").value_or("").starts_with("127.0.0.1:"));
  EXPECT_TRUE(topics_of(first).contains("TBW102"));
}

// Where there is none, RocketMQ's NameServers see the same fields as ever.
TEST_F(Registrar, TheExternalAddressIsMadeKnownAtOnce) {
  start();
  EXPECT_FALSE(registrations().back().find("externalAddr"));
  const auto change = [&](const std::string& value) {
    return rig.call(RequestCode::kUpdateBrokerConfig, {}, "leaderExternalAddress=" + value + "\n");
  };
  ASSERT_EQ(change("mq.example.com:30911").code, 0);
  EXPECT_TRUE(rig.eventually([&] {
    return registrations().back().find("externalAddr").value_or("") == "mq.example.com:30911";
  }));
  EXPECT_NE(change("mq.example.com").code, 0) << "a port is missing";
}

// As the sidecar does it, who finds the address while the broker runs.
TEST_F(Registrar, TheExternalAddressCanBeToldOverHttp) {
  start();
  const std::string path = "/v1/external-address";
  ASSERT_EQ(rig.http("PUT", path, R"({"address":"203.0.113.5:30911"})").status, 200);
  EXPECT_TRUE(rig.eventually([&] {
    return registrations().back().find("externalAddr").value_or("") == "203.0.113.5:30911";
  }));
  EXPECT_EQ(rig.http_get(path), R"({"address":"203.0.113.5:30911"})");
  for (const char* body : {"", "{}", R"({"address":1})", R"({"address":"203.0.113.5"})",
                           R"({"address":"a:1","port":2})"}) {
    const auto refused = rig.http("PUT", path, body);
    EXPECT_EQ(refused.status, 400) << body;
    EXPECT_THAT(refused.body, ::testing::HasSubstr("host:port")) << body;
  }
  ASSERT_EQ(rig.http("PUT", path, R"({"address":""})").status, 200);
  EXPECT_TRUE(rig.eventually([&] { return !registrations().back().find("externalAddr"); }));
}

// A NameServer with deleteTopicWithBrokerRegistration drops what a registration does not carry.
TEST_F(Registrar, EveryRegistrationCarriesAllTopics) {
  start();
  rig.create_topic("A");
  rig.create_topic("B");
  ASSERT_TRUE(registered(names, "B"));
  const auto known = topics_of(registrations_since_start().front()).size();
  for (const Command& registration : registrations_since_start()) {
    EXPECT_GE(topics_of(registration).size(), known);
    EXPECT_TRUE(topics_of(registration).contains("TBW102"));
  }
  EXPECT_TRUE(topics_of(registrations().back()).contains("A"));
  EXPECT_TRUE(single_topics().empty());
}

TEST_F(Registrar, ADeletedTopicIsNotInTheNextRegistration) {
  start();
  rig.create_topic("A");
  ASSERT_TRUE(registered(names, "A"));
  delete_topic("A");
  EXPECT_TRUE(registered(names, "A", false));
}

// The tool deletes the route next, and that registration would bring it back.
TEST_F(Registrar, ADeletionWaitsForARegistrationWithTheTopicButNotForEver) {
  start();
  names.on(RequestCode::kRegisterBroker, [](const Command& request) -> std::optional<Command> {
    if (topics_of(request).contains("T")) return std::nullopt;
    return success();
  });
  rig.create_topic("T");
  ASSERT_TRUE(registered(names, "T"));
  const auto asked = std::chrono::steady_clock::now();
  delete_topic("T");
  EXPECT_GE(std::chrono::steady_clock::now() - asked, std::chrono::milliseconds(900));
  EXPECT_TRUE(topics_of(registrations().back()).contains("T")) << "it has not timed out yet";
}

TEST_F(Registrar, ChangesWaitForTheRegistrationOnItsWay) {
  start();
  names.on(RequestCode::kRegisterBroker, [&](const Command&) -> std::optional<Command> {
    if (silent) return std::nullopt;
    return success();
  });
  rig.config.register_broker_timeout_ms = 300;
  rig.restart();
  const std::size_t before = registrations().size();
  for (int i = 0; i < 20; ++i) rig.create_topic("T" + std::to_string(i));
  EXPECT_LE(registrations().size(), before + 3);  // at a start, at its timeout and on the retry
  silent = false;
  EXPECT_TRUE(registered(names, "T19"));
}

TEST_F(Registrar, ANameServerThatFailsIsTriedAgain) {
  names.on(RequestCode::kRegisterBroker, [&](const Command&) -> std::optional<Command> {
    if (++calls <= 2) return refuse(ResponseCode::kSystemError, "register broker failed");
    return success();
  });
  start();
  EXPECT_TRUE(rig.eventually([&] { return calls > 2; }));
}

TEST_F(Registrar, ANameServerThatIsAwayCostsTheOthersNothing) {
  rig.config.namesrv_addr = {gantry::test::dead_address(), names.address()};
  start();
  rig.create_topic("A");
  EXPECT_TRUE(registered(names, "A"));
}

TEST_F(Registrar, AlsoAtANameServerThatCode25Adds) {
  start();
  ScriptedServer more;
  more.on(RequestCode::kRegisterBroker, success());
  more.on(RequestCode::kUnregisterBroker, success());
  ASSERT_EQ(rig.call(RequestCode::kUpdateBrokerConfig, {},
                     "namesrvAddr=" + names.address() + ";" + more.address() + "\n")
                .code,
            0);
  EXPECT_TRUE(registered(more, "TBW102"));
  rig.stop();
  EXPECT_EQ(more.requests(RequestCode::kUnregisterBroker).size(), 1U);
}

TEST_F(Registrar, TheBrokersPermissionLimitsTopics) {
  start();
  ASSERT_EQ(rig.call(RequestCode::kUpdateBrokerConfig, {}, "brokerPermission=4\n").code, 0);
  EXPECT_TRUE(rig.eventually(
      [&] { return topics_of(registrations().back()).at("TBW102").perm == protocol::kPermRead; }));
}

TEST_F(Registrar, AStopTakesItOutOfTheRoutes) {
  start();
  rig.stop();
  const auto requests = names.requests(RequestCode::kUnregisterBroker);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(requests[0].find("brokerName").value_or(""), "broker-a");
}

class ManyTopicsRegistrar : public Registrar {
 protected:
  static constexpr int kTopics = 4000;  // a dozen parts
  static std::string name(int i) { return std::string(100, 'T') + std::to_string(10000 + i); }

  void start_with_many() {
    rig.config.namesrv_addr = {};
    rig.start();
    for (int first = 0; first < kTopics; first += 50) {
      protocol::TopicConfigList list;
      for (int i = first; i < first + 50; ++i) {
        list.configs.push_back(
            {.topic_name = name(i), .read_queue_nums = 1, .write_queue_nums = 1, .attributes = {}});
      }
      ASSERT_EQ(rig.call(RequestCode::kUpdateAndCreateTopicList, {}, list.to_json()).code, 0);
    }
    ASSERT_EQ(
        rig.call(RequestCode::kUpdateBrokerConfig, {}, "namesrvAddr=" + names.address() + "\n")
            .code,
        0);
  }
  std::vector<Command> parts() const { return names.requests(RequestCode::kRegisterPart); }
  bool last_part_says(std::string_view field) {
    return rig.eventually([&] {
      const auto sent = parts();
      return !sent.empty() && sent.back().find(field) == "true";
    });
  }
};

TEST_F(ManyTopicsRegistrar, ARoundNamesEveryTopicOnceAndAChangeGoesByItself) {
  names.on(RequestCode::kRegisterPart, success());
  start_with_many();
  ASSERT_TRUE(last_part_says("endsRound"));
  std::multiset<std::string> named;
  for (const Command& part : parts()) {
    EXPECT_EQ(part.find("beginsRound"), named.empty() ? "true" : "false");
    EXPECT_LT(part.body.size(), 150'000U);
    for (const auto& [topic, config] : topics_of(part)) named.insert(topic);
  }
  for (int i = 0; i < kTopics; ++i) ASSERT_EQ(named.count(name(i)), 1U) << i;
  rig.create_topic("New");
  ASSERT_TRUE(last_part_says("hasChanges"));
  EXPECT_THAT(topics_of(parts().back()), ::testing::ElementsAre(::testing::Key("New")));
  EXPECT_TRUE(registrations().empty());
}

TEST_F(ManyTopicsRegistrar, AfterAFailureTheRoundBeginsAgain) {
  names.on(RequestCode::kRegisterPart, [&](const Command&) -> std::optional<Command> {
    return ++calls == 2 ? refuse(ResponseCode::kSystemBusy, "later") : success();
  });
  start_with_many();
  ASSERT_TRUE(last_part_says("endsRound"));
  EXPECT_EQ(parts().at(2).find("beginsRound"), "true");
}

TEST_F(ManyTopicsRegistrar, ANameServerThatTakesNoPartsGetsAllAtOnce) {
  names.on(RequestCode::kRegisterPart,
           refuse(ResponseCode::kRequestCodeNotSupported, "not supported"));
  start_with_many();
  ASSERT_TRUE(registered(names, name(kTopics - 1)));
  EXPECT_TRUE(topics_of(registrations().back()).contains(name(0)));
  EXPECT_EQ(parts().size(), 1U);
}

TEST_F(ManyTopicsRegistrar, ANameServerOfRelease4GetsNoRequestThatItWouldNeverAnswer) {
  Command old = success();
  old.version = 407;
  names.on(RequestCode::kGetBrokerClusterInfo, old);
  names.on(RequestCode::kRegisterBroker, old);
  names.on(RequestCode::kRegisterPart, [](const Command&) { return std::optional<Command>(); });
  rig.config.enable_single_topic_register = true;
  start_with_many();
  ASSERT_TRUE(registered(names, name(kTopics - 1)));
  rig.create_topic("New");
  ASSERT_TRUE(registered(names, "New"));
  EXPECT_TRUE(parts().empty());
  EXPECT_TRUE(single_topics().empty());
}

// The table is copied in slices, so these changes fall before, into and after a copy.
TEST_F(ManyTopicsRegistrar, NoRegistrationOmitsATopicWhileOthersChange) {
  names.on(RequestCode::kRegisterPart,
           refuse(ResponseCode::kRequestCodeNotSupported, "not supported"));
  start_with_many();
  constexpr int kDeleted = 4;
  for (int i = 0; i < kDeleted; ++i) {
    rig.call(RequestCode::kUpdateBrokerConfig, {},
             i % 2 == 0 ? "brokerPermission=4\n" : "brokerPermission=6\n");
    delete_topic(name(i));
  }
  rig.create_topic("New");
  ASSERT_TRUE(registered(names, "New"));
  EXPECT_FALSE(topics_of(registrations().back()).contains(name(kDeleted - 1)));
  for (const Command& registration : registrations()) {
    const auto topics = topics_of(registration);
    for (int i = kDeleted; i < kTopics; ++i) {
      ASSERT_TRUE(topics.contains(name(i))) << i;
      ASSERT_EQ(topics.at(name(i)).perm, topics.at(name(kDeleted)).perm) << i;
    }
  }
}

class SingleTopicRegistrar : public Registrar {
 protected:
  SingleTopicRegistrar() { rig.config.enable_single_topic_register = true; }
  // The first registration has been answered: from then on topics go by themselves.
  void start_and_wait() {
    start();
    int i = 0;
    ASSERT_TRUE(rig.eventually([&] {
      rig.create_topic("Probe" + std::to_string(i++));
      return !single_topics().empty();
    }));
  }
};

TEST_F(SingleTopicRegistrar, AChangedTopicGoesByItself) {
  start_and_wait();
  const std::size_t before = registrations().size();
  rig.create_topic("A", 3);
  ASSERT_TRUE(rig.eventually([&] {
    const auto sent = single_topics();
    return sent.back().find("topic").value_or("") == "A";
  }));
  const auto route = protocol::TopicRouteData::from_json(single_topics().back().body);
  ASSERT_TRUE(route);
  ASSERT_EQ(route->queue_datas.size(), 1U);
  EXPECT_EQ(
      route->queue_datas[0],
      (protocol::QueueData{
          .broker_name = "broker-a", .read_queue_nums = 3, .write_queue_nums = 3, .perm = 6}));
  EXPECT_EQ(registrations().size(), before);
}

TEST_F(SingleTopicRegistrar, ADeletedTopicNeedsARegistration) {
  start_and_wait();
  rig.create_topic("A");
  rig.create_topic("B");
  delete_topic("A");
  ASSERT_TRUE(registered(names, "B"));
  EXPECT_FALSE(topics_of(registrations().back()).contains("A"));
}

TEST_F(SingleTopicRegistrar, ANameServerThatDoesNotKnowTheCodeGetsARegistration) {
  start_and_wait();
  names.on(RequestCode::kRegisterTopicInNamesrv,
           refuse(ResponseCode::kRequestCodeNotSupported, " request type 217 not supported"));
  rig.create_topic("A");
  EXPECT_TRUE(registered(names, "A"));
}

}  // namespace
}  // namespace gantry::broker::test
