// SPDX-License-Identifier: Apache-2.0
// Parses JSON. The parser is compiled only here, because it takes several seconds.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

namespace gantry {

// The result `is_discarded()` if the text is not valid JSON.
nlohmann::json parse_json(std::string_view text);

}  // namespace gantry
