// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/topic_kind.h"

#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using protocol::TopicConfig;

constexpr const char* kMessageType = "message.type";
constexpr const char* kNormal = "NORMAL";  // the default if the attribute is missing
constexpr std::int32_t kQueues = 8;

// Returns the smallest queue count that keeps all of the topic's queues visible.
std::int32_t queues_of(const TopicConfig& config) {
  return std::max(config.read_queue_nums, config.write_queue_nums);
}

std::string permission_text(std::int32_t perm) {
  const bool read = (perm & protocol::kPermRead) != 0;
  const bool write = (perm & protocol::kPermWrite) != 0;
  return read && write ? "rw" : read ? "r" : write ? "w" : "none";
}

std::map<std::string, std::string, std::less<>> attributes_of(const TopicConfig& config) {
  auto attributes = config.attributes;
  attributes.try_emplace(kMessageType, kNormal);
  return attributes;
}

}  // namespace

TopicConfig wanted_topic(const std::string& name, const Json& spec) {
  const std::string permission = text_at(spec, "/permission");
  const auto queues = static_cast<std::int32_t>(number_at(spec, "/queues").value_or(kQueues));
  TopicConfig topic;
  topic.topic_name = name;
  topic.read_queue_nums = queues;
  topic.write_queue_nums = queues;
  topic.perm = permission == "r"   ? protocol::kPermRead
               : permission == "w" ? protocol::kPermWrite
                                   : protocol::kPermRead | protocol::kPermWrite;
  topic.order = flag_at(spec, "/order").value_or(false);
  topic.attributes = texts_at(spec, "/attributes");
  const std::string type = text_at(spec, "/type");
  topic.attributes[kMessageType] = type.empty() ? kNormal : type;
  return topic;
}

Finding compare_topic(const TopicConfig* known, TopicConfig wanted) {
  using enum Finding::Is;
  if (known == nullptr) return {.is = kMissing};
  wanted = placed(std::move(wanted), placement_of(*known));
  if (queues_of(*known) > queues_of(wanted)) {
    return {.is = kImpossible,
            .text = fmt::format("topic {0} has {1} queues, and messages in those above {2} would "
                                "not be read any more: set spec.queues to {1} or more",
                                wanted.topic_name, queues_of(*known), queues_of(wanted))};
  }
  std::string text;
  const auto differs = [&text](const std::string& what) {
    text += (text.empty() ? "" : ", ") + what;
  };
  if (known->read_queue_nums != wanted.read_queue_nums ||
      known->write_queue_nums != wanted.write_queue_nums) {
    differs(fmt::format("{} queues to read and {} to write instead of {}", known->read_queue_nums,
                        known->write_queue_nums, queues_of(wanted)));
  }
  if (known->perm != wanted.perm) {
    differs(fmt::format("permission {} instead of {}", permission_text(known->perm),
                        permission_text(wanted.perm)));
  }
  if (known->order != wanted.order) differs(wanted.order ? "not ordered" : "ordered");
  const auto have = attributes_of(*known);
  const auto want = attributes_of(wanted);
  for (const auto& [key, value] : want) {
    const auto found = have.find(key);
    if (found == have.end()) {
      differs(fmt::format("no attribute {}", key));
    } else if (found->second != value) {
      differs(fmt::format("{}={} instead of {}", key, found->second, value));
    }
  }
  for (const auto& [key, value] : have) {
    if (!want.contains(key)) differs(fmt::format("{}={}", key, value));
  }
  return {.is = text.empty() ? kSame : kDifferent, .text = std::move(text)};
}

const kube::ObjectKind& TopicKind::object() const {
  static const kube::ObjectKind kind{
      .api_version = kApiVersion, .kind = "GantryTopic", .plural = "gantrytopics"};
  return kind;
}

ManagedKind::Scope TopicKind::scope(const CustomResource& resource, const std::string& name,
                                    const std::vector<BrokerSet>& /*sets*/, bool is_established) {
  return placement_.scope(resource, wanted_topic(name, resource.spec), is_established);
}

Result<void> TopicKind::look(client::Broker& leader, const std::string& set) {
  auto topics = GANTRY_TRY(leader.topic_configs());
  known_[set] = std::move(topics);
  return {};
}

const TopicConfig* TopicKind::find(const std::string& set, const std::string& name) const {
  const auto topics = known_.find(set);
  if (topics == known_.end()) return nullptr;
  const auto topic = topics->second.find(name);
  return topic == topics->second.end() ? nullptr : &topic->second;
}

Finding TopicKind::compare(const std::string& set, const std::string& name,
                           const Json& spec) const {
  return compare_topic(find(set, name), wanted_topic(name, spec));
}

Result<void> TopicKind::put(client::Broker& leader, const std::string& set, const std::string& name,
                            const Json& spec) {
  const TopicConfig* const known = find(set, name);
  const TopicConfig wanted =
      placed(wanted_topic(name, spec),
             known == nullptr ? protocol::Placement::kOpen : placement_of(*known));
  return leader.update_topic(wanted, client::attribute_changes(known, wanted));
}

Result<void> TopicKind::remove(client::Broker& leader, const std::string& name) {
  return leader.delete_topic(name);
}

// The NameServers keep a topic's route until it is explicitly deleted.
Result<void> TopicKind::forget(client::NameServer& names, const std::string& cluster,
                               const std::string& name) {
  return names.delete_topic(name, cluster);
}

}  // namespace gantry::ops
