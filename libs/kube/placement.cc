// SPDX-License-Identifier: Apache-2.0
#include "kube/placement.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace gantry::kube {
namespace {

// Returns an empty string if the place is unknown.
std::string place_of(std::span<const Node> nodes, const std::string& node, Domain domain) {
  if (domain == Domain::kNode) return node;
  const auto found = std::ranges::find(nodes, node, &Node::name);
  return found == nodes.end() ? std::string() : found->zone;
}

}  // namespace

const char* to_string(Domain domain) { return domain == Domain::kNode ? "node" : "zone"; }

std::size_t count_domains(std::span<const Node> nodes, Domain domain) {
  std::set<std::string> places;
  for (const Node& node : nodes) {
    if (node.eligible) places.insert(domain == Domain::kNode ? node.name : node.zone);
  }
  places.erase("");
  return places.size();
}

std::optional<Majority> find_majority(std::span<const Node> nodes,
                                      std::span<const std::string> placed, std::size_t total,
                                      Domain domain) {
  if (total < kDomainsForSpread) return std::nullopt;
  std::map<std::string, std::size_t> pods;
  for (const std::string& node : placed) ++pods[place_of(nodes, node, domain)];
  for (const auto& [place, count] : pods) {
    if (!place.empty() && count > total / 2) return Majority{place, count};
  }
  return std::nullopt;
}

bool must_form_majority(std::span<const Node> nodes, std::span<const std::string> placed,
                        std::size_t total) {
  const auto forms = [&](const Node& node, Domain domain) {
    std::vector<std::string> then(placed.begin(), placed.end());
    then.push_back(node.name);
    return !find_majority(nodes, placed, total, domain) &&
           find_majority(nodes, then, total, domain);
  };
  const bool zones_count = count_domains(nodes, Domain::kZone) >= kDomainsForSpread;
  return std::ranges::none_of(nodes, [&](const Node& node) {
    return node.eligible && node.usable && !forms(node, Domain::kNode) &&
           !(zones_count && forms(node, Domain::kZone));
  });
}

}  // namespace gantry::kube
