// SPDX-License-Identifier: Apache-2.0
// The headers of requests to NameServers, by request code; see request_headers.h. The registration
// of a broker (103) is in register_broker.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/request_fields.h"

namespace gantry::protocol {

// A field of 105. With it, Gantry's tools and brokers get routes at a site that rejects clients.
inline constexpr std::string_view kOwnProgramField = "gantryProgram";

struct GetRouteHeader {  // 105
  std::string_view topic;
  bool standard_json = false;  // Gantry's NameServer always writes standard JSON
  bool by_zone = false;
  std::string_view zone{};

  static void fields(auto& f, auto& t) {
    f.given("topic", t.topic);
    f.flag("acceptStandardJsonOnly", t.standard_json);
    f.flag("__ZONE_MODE", t.by_zone);
    f.may("__ZONE_NAME", t.zone);
  }
};

struct BrokerSetHeader {  // 901
  std::string_view cluster, broker;

  static void fields(auto& f, auto& t) {
    f.given("clusterName", t.cluster);
    f.given("brokerName", t.broker);
  }
};

struct BrokerHeartbeatHeader {  // 904
  BrokerSetHeader of;
  std::string_view address;

  static void fields(auto& f, auto& t) {
    BrokerSetHeader::fields(f, t.of);
    f.given("brokerAddr", t.address);
  }
};

struct BrokerMemberHeader {  // 104, 322
  BrokerHeartbeatHeader who;
  std::int64_t id = 0;

  static void fields(auto& f, auto& t) {
    BrokerHeartbeatHeader::fields(f, t.who);
    f.must("brokerId", t.id);
  }
};

struct BrokerNameHeader {  // 205, 327
  std::string_view broker;

  static void fields(auto& f, auto& t) { f.given("brokerName", t.broker); }
};

struct RegisterTopicHeader {  // 217
  std::string_view topic;

  static void fields(auto& f, auto& t) { f.must("topic", t.topic); }
};

struct DeleteRouteHeader {  // 216
  std::string_view topic;
  std::string_view cluster;  // if empty, all clusters

  static void fields(auto& f, auto& t) {
    f.given("topic", t.topic);
    f.may("clusterName", t.cluster);
  }
};

struct ClusterHeader {  // 224
  std::string_view cluster;

  static void fields(auto& f, auto& t) { f.given("cluster", t.cluster); }
};

// --- the KV table ---

struct KvListHeader {  // 219
  std::string_view name_space;

  static void fields(auto& f, auto& t) { f.given("namespace", t.name_space); }
};

struct KvKeyHeader {  // 101, 102
  std::string_view name_space, key;

  static void fields(auto& f, auto& t) {
    f.given("namespace", t.name_space);
    f.given("key", t.key);
  }
};

struct PutKvHeader {  // 100
  std::string_view name_space, key, value;

  static void fields(auto& f, auto& t) {
    f.given("namespace", t.name_space);
    f.given("key", t.key);
    f.given("value", t.value);
  }
};

}  // namespace gantry::protocol
