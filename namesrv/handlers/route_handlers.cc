// SPDX-License-Identifier: Apache-2.0
// What brokers say (103, 290006, 104, 217, 322, 904, 901) and what clients ask (105).
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "config/namesrv_config.h"
#include "logging/log.h"
#include "namesrv/handlers/handlers.h"
#include "namesrv/handlers/long_work.h"
#include "namesrv/kvconfig/kv_config.h"
#include "namesrv/route/route_table.h"
#include "namesrv/settings/settings.h"
#include "protocol/name_server_headers.h"
#include "protocol/register_broker.h"

namespace gantry::namesrv {
namespace {

using protocol::Command;
using protocol::CommandView;
using protocol::RequestCode;
using protocol::ResponseCode;

constexpr Logger kLog("namesrv");

// Brokers before 3.0.11 send the topic table alone.
constexpr std::int32_t kVersionWithRegisterBody = 37;

// --- 105 ---

bool ready_for_routes(const Services& s) {
  const auto& config = s.settings.config();
  if (!config.need_wait_for_service) return true;
  return s.now_ms() - s.started_ms >= config.wait_seconds_for_service * 1000;
}

Command no_route(const Services& s, std::string_view topic, RouteView view) {
  std::string remark = "No topic route info in name server for the topic: " + std::string(topic);
  if (view == RouteView::kOuter && s.routes.route(topic)) {
    remark += " at the external port: none of its brokers has an external address";
  } else {
    remark += "\nSee https://rocketmq.apache.org/docs/bestPractice/06FAQ for further details.";
  }
  return response(ResponseCode::kTopicNotExist, Cause::kNoTopic, remark);
}

std::string_view wanted_zone(const protocol::GetRouteHeader& asked) {
  const bool blank = asked.zone.find_first_not_of(" \t") == std::string_view::npos;
  return asked.by_zone && !blank ? asked.zone : std::string_view{};
}

void get_route(Services& s, Exchange& exchange, const protocol::GetRouteHeader& asked) {
  if (!ready_for_routes(s)) {
    return exchange.reply(
        response(ResponseCode::kSystemError, Cause::kNotServing, "name server not ready"));
  }
  const std::string* order_conf = s.settings.config().order_message_enable
                                      ? s.kv.get(kOrderTopicNamespace, asked.topic)
                                      : nullptr;
  const auto zone = wanted_zone(asked);
  const RouteView view = view_of(exchange);
  if (order_conf == nullptr && zone.empty()) {
    const std::string* body = s.routes.route_json(asked.topic, view);
    return body != nullptr ? exchange.reply_body(*body)
                           : exchange.reply(no_route(s, asked.topic, view));
  }
  auto route = s.routes.route(asked.topic, view);
  if (!route) return exchange.reply(no_route(s, asked.topic, view));
  if (order_conf != nullptr) route->order_topic_conf = *order_conf;
  if (!zone.empty()) s.routes.keep_zone(*route, zone);
  exchange.reply_body(route->to_json());
}

// --- 103, 290006 ---

// The Go client cuts routes apart at commas and colons; an address or name that contains one of
// these would break the routes of every broker that shares a topic with it.
Result<void> check_address(std::string_view name, std::string_view text) {
  constexpr std::size_t kBytesMax = 300;  // a host name has at most 253
  if (text.size() > kBytesMax) {
    return make_error(
        ErrorCode::kInvalidArgument,
        std::string(name) + " has " + std::to_string(text.size()) + " bytes, expected host:port");
  }
  const bool clean = std::ranges::none_of(text, [](char c) {
    const auto u = static_cast<unsigned char>(c);
    return u <= ' ' || u == 0x7f || c == ',' || c == '"' || c == '\\' || c == '{' || c == '}';
  });
  if (clean && net::parse_host_port(text)) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    std::string(name) + " '" + std::string(text) + "' is not host:port");
}

Result<void> check_registration(const protocol::RegisterBrokerHeader& header) {
  if (header.broker_name.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "brokerName is empty");
  }
  if (header.cluster_name.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "clusterName is empty");
  }
  if (header.broker_id < 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "brokerId " + std::to_string(header.broker_id) + " is negative");
  }
  if (header.heartbeat_timeout_ms && *header.heartbeat_timeout_ms <= 0) {
    return make_error(ErrorCode::kInvalidArgument, "heartbeatTimeoutMillis is not positive");
  }
  constexpr std::size_t kStoreIdsBytesMax = 4096;
  if (header.store_ids && header.store_ids->size() > kStoreIdsBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("storeIds has {} bytes, at most {} are allowed",
                                  header.store_ids->size(), kStoreIdsBytesMax));
  }
  if (header.external_addr) GANTRY_TRY(check_address("externalAddr", *header.external_addr));
  return check_address("brokerAddr", header.broker_addr);
}

Result<protocol::RegisterBrokerBody> decode_body(const protocol::RegisterBrokerHeader& header,
                                                 std::int32_t version, std::string_view bytes,
                                                 std::size_t room_bytes) {
  if (version >= kVersionWithRegisterBody || bytes.empty()) {
    return protocol::decode_register_broker_body(header, version, bytes, room_bytes);
  }
  GANTRY_TRY(protocol::check_capacity_to_decode(bytes, 0, room_bytes));
  auto table = GANTRY_TRY(protocol::TopicConfigTable::from_json(bytes));
  protocol::RegisterBrokerBody body;
  body.topic_configs = std::move(table);
  return body;
}

void tell(const Services& s, const MinBrokerIdChange& change) {
  if (s.settings.config().notify_min_broker_id_changed) s.tell_brokers(change);
}

// One registration while its body is decoded and its topics are taken.
struct Registration {
  protocol::RegisterBrokerHeader header;
  protocol::RegistrationPart part;
  net::ConnectionId connection = 0;
  std::int32_t version = 0;
  std::string bytes;
  Result<protocol::RegisterBrokerBody> body{};
  std::optional<RegisterResult> result{};
};

std::string warning_of(const RegisterResult& result) {
  if (result.rival) {
    return "another broker registers with the same brokerName and brokerId, and keeps the route: " +
           *result.rival;
  }
  return result.no_capacity ? "new topics get no route: " + result.no_capacity->message
                            : std::string();
}

// True: topics are left.
bool take_part(Services& s, Registration& registration) {
  auto& result = registration.result;
  if (result) {
    s.routes.take_more_topics(*result);
  } else if (registration.body) {
    result = s.routes.register_broker(registration.header, *registration.body,
                                      registration.connection, s.now_ms(), registration.part);
  }
  return result && result->topics_left;
}

Result<Command> answer_to(Services& s, const Registration& registration) {
  if (!registration.body) return std::unexpected(registration.body.error());
  const RegisterResult& result = *registration.result;
  if (result.outcome == RegisterOutcome::kRefused) {
    return response(ResponseCode::kSystemError, Cause::kNotRegistered, "register broker failed");
  }
  if (result.outcome == RegisterOutcome::kNoCapacity) return std::unexpected(*result.no_capacity);
  if (result.min_broker_id_change) tell(s, *result.min_broker_id_change);

  // Brokers of RocketMQ do not look at the remark of a success; Gantry's log it.
  Command answer = remoting::success_with_remark(warning_of(result));
  if (result.rival) answer.with(std::string(protocol::kNameTakenField), "true");
  if (result.outcome == RegisterOutcome::kFenced) return answer;
  if (result.replaces_store) answer.with(std::string(protocol::kReplacesStoreField), "true");
  protocol::RegisterBrokerResponse fields;
  fields.master_addr = result.master_addr;
  fields.ha_server_addr = result.ha_server_addr;
  if (s.settings.config().return_order_topic_config_to_broker) {
    if (const auto* table = s.kv.list(kOrderTopicNamespace); table != nullptr) {
      fields.order_topic_conf.emplace().table = *table;
    }
  }
  fields.add_to(answer);
  return answer;
}

Result<protocol::RegisterBrokerHeader> registration_header(const CommandView& request) {
  auto header = protocol::read_fields<protocol::RegisterBrokerHeader>(request);
  if (header) GANTRY_TRY(check_registration(*header));
  return header;
}

// A body can hold 100,000 topics, and a small one can inflate to as much: clients that ask for
// routes do not wait for that.
void on_register_part(Services& s, Exchange& exchange, const protocol::RegistrationPart& part) {
  const auto& request = exchange.request();
  auto header = registration_header(request);
  if (!header) return exchange.reply(error_response(header.error()));
  if (!s.long_work.has_capacity_for(request.body.size())) return exchange.reply(too_much_work());
  const auto registration =
      std::make_shared<Registration>(Registration{.header = *std::move(header),
                                                  .part = part,
                                                  .connection = exchange.connection().id(),
                                                  .version = request.version,
                                                  .bytes = std::string(request.body)});
  s.long_work.run(
      registration->bytes.size(),
      [registration, free_bytes = s.free_bytes] {
        registration->body = decode_body(registration->header, registration->version,
                                         registration->bytes, free_bytes());
      },
      [&s, registration, late = exchange.late()] {
        // Who has gone meanwhile has taken its registration along.
        if (late.connection() == nullptr) return false;
        if (take_part(s, *registration)) return true;
        late.reply(answer_to(s, *registration));
        return false;
      });
}

void on_register_broker(Services& s, Exchange& exchange) { on_register_part(s, exchange, {}); }

// --- 104, 322, 904, 901, 217 ---

Command unregister_broker(Services& s, Exchange& exchange,
                          const protocol::BrokerMemberHeader& member) {
  const auto& [set, address] = member.who;
  const auto removal =
      s.routes.unregister_broker(set.cluster, address, set.broker, exchange.connection().id());
  for (const auto& change : removal.min_broker_id_changes) tell(s, change);
  return response(ResponseCode::kSuccess);
}

Result<Command> query_data_version(Services& s, Exchange& exchange,
                                   const protocol::BrokerMemberHeader& member) {
  const auto version = GANTRY_TRY(protocol::DataVersion::from_json(exchange.request().body));
  const auto found =
      s.routes.query_data_version(member.who.of.cluster, member.who.address, version, s.now_ms());
  Command answer = response(ResponseCode::kSuccess);
  answer.with("changed", found.changed ? "true" : "false");
  if (found.recorded) answer.body = found.recorded->to_json();
  return answer;
}

Command broker_heartbeat(Services& s, Exchange& /*exchange*/,
                         const protocol::BrokerHeartbeatHeader& broker) {
  // Success also for an unknown broker, as RocketMQ: it registers within 30 s anyway.
  if (!s.routes.heartbeat(broker.of.cluster, broker.address, s.now_ms())) {
    kLog.debug("heartbeat of an unknown broker cluster={} broker={} addr={}", broker.of.cluster,
               broker.of.broker, broker.address);
  }
  return response(ResponseCode::kSuccess);
}

Command broker_member_group(Services& s, Exchange& exchange,
                            const protocol::BrokerSetHeader& asked) {
  return body_response(
      s.routes.member_group(asked.cluster, asked.broker, view_of(exchange)).to_json());
}

Result<Command> register_topic(Services& s, Exchange& exchange,
                               const protocol::RegisterTopicHeader& registered) {
  const auto& request = exchange.request();
  if (request.body.empty()) return response(ResponseCode::kSuccess);
  const auto route = GANTRY_TRY(protocol::TopicRouteData::from_json(request.body));
  // The name is looked up once per entry.
  constexpr std::size_t kTopicBytesMax = 1024;
  if (registered.topic.size() > kTopicBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("the topic name has {} bytes, at most {} are allowed",
                                  registered.topic.size(), kTopicBytesMax));
  }
  GANTRY_TRY(s.routes.register_topic(registered.topic, route.queue_datas));
  return response(ResponseCode::kSuccess);
}

constexpr RequestTraits kRegistration{.from_outside = false, .is_registration = true};
constexpr std::array kRows = {
    Row{RequestCode::kRegisterBroker, on_register_broker, kRegistration},
    Row{RequestCode::kRegisterPart, typed<on_register_part>, kRegistration},
    Row{RequestCode::kUnregisterBroker, typed<unregister_broker>, {.from_outside = false}},
    Row{RequestCode::kGetRouteInfoByTopic, typed<get_route>, kReads},
    Row{RequestCode::kRegisterTopicInNamesrv, typed<register_topic>, {.from_outside = false}},
    Row{RequestCode::kQueryDataVersion, typed<query_data_version>, {.from_outside = false}},
    Row{RequestCode::kGetBrokerMemberGroup, typed<broker_member_group>, kReads},
    Row{RequestCode::kBrokerHeartbeat, typed<broker_heartbeat>, {.from_outside = false}},
};

}  // namespace

std::span<const Row> route_handlers() { return kRows; }

}  // namespace gantry::namesrv
