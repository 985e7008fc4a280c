// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/assignment.h"

#include <algorithm>
#include <cstddef>

namespace gantry::broker {
namespace {

using Queues = std::vector<protocol::MessageQueue>;

Queues part_of(Sharing how, const Queues& queues, std::size_t clients, std::size_t index) {
  Queues part;
  if (how == Sharing::kInTurns) {
    for (std::size_t i = index; i < queues.size(); i += clients) part.push_back(queues[i]);
    return part;
  }
  // The first clients get one extra queue each if the queues cannot be divided evenly.
  const std::size_t each = queues.size() / clients;
  const std::size_t more = queues.size() % clients;
  const std::size_t begin = index * each + std::min(index, more);
  const std::size_t end = begin + each + (index < more ? 1 : 0);
  part.assign(queues.begin() + static_cast<std::ptrdiff_t>(begin),
              queues.begin() + static_cast<std::ptrdiff_t>(end));
  return part;
}

}  // namespace

std::optional<Sharing> sharing_of(std::string_view strategy) {
  if (strategy == "AVG") return Sharing::kNeighbours;
  if (strategy == "AVG_BY_CIRCLE") return Sharing::kInTurns;
  return std::nullopt;
}

Queues share_queues(Sharing how, const Queues& queues, const std::vector<std::string>& clients,
                    std::string_view client) {
  const auto found = std::ranges::find(clients, client);
  if (found == clients.end()) return {};
  return part_of(how, queues, clients.size(), static_cast<std::size_t>(found - clients.begin()));
}

Queues share_for_pop(Sharing how, const Queues& queues, const std::vector<std::string>& clients,
                     std::string_view client, std::int32_t others) {
  const auto found = std::ranges::find(clients, client);
  if (found == clients.end()) return {};
  const auto index = static_cast<std::size_t>(found - clients.begin());
  Queues part;
  if (others < 1 || static_cast<std::size_t>(others) + 1 >= clients.size()) {
    for (const protocol::MessageQueue& queue : queues) {
      part.push_back({queue.topic, queue.broker_name, -1});
    }
  } else if (clients.size() > queues.size()) {
    if (!queues.empty()) part.push_back(queues[index % queues.size()]);
  } else {
    for (std::size_t i = 0; i <= static_cast<std::size_t>(others); ++i) {
      std::ranges::copy(part_of(how, queues, clients.size(), (index + i) % clients.size()),
                        std::back_inserter(part));
    }
  }
  std::ranges::sort(part);
  part.erase(std::ranges::unique(part).begin(), part.end());
  return part;
}

}  // namespace gantry::broker
