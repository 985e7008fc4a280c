// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/resource_copies.h"

#include <ranges>

namespace gantry::ops {

kube::ApiClientOptions operator_api_options() {
  return {.body_bytes_max = 64UL << 20, .user_agent = "gantry-operator/" GANTRY_VERSION};
}

ResourceCopies::ResourceCopies(const kube::ServiceAccount& account, const kube::ObjectKind& kind,
                               const std::string& own, const std::vector<std::string>& others,
                               const std::function<void()>& changed) {
  kube::ObjectCopy::Options options;
  const auto follow = [&](const std::string& name_space) {
    copies_.push_back(std::make_unique<kube::ObjectCopy>(
        kube::ApiClient(account, operator_api_options()), kind, name_space, changed, options));
  };
  follow(own);
  // Retry often, because access to another namespace is granted when its first resource appears.
  options.pauses.delay_max = std::chrono::seconds(5);
  for (const std::string& other : others) {
    if (other != own) follow(other);
  }
}

void ResourceCopies::start() {
  for (const auto& copy : copies_) copy->start();
}

void ResourceCopies::request_stop() {
  for (const auto& copy : copies_) copy->request_stop();
}

void ResourceCopies::stop() {
  for (const auto& copy : copies_) copy->stop();
}

kube::CopyView ResourceCopies::view() const {
  kube::CopyView all = copies_.front()->view();
  for (const auto& copy : copies_ | std::views::drop(1)) {
    const kube::CopyView other = copy->view();
    // Wait for all namespaces, or a newer resource could take the name of an older one.
    all.complete = all.complete && (other.complete || !other.obstacle.empty());
    for (const auto& [name, object] : other.objects) {
      all.objects[object->name_space + "/" + name] = object;
    }
  }
  return all;
}

std::vector<std::shared_ptr<const kube::Object>> ResourceCopies::take_deleted() {
  std::vector<std::shared_ptr<const kube::Object>> all;
  for (const auto& copy : copies_) {
    for (auto& object : copy->take_deleted()) all.push_back(std::move(object));
  }
  return all;
}

}  // namespace gantry::ops
