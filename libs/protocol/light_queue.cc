// SPDX-License-Identifier: Apache-2.0
#include "protocol/light_queue.h"

#include <algorithm>
#include <cstdint>

#include "base/decimal.h"
#include "protocol/properties.h"

namespace gantry::protocol {
namespace {

std::string_view take_list_item(std::string_view& list) {
  const std::string_view item = list.substr(0, list.find(','));
  list.remove_prefix(std::min(list.size(), item.size() + 1));
  return item;
}

bool take_list_number(std::string_view& list, std::int64_t& number) {
  return read_decimal(take_list_item(list), number);
}

}  // namespace

bool is_valid_light_queue_name(std::string_view name) {
  return has_light_prefix(name) && name.size() <= kLightQueueNameBytesMax &&
         std::ranges::none_of(name,
                              [](unsigned char c) { return c < ' ' || c == ',' || c == 0x7F; });
}

std::vector<std::string_view> light_queue_names(std::string_view list) {
  std::vector<std::string_view> names;
  while (!list.empty() && names.size() <= kLightQueuesPerMessageMax) {
    const std::string_view name = take_list_item(list);
    if (!name.empty() && !is_lite_queue(name) && std::ranges::count(names, name) == 0) {
      names.push_back(name);
    }
  }
  return names;
}

void append_light_queue_entries(std::string& properties, std::span<const LightQueueEntry> entries) {
  std::string names, offsets, links;
  for (const LightQueueEntry& entry : entries) {
    const std::string_view comma = names.empty() ? "" : ",";
    names.append(comma).append(entry.queue);
    offsets.append(comma).append(std::to_string(entry.offset.v));
    links.append(comma).append(std::to_string(entry.previous.v));
  }
  append_property(properties, property::kLiteQueue, names);
  append_property(properties, property::kLiteOffset, offsets);
  append_property(properties, property::kLightQueueLinks, links);
}

std::vector<LightQueueEntry> light_queue_entries(std::string_view properties) {
  std::string_view names, offsets, links;
  for_each_property(properties, [&](std::string_view name, std::string_view value) {
    if (name == property::kLiteQueue) names = value;
    if (name == property::kLiteOffset) offsets = value;
    if (name == property::kLightQueueLinks) links = value;
  });
  std::vector<LightQueueEntry> entries;
  while (!names.empty()) {
    LightQueueEntry entry{take_list_item(names), {}, {}};
    if (!take_list_number(offsets, entry.offset.v) || !take_list_number(links, entry.previous.v) ||
        entry.offset.v < 0) {
      return {};
    }
    entries.push_back(entry);
  }
  return entries;
}

std::optional<LightQueueEntry> light_queue_entry(std::string_view properties,
                                                 std::string_view queue) {
  for (const LightQueueEntry& entry : light_queue_entries(properties)) {
    if (entry.queue == queue) return entry;
  }
  return std::nullopt;
}

}  // namespace gantry::protocol
