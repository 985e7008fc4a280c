// SPDX-License-Identifier: Apache-2.0
// The commands of the image's mqadmin. Those that only read print the columns of mqadmin 5.5.0,
// because scripts search and cut its output.
#pragma once

#include <fmt/core.h>

#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/text.h"
#include "cli/compat/admin_flags.h"

namespace gantry::cli {

// The broker that -b names, in the place of a cluster's brokers.
inline std::vector<BrokerNode> only_broker(const std::string& address) {
  return {{{}, {}, 0, address}};
}

// admin_changes.cc
Outcome admin_update_topic(Context& context, AdminFlags& flags);
Outcome admin_update_group(Context& context, AdminFlags& flags);
Outcome admin_update_broker_config(Context& context, AdminFlags& flags);

// admin_servers.cc
Outcome admin_cluster_list(Context& context, AdminFlags& flags);
Outcome admin_broker_status(Context& context, AdminFlags& flags);
Outcome admin_broker_config(Context& context, AdminFlags& flags);
Outcome admin_namesrv_config(Context& context, AdminFlags& flags);

// admin_topics.cc
Outcome admin_topic_list(Context& context, AdminFlags& flags);
Outcome admin_topic_route(Context& context, AdminFlags& flags);
Outcome admin_topic_status(Context& context, AdminFlags& flags);
Outcome admin_topic_clusters(Context& context, AdminFlags& flags);
Outcome admin_all_stats(Context& context, AdminFlags& flags);

// admin_groups.cc
Outcome admin_consumer_progress(Context& context, AdminFlags& flags);
Outcome admin_consumer_connection(Context& context, AdminFlags& flags);
Outcome admin_consumer_config(Context& context, AdminFlags& flags);

// Returns the command of `gantry` that does the work of an mqadmin command, or else "help".
std::string_view replacement_of(std::string_view name);

// Prints one line, with the control characters of the servers' texts escaped.
template <class... Values>
void print_line(Context& context, fmt::format_string<Values...> format, Values&&... values) {
  context.env.out << printable(fmt::format(format, std::forward<Values>(values)...)) << '\n';
}

}  // namespace gantry::cli
