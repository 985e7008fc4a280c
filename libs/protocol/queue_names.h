// SPDX-License-Identifier: Apache-2.0
// Derives facts from the name of a queue alone, for brokers and tools. Pure functions.
#pragma once

#include <string_view>

#include "base/decimal.h"
#include "protocol/group_topics.h"
#include "protocol/light_queue.h"
#include "protocol/lite.h"
#include "protocol/properties.h"
#include "protocol/record.h"

namespace gantry::protocol {

// The topic and group whose rules and quotas apply to a queue. Either may be empty.
struct QueueSubjects {
  std::string_view group, topic;
};

// A lite topic maps to its parent. A retry topic maps to its group, and %RETRY%group+topic also to
// that topic.
inline QueueSubjects subjects_of(std::string_view name) {
  QueueSubjects subjects{{}, name};
  if (is_retry_topic(name)) {
    const std::string_view owner = name.substr(kRetryTopicPrefix.size());
    subjects.group = owner.substr(0, owner.find('+'));
    if (!subjects.group.empty())
      subjects.topic = owner.substr(std::min(subjects.group.size() + 1, owner.size()));
  }
  const auto lite = split_lite_queue(subjects.topic);
  if (lite && !lite->topic.empty()) subjects.topic = lite->topic;
  return subjects;
}

// Returns a record's offset in the queue from which it was read. The record's own field holds only
// its offset in its topic.
inline QueueOffset offset_in(std::string_view queue, const RecordView& record) {
  if (!queue.starts_with(kLightPrefix) || queue == record.topic) return record.queue_offset;
  std::string_view names = find_property(record.properties, property::kLiteQueue).value_or("");
  std::string_view offsets = find_property(record.properties, property::kLiteOffset).value_or("");
  while (names.contains(',') && names.substr(0, names.find(',')) != queue) {
    names.remove_prefix(names.find(',') + 1);
    offsets.remove_prefix(offsets.find(',') + 1);
  }
  return QueueOffset(leading_number(offsets, record.queue_offset.v));
}

}  // namespace gantry::protocol
