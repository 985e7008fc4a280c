// SPDX-License-Identifier: Apache-2.0
// Explains in the status of a topic, consumer group or user why no cluster serves it.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "operator/clusters/grants.h"

namespace gantry::ops {

// `watched` lists the operator's namespaces; empty means all. Returns nullopt if the resource is
// served, or names a cluster that the operator cannot see.
std::optional<Condition> why_unserved(const CustomResource& resource, const Clusters& clusters,
                                      const std::vector<std::string>& watched);

// Replaces the conditions, as the field manager of the release's operator, which takes over later.
void report_unserved(kube::ApiClient& client, kube::Events& events, const kube::ObjectKind& kind,
                     const CustomResource& resource, const Condition& condition,
                     const std::stop_token& stop);

}  // namespace gantry::ops
