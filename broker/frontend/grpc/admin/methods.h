// SPDX-License-Identifier: Apache-2.0
// The methods of the Admin service. Before a method runs, AdminService has parsed the request and
// checked its names and permissions. A method that returns a response need not set the OK status.
#pragma once

#include <set>

#include "admin.pb.h"
#include "broker/frontend/grpc/admin/cluster.h"
#include "protocol/message_queue.h"

namespace gantry::broker::grpc::admin {

class AdminService;
struct AdminCall;

// Defined in local_methods.cc. These methods run on the log shard and send their own response.
void change_log_level(AdminService& admin, const AdminCall& call,
                      const wire::LogLevelRequest& request);
void tell_stats(AdminService& admin, const AdminCall& call, const wire::StatsRequest& request);
void send_message(AdminService& admin, const AdminCall& call,
                  const wire::AdminSendRequest& request);
void delete_relation(AdminService& admin, const AdminCall& call,
                     const wire::RelationsRequest& request);

// Defined in topic_methods.cc.
Outcome<wire::TopicResponse> describe_topic(Cluster& cluster, const wire::TopicRequest& request);
Outcome<wire::Answer> tell_route(Cluster& cluster, const wire::TopicRequest& request);
Outcome<wire::SearchResponse> search(Cluster& cluster, const wire::SearchRequest& request);
Outcome<wire::Answer> verify_message(Cluster& cluster, const wire::ClientRequest& request);

// Defined in progress_methods.cc.
Outcome<wire::LagResponse> tell_lag(Cluster& cluster, const wire::ProgressRequest& request);
Outcome<wire::TimeSpansResponse> tell_time_spans(Cluster& cluster,
                                                 const wire::ProgressRequest& request);
Outcome<wire::Answer> reset_offsets(Cluster& cluster, const wire::ResetRequest& request);

// Defined in consumer_methods.cc.
Outcome<wire::ConsumersResponse> list_consumers(Cluster& cluster,
                                                const wire::ConsumersRequest& request);
Outcome<wire::RelationsResponse> list_relations(Cluster& cluster,
                                                const wire::RelationsRequest& request);
Outcome<wire::SubscribersResponse> list_subscribers(Cluster& cluster,
                                                    const wire::RelationsRequest& request);
Outcome<wire::ReportResponse> tell_report(Cluster& cluster, const wire::ReportRequest& request);
Outcome<wire::Answer> print_stack(Cluster& cluster, const wire::ClientRequest& request);

// The topics in which the group has offsets, without retry topics.
Outcome<std::set<std::string>> topics_of(Cluster& cluster, const std::string& group);

inline wire::Queue queue_of(const protocol::MessageQueue& from) {
  wire::Queue queue;
  queue.mutable_topic()->set_name(as_utf8(from.topic));
  queue.mutable_broker()->set_name(as_utf8(from.broker_name));
  queue.set_id(from.queue_id);
  return queue;
}

inline wire::Property property_of(std::string_view name, std::string_view value) {
  wire::Property property;
  property.set_name(as_utf8(name));
  property.set_value(as_utf8(value));
  return property;
}

}  // namespace gantry::broker::grpc::admin
