// SPDX-License-Identifier: Apache-2.0
// TopicQueueMappingInfo: which broker owns which logical queue of a static topic. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace gantry::protocol {

struct TopicQueueMappingInfo {
  std::string topic;
  std::string scope = "__global__";
  std::string broker_name;  // wire name: bname
  std::int32_t total_queues = 0;
  std::int64_t epoch = 0;
  bool dirty = false;
  std::map<std::int32_t, std::int32_t> curr_id_map;  // logical queue id -> physical queue id

  bool operator==(const TopicQueueMappingInfo&) const = default;

  std::string to_json() const;
  static Result<TopicQueueMappingInfo> from_json(std::string_view body);
};

// An optional mapping that costs an ordinary topic only a pointer.
class SharedQueueMapping {
 public:
  SharedQueueMapping() = default;
  explicit SharedQueueMapping(TopicQueueMappingInfo info)
      : info_(std::make_shared<const TopicQueueMappingInfo>(std::move(info))) {}

  explicit operator bool() const { return info_ != nullptr; }
  const TopicQueueMappingInfo& operator*() const { return *info_; }
  const TopicQueueMappingInfo* operator->() const { return info_.get(); }
  bool operator==(const SharedQueueMapping& other) const {
    return info_ && other.info_ ? *info_ == *other.info_ : info_ == other.info_;
  }

 private:
  std::shared_ptr<const TopicQueueMappingInfo> info_;
};

}  // namespace gantry::protocol
