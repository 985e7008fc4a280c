// SPDX-License-Identifier: Apache-2.0
// What tools ask: lists of brokers and topics, write permissions, deleting a topic's route.
#include <array>
#include <string>

#include "namesrv/handlers/handlers.h"
#include "namesrv/handlers/long_work.h"
#include "namesrv/route/route_table.h"
#include "namesrv/settings/settings.h"
#include "protocol/name_server_headers.h"

namespace gantry::namesrv {
namespace {

using protocol::Command;
using protocol::RequestCode;
using protocol::ResponseCode;

Command disabled() { return response(ResponseCode::kSystemError, Cause::kSwitchedOff, "disable"); }

Command get_cluster_info(Services& s, Exchange& exchange) {
  Command answer = body_response(s.routes.cluster_info(view_of(exchange)).to_json());
  const auto cluster = exchange.request().ext.get("gantryHaOfCluster");
  if (!cluster.empty() && view_of(exchange) == RouteView::kInner) {
    answer.with("gantryHaAddresses", s.routes.replication_addresses(cluster));
  }
  if (s.routes.rivals().open() > 0 && view_of(exchange) == RouteView::kInner) {
    answer.with(std::string(protocol::kRivalsField), s.routes.rivals().text());
  }
  if (!exchange.request().ext.get(protocol::kAbsentSetsField).empty())
    answer.with(std::string(protocol::kAbsentSetsField), s.routes.absent_sets().text());
  return answer;
}

Command wipe_write_perm(Services& s, Exchange& /*exchange*/,
                        const protocol::BrokerNameHeader& whose) {
  const std::int64_t topics = s.routes.wipe_write_perm(whose.broker);
  return response(ResponseCode::kSuccess).with("wipeTopicCount", topics);
}

Command add_write_perm(Services& s, Exchange& /*exchange*/,
                       const protocol::BrokerNameHeader& whose) {
  const std::int64_t topics = s.routes.add_write_perm(whose.broker);
  return response(ResponseCode::kSuccess).with("addTopicCount", topics);
}

Command list_response(const Result<protocol::TopicList>& list) {
  return list ? body_response(list->to_json()) : error_response(list.error());
}

Command get_all_topics(Services& s, Exchange& /*exchange*/) {
  if (!s.settings.config().enable_all_topic_list) return disabled();
  return list_response(s.routes.all_topics());
}

// It waits for the registrations that came before it, which would bring the route back.
void delete_topic(Services& s, Exchange& exchange, const protocol::DeleteRouteHeader& route) {
  constexpr std::size_t kEntryBytes = 512;
  const std::size_t bytes = kEntryBytes + route.topic.size() + route.cluster.size();
  if (!s.long_work.has_capacity_for(bytes)) return exchange.reply(too_much_work());
  s.long_work.run(
      bytes, [] {},
      [&s, topic = std::string(route.topic), cluster = std::string(route.cluster),
       late = exchange.late()] {
        if (cluster.empty()) {
          s.routes.delete_topic(topic);
        } else {
          s.routes.delete_topic(topic, cluster);
        }
        late.reply(ResponseCode::kSuccess);
        return false;
      });
}

Command get_topics_by_cluster(Services& s, Exchange& /*exchange*/,
                              const protocol::ClusterHeader& asked) {
  if (!s.settings.config().enable_topic_list) return disabled();
  return list_response(s.routes.topics_of_cluster(asked.cluster));
}

Command get_system_topics(Services& s, Exchange& exchange) {
  return body_response(s.routes.system_topics(view_of(exchange)).to_json());
}

template <UnitFilter Filter>
Command get_unit_topics(Services& s, Exchange& /*exchange*/) {
  if (!s.settings.config().enable_topic_list) return disabled();
  return list_response(s.routes.unit_topics(Filter));
}

constexpr std::array kRows = {
    a_list({RequestCode::kGetBrokerClusterInfo, answered<get_cluster_info>, kReads}),
    Row{RequestCode::kWipeWritePermOfBroker, typed<wipe_write_perm>},
    a_list({RequestCode::kGetAllTopicListFromNameServer, answered<get_all_topics>, kReads}),
    Row{RequestCode::kDeleteTopicInNamesrv, typed<delete_topic>},
    a_list({RequestCode::kGetTopicsByCluster, typed<get_topics_by_cluster>, kReads}),
    Row{RequestCode::kGetSystemTopicListFromNs, answered<get_system_topics>, kReads},
    a_list({RequestCode::kGetUnitTopicList, answered<get_unit_topics<UnitFilter::kUnit>>, kReads}),
    a_list({RequestCode::kGetHasUnitSubTopicList, answered<get_unit_topics<UnitFilter::kUnitSub>>,
            kReads}),
    a_list({RequestCode::kGetHasUnitSubUnunitTopicList,
            answered<get_unit_topics<UnitFilter::kUnitSubButNotUnit>>, kReads}),
    Row{RequestCode::kAddWritePermOfBroker, typed<add_write_perm>},
};

}  // namespace

std::span<const Row> admin_handlers() { return kRows; }

}  // namespace gantry::namesrv
