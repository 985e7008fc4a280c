// SPDX-License-Identifier: Apache-2.0
// gantry producer list: the producers that are connected to the brokers.
#include <fmt/core.h>

#include <memory>
#include <vector>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "protocol/client_connection.h"
#include "protocol/codes.h"
#include "protocol/command.h"
#include "protocol/version.h"

namespace gantry::cli {
namespace {

Result<protocol::ProducerTableInfo> producers_at(client::Broker broker) {
  const auto answer = GANTRY_TRY(
      broker.ask(protocol::Command::request(to_int(protocol::RequestCode::kGetAllProducerInfo))));
  return protocol::ProducerTableInfo::from_json(answer.body);
}

Outcome list_producers(Context& context, const BrokerFilter& filter) {
  const auto leaders = GANTRY_TRY(context.masters(filter));
  Json list = Json::array();
  Table table({{"GROUP"},
               {"CLIENT"},
               {"ADDRESS"},
               {"LANGUAGE"},
               {"VERSION"},
               {"BROKER"},
               {"LAST HEARTBEAT"}});
  std::vector<Error> errors;
  for (const BrokerNode& leader : leaders) {
    const auto groups = producers_at(context.broker(leader.address));
    if (!groups) {
      errors.push_back(groups.error());
      continue;
    }
    for (const auto& [group, producers] : groups->data) {
      for (const protocol::ProducerInfo& producer : producers) {
        const std::string address = producer.remote_ip.substr(producer.remote_ip.find('/') + 1);
        const std::string language(protocol::language_name(producer.language));
        const std::string version = protocol::version_name(producer.version);
        list.push_back({{"group", group},
                        {"clientId", producer.client_id},
                        {"address", address},
                        {"language", language},
                        {"version", version},
                        {"broker", leader.name},
                        {"lastHeartbeatMs", producer.last_update_timestamp_ms}});
        table.add({group, producer.client_id, address, language, version, leader.name,
                   format_time(producer.last_update_timestamp_ms)});
      }
    }
  }
  if (errors.size() == leaders.size()) return fail_with_all(context, errors);
  if (context.options.json) {
    print_json(context, {{"producers", list}});
  } else {
    context.env.out << (list.empty() ? "No connected producer has sent a heartbeat.\n"
                                     : table.text());
  }
  return fail_with_all(context, errors);
}

}  // namespace

void add_producer_commands(Command app, Context& context) {
  auto filter = std::make_shared<BrokerFilter>();
  const Command list =
      add_command(add_family(app, "producer", "Inspect producers"), context, "list",
                  "List the connected producers", "  gantry producer list\n",
                  [&context, filter] { return list_producers(context, *filter); });
  add_broker_filter(list, *filter);
}

}  // namespace gantry::cli
