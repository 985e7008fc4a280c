// SPDX-License-Identifier: Apache-2.0
// What happens to a request before its handler, in this order.
#pragma once

#include <span>

#include "broker/frontend/remoting/requests.h"

namespace gantry::broker {

std::span<const RequestTable::Filter> request_filters();

}  // namespace gantry::broker
