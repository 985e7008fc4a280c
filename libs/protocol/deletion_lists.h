// SPDX-License-Identifier: Apache-2.0
// The bodies of batch deletions, which RocketMQ has from 5.5.1 on.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

struct TopicDeletionList {  // 5002
  std::vector<std::string> topics;
  static Result<TopicDeletionList> from_json(std::string_view body);
};

struct GroupDeletionList {  // 5003
  std::vector<std::string> groups;
  bool clean_offsets = false;
  static Result<GroupDeletionList> from_json(std::string_view body);
};

}  // namespace gantry::protocol
