// SPDX-License-Identifier: Apache-2.0
#include "protocol/consumer_enums.h"

#include "protocol/body_fields.h"

namespace gantry::protocol {

std::string_view consume_type_name(ConsumeType type) {
  return kConsumeTypeNames[static_cast<std::size_t>(type)];
}

std::string_view message_model_name(MessageModel model) {
  return kMessageModelNames[static_cast<std::size_t>(model)];
}

}  // namespace gantry::protocol
