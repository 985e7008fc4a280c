// SPDX-License-Identifier: Apache-2.0
#include "state/attribute_rules.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/decimal.h"
#include "protocol/dedup_properties.h"
#include "protocol/topic_placement.h"
#include "state/system_topics.h"

namespace gantry::state {
namespace {

std::unexpected<Error> refuse(std::string remark) {
  return make_error(ErrorCode::kInvalidArgument, std::move(remark));
}

// The valid values of an attribute: a set of names, or a range of integers if `names` is empty.
// Without either, any text is valid.
struct AttributeRule {
  std::string_view key;
  bool changeable = false;
  std::array<std::string_view, 8> names{};
  std::int64_t min = 0;
  std::int64_t max = 0;
};
using Rules = std::span<const AttributeRule>;

// The names are in the order in which RocketMQ lists them in its remark.
constexpr std::int64_t kAny = std::numeric_limits<std::int64_t>::max();
constexpr std::array<AttributeRule, 9> kTopicRules = {{
    {"queue.type", false, {"SimpleCQ", "BatchCQ"}},
    {"cleanup.policy", false, {"DELETE", "COMPACTION"}},
    {"message.type",
     true,
     {"UNSPECIFIED", "MIXED", "TRANSACTION", "PRIORITY", "FIFO", "DELAY", "LITE", "NORMAL"}},
    {"reserve.time", true, {}, -1, kAny},
    {"lite.topic.expiration", true, {}, -1, 43200},
    {"dedup", true, {"true", "false"}},
    {protocol::kDedupIgnoreAttribute, true},
    {kHistoryAttribute, true, {"true", "false"}},
    {protocol::kPlacementAttribute, true, {"joining", "leaving", "retired"}},
}};
constexpr std::array<AttributeRule, 8> kGroupRules = {{
    {"priority.factor", true, {}, 0, 100},
    {"lite.bind.topic", true},
    {"lite.sub.model", true, {"Shared", "Exclusive"}},
    {"lite.sub.reset.offset.exclusive", true, {"true", "false"}},
    {"lite.sub.reset.offset.unsubscribe", true, {"true", "false"}},
    {"lite.sub.client.quota", true, {}, -1, kAny},
    {"lite.sub.client.max.event.cnt", true, {}, 10, kAny},
    {"lite.sub.wildcard", true},
}};

// Values that RocketMQ accepts but that would have no effect in Gantry. BatchCQ is not listed: it
// only makes RocketMQ store a batch as one record, and consumers see the same messages.
constexpr std::array<std::pair<std::string_view, std::string_view>, 1> kNotHonoured = {{
    {"cleanup.policy", "COMPACTION"},
}};

Result<void> check_value(const AttributeRule& rule, std::string_view value) {
  if (rule.key == protocol::kDedupIgnoreAttribute) {
    for (const std::string_view name : protocol::kAlwaysComparedProperties) {
      if (!protocol::lists_property(value, name)) continue;
      return refuse(fmt::format("{} must not match {}, because distinct messages would be dropped",
                                rule.key, name));
    }
  }
  if (rule.names.front().empty() && rule.max == 0) return {};
  if (rule.names.front().empty()) {
    std::int64_t number = 0;
    // Java reads a leading plus sign too.
    const std::string_view digits = value.starts_with('+') ? value.substr(1) : value;
    if (!read_decimal(digits, number)) {
      return refuse(fmt::format("For input string: \"{}\"", value));
    }
    if (number >= rule.min && number <= rule.max) return {};
    return refuse(fmt::format("value is not in range({}, {})", rule.min, rule.max));
  }
  if (rule.names.front() == "true" && parse_bool(value).has_value()) return {};
  std::string allowed;
  for (const std::string_view name : rule.names) {
    if (name.empty()) break;
    if (name == value) {
      if (std::ranges::find(kNotHonoured, std::pair(rule.key, value)) == kNotHonoured.end()) {
        return {};
      }
      return refuse(fmt::format("{}={} is not supported yet", rule.key, value));
    }
    allowed.append(allowed.empty() ? "" : ", ").append(name);
  }
  return refuse(fmt::format("value is not in set: [{}]", allowed));
}

// One item of the text: `+key=value` or `-key`.
struct Change {
  bool add = false;
  std::string key;
  std::string value;
};

Result<Change> parse_change(std::string_view item) {
  const std::size_t equals = item.find('=');
  const std::string_view marked = item.substr(0, equals);
  Change change;
  if (equals != std::string_view::npos) {
    if (!marked.contains('+')) {
      return refuse(fmt::format("add/alter attribute format is wrong: {}", marked));
    }
    change.value = item.substr(equals + 1, item.find('=', equals + 1) - equals - 1);
  } else if (!marked.contains('-')) {
    return refuse(fmt::format("delete attribute format is wrong: {}", marked));
  }
  change.add = marked.starts_with('+');
  change.key = marked.substr(1);
  if (change.key.empty() || change.key.find_first_of("+-") != std::string::npos) {
    return refuse("kv string format wrong.");
  }
  if (!change.add && !marked.starts_with('-')) {
    return refuse(fmt::format("wrong format key: {}", change.key));
  }
  return change;
}

Result<void> check_change(Rules rules, const Change& change, const Attributes* current) {
  if (!change.add) {
    if (current == nullptr) {
      return refuse(
          fmt::format("only add attribute is supported while creating topic. key: {}", change.key));
    }
    if (!current->contains(change.key)) {
      return refuse(fmt::format("attempt to delete a nonexistent key: {}", change.key));
    }
  }
  const auto rule = std::ranges::find(rules, change.key, &AttributeRule::key);
  if (rule == rules.end()) return refuse(fmt::format("unsupported key: {}", change.key));
  if (current != nullptr && !rule->changeable) {
    return refuse(fmt::format("attempt to update an unchangeable attribute. key: {}", change.key));
  }
  return change.add ? check_value(*rule, change.value) : Result<void>();
}

Result<Attributes> alter(Rules rules, const Attributes* current, std::string_view text) {
  Attributes out = current == nullptr ? Attributes() : *current;
  std::vector<Change> seen;
  while (!text.empty()) {
    const std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), item.size() + 1));
    auto change = parse_change(item);
    if (!change && !seen.empty() && seen.back().key == protocol::kDedupIgnoreAttribute) {
      change.error().message += " (the names in dedup.ignore are separated by semicolons)";
    }
    if (!change) return std::unexpected(std::move(change).error());
    const auto before = std::find_if(seen.begin(), seen.end(), [&](const Change& earlier) {
      return earlier.key == change->key;
    });
    if (before != seen.end() && before->add == change->add) {
      return refuse(fmt::format("key duplication: {}{}", change->add ? "+" : "-", change->key));
    }
    GANTRY_TRY(check_change(rules, *change, current));
    if (before != seen.end()) {
      return refuse(fmt::format("alter duplication key. key: {}", change->key));
    }
    seen.push_back(*change);
    if (change->add) {
      out.insert_or_assign(change->key, change->value);
    } else {
      out.erase(change->key);
    }
  }
  return out;
}

}  // namespace

std::string attribute_text(const Attributes& changes) {
  std::string text;
  for (const auto& [key, value] : changes) {
    if (!text.empty()) text += ',';
    text += key;
    if (!key.starts_with('-')) text.append("=").append(value);
  }
  return text;
}

std::string outstanding_changes(const Attributes& current, std::string_view text) {
  std::string outstanding;
  while (!text.empty()) {
    const std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), item.size() + 1));
    if (const auto change = parse_change(item)) {
      const auto known = current.find(change->key);
      if (change->add ? known != current.end() && known->second == change->value
                      : known == current.end()) {
        continue;
      }
    }
    outstanding.append(outstanding.empty() ? "" : ",").append(item);
  }
  return outstanding;
}

Result<Attributes> alter_topic_attributes(const Attributes* current, std::string_view text) {
  return alter(kTopicRules, current, text);
}

// Consoles send back the attributes that they have read, whose names have no '+' or '-'.
Result<Attributes> alter_group_attributes(const Attributes* current, const Attributes& changes) {
  Attributes marked;
  for (const auto& [key, value] : changes) {
    const bool has_mark = key.starts_with('+') || key.starts_with('-');
    marked.emplace(has_mark ? key : "+" + key, value);
  }
  return alter(kGroupRules, current, attribute_text(marked));
}

}  // namespace gantry::state
