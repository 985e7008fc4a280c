// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/remoting/apache_traces.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "net/connection.h"
#include "protocol/client_trace.h"
#include "protocol/properties.h"

namespace gantry::broker {
namespace {

using protocol::EventKind;

// The ordinals of Java's ConsumeReturnType, for the events that end a delivery.
std::optional<int> return_type_of(EventKind event) {
  using enum EventKind;
  if (event == kAcknowledged || event == kCommitted) return 0;
  if (event == kTimedOut) return 1;
  if (event == kFailed || event == kPostponed || event == kDeadLettered) return 4;
  return std::nullopt;
}

// Tools show a trace's born host as the client.
void append_trace(std::string& out, const MessagingContext& context, std::string_view key,
                  const protocol::TraceEvent& event, std::string_view body) {
  constexpr std::size_t kTraceBytesMax = 4U << 20;
  if (out.size() > kTraceBytesMax) return;
  std::string properties;
  protocol::append_property(properties, protocol::property::kKeys, key);
  protocol::RecordFields fields;
  fields.topic = context.config.msg_trace_topic_name;
  fields.born_timestamp_ms = fields.store_timestamp_ms = event.time_ms;
  if (const auto client = net::parse_host_port(event.address))
    fields.born_host =
        protocol::RecordHost::parse(client->host, client->port).value_or(fields.born_host);
  fields.store_host = context.store_host;
  fields.body = body;
  fields.properties = properties;
  const std::size_t begin = out.size();
  out.resize(begin + protocol::encoded_size(fields));
  protocol::encode_record(fields, &out[begin]);
}

template <class... Fields>
std::string trace_line(const Fields&... fields) {
  std::string line = (fmt::format("{}\x01", fields) + ...);
  line.back() = '\x02';
  return line;
}

}  // namespace

std::string apache_traces(const MessagingContext& context, const protocol::MessageTraces& traces,
                          std::string_view key, std::string_view stored) {
  // A message id and a consumer group, which is empty for the producer.
  std::set<std::pair<std::string_view, std::string_view>> traced;
  while (const auto record = protocol::decode_record(stored)) {
    stored.remove_prefix(record->total_size);
    for (const auto& line : protocol::client_trace_lines(record->body)) {
      if (line.size() > 5 && line[0] == "Pub") traced.emplace(line[5], "");
      if (line.size() > 5 && line[0] == "SubBefore") traced.emplace(line[5], line[3]);
    }
  }
  const std::string& region = context.config.region_id;
  std::string out;
  for (const protocol::MessageTrace& message : traces.messages) {
    // Tools drop the lines whose id differs from the one that they asked for.
    const std::string_view id = key == message.offset_id ? key : message.id;
    // Java's split() drops an empty last field, and its decoder then fails.
    const std::string keys = message.keys.empty() ? "null" : message.keys;
    const auto& events = message.events;
    if (!events.empty() && events[0].group.empty() && !traced.contains({id, ""})) {
      const int type = events[0].event == EventKind::kPrepared  ? 1
                       : events[0].event == EventKind::kDelayed ? 3
                                                                : 0;
      append_trace(out, context, key, events[0],
                   trace_line("Pub", events[0].time_ms, region, "-", message.topic, id, message.tag,
                              keys, context.store_host.text(), message.body_bytes, 0, type,
                              message.offset_id, true));
    }
    // A delivery's outcome is the last one before the group's next delivery.
    std::map<std::size_t, const protocol::TraceEvent*> outcomes;  // by the delivery's index
    std::map<std::string_view, std::size_t> latest;               // by group
    for (std::size_t i = 0; i < events.size(); ++i) {
      const protocol::TraceEvent& event = events[i];
      if (event.event == EventKind::kDelivered && !traced.contains({id, event.group}))
        outcomes[latest[event.group] = i] = nullptr;
      if (return_type_of(event.event) && latest.contains(event.group))
        outcomes[latest[event.group]] = &event;
    }
    for (const auto& [index, outcome] : outcomes) {
      const protocol::TraceEvent& delivery = events[index];
      const std::string request = fmt::format("{}-{}", message.offset_id, index);
      std::string lines = trace_line("SubBefore", delivery.time_ms, region, delivery.group, request,
                                     id, delivery.attempt - 1, keys);
      if (outcome != nullptr) {
        const int type = return_type_of(outcome->event).value_or(0);
        lines += trace_line("SubAfter", request, id,
                            std::min<std::int64_t>(outcome->time_ms - delivery.time_ms, INT32_MAX),
                            type == 0, keys, type, outcome->time_ms, delivery.group);
      }
      append_trace(out, context, key, delivery, lines);
    }
  }
  return out;
}

}  // namespace gantry::broker
