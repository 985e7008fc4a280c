// SPDX-License-Identifier: Apache-2.0
#include "state/lite_subscriptions.h"

#include <algorithm>
#include <cassert>

#include "protocol/lite.h"

namespace gantry::state {

const LiteSubscriptions::Clients* LiteSubscriptions::of(std::string_view group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

const LiteSubscriptions::Client* LiteSubscriptions::find(std::string_view group,
                                                         std::string_view client) const {
  const Clients* const clients = of(group);
  if (clients == nullptr) return nullptr;
  const auto found = clients->find(client);
  return found == clients->end() ? nullptr : &found->second;
}

std::span<const LiteSubscriptions::Subscriber> LiteSubscriptions::of_queue(
    std::string_view queue) const {
  const auto found = by_queue_.find(queue);
  if (found == by_queue_.end()) return {};
  return found->second;
}

void LiteSubscriptions::change(const LiteSubscriptionChange& change) {
  if (change.leaves) {
    const auto group = groups_.find(change.group);
    if (group == groups_.end()) return;
    const auto client = group->second.find(change.client);
    if (client != group->second.end()) leave(group->second, client);
    if (group->second.empty()) groups_.erase(group);
    return;
  }
  const auto group = groups_.try_emplace(change.group).first;
  auto client = group->second.find(change.client);
  if (client != group->second.end() && client->second.topic != change.topic) {
    leave(group->second, client);
    client = group->second.end();
  }
  if (client == group->second.end()) {
    client = group->second.try_emplace(change.client, Client{change.topic, {}}).first;
  }
  for (const std::string& lite : change.remove) {
    remove(client->first, client->second, lite);
  }
  for (const std::string& lite : change.add) {
    add(group->first, client->first, client->second, lite);
  }
}

void LiteSubscriptions::add(std::string_view group, std::string_view name, Client& client,
                            const std::string& lite) {
  if (!client.lites.insert(lite).second) return;
  by_queue_[protocol::lite_queue(client.topic, lite)].push_back({group, name});
  ++size_;
}

void LiteSubscriptions::remove(std::string_view name, Client& client, std::string_view lite) {
  const auto found = client.lites.find(lite);
  if (found == client.lites.end()) return;
  const auto queue = by_queue_.find(protocol::lite_queue(client.topic, lite));
  client.lites.erase(found);
  --size_;
  // Thousands of clients may share a lite topic, and addresses are faster to compare than names.
  std::vector<Subscriber>& subscribers = queue->second;
  const auto own = std::ranges::find(subscribers, name.data(),
                                     [](const Subscriber& one) { return one.client.data(); });
  assert(own != subscribers.end());
  *own = subscribers.back();
  subscribers.pop_back();
  if (subscribers.empty()) by_queue_.erase(queue);
}

void LiteSubscriptions::leave(Clients& clients, Clients::iterator client) {
  while (!client->second.lites.empty()) {
    const std::string lite = *client->second.lites.begin();
    remove(client->first, client->second, lite);
  }
  clients.erase(client);
}

void LiteSubscriptions::erase_group(std::string_view group) {
  const auto found = groups_.find(group);
  if (found == groups_.end()) return;
  while (!found->second.empty()) leave(found->second, found->second.begin());
  groups_.erase(found);
}

}  // namespace gantry::state
