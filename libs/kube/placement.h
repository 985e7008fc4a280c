// SPDX-License-Identifier: Apache-2.0
// Determines whether losing one node or zone would take down a majority of a group of pods. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "kube/nodes.h"

namespace gantry::kube {

// With fewer failure domains, one of them always holds a majority.
inline constexpr std::size_t kDomainsForSpread = 3;

enum class Domain : std::uint8_t { kNode, kZone };
const char* to_string(Domain domain);  // "node", "zone"

// How many nodes or zones the pods may use.
std::size_t count_domains(std::span<const Node> nodes, Domain domain);

struct Majority {
  std::string place{};  // the name of the node or zone
  std::size_t pods = 0;
};

// `placed` lists the node of each scheduled pod, out of `total` pods.
std::optional<Majority> find_majority(std::span<const Node> nodes,
                                      std::span<const std::string> placed, std::size_t total,
                                      Domain domain);

// Whether one more pod, on whichever usable node, would form a majority that `placed` lacks. Zones
// count only where there are enough of them.
bool must_form_majority(std::span<const Node> nodes, std::span<const std::string> placed,
                        std::size_t total);

}  // namespace gantry::kube
