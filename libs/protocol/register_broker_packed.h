// SPDX-License-Identifier: Apache-2.0
// The packed layout inside a compressed REGISTER_BROKER body. It omits order, topicSysFlag and the
// mapping DataVersion, which therefore decode as defaults. Private to libs/protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/register_broker.h"

namespace gantry::protocol {

// Errors: kInvalidArgument for a topic name with a space, which the layout cannot carry.
Result<std::string> pack_register_broker(const RegisterBrokerBody& body, std::int32_t version);
Result<RegisterBrokerBody> unpack_register_broker(std::string_view packed, std::int32_t version,
                                                  std::size_t room_bytes);

}  // namespace gantry::protocol
