// SPDX-License-Identifier: Apache-2.0
// The body of a batch send: several messages of one topic, one after the other. Each item:
// totalSize, magic, bodyCRC, flag, bodyLen (int32 each), body, propertiesLen (int16), properties.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

struct BatchItem {
  std::int32_t flag = 0;
  std::string_view body;
  std::string_view properties;
};

// The items point into `body`. Fails with kCorrupt, which names the invalid item and the reason. An
// empty batch is an error.
Result<std::vector<BatchItem>> decode_batch(std::string_view body);
void append_batch_item(std::string& body, const BatchItem& item);

}  // namespace gantry::protocol
