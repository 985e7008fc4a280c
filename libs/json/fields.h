// SPDX-License-Identifier: Apache-2.0
// Reads fields of JSON that other programs have written. A field of the wrong type counts as
// missing. Fields are named by JSON pointers such as "/metadata/name".
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

namespace gantry {

// Returns "" if the field is missing.
std::string text_at(const nlohmann::json& json, const char* pointer);
std::optional<std::int64_t> number_at(const nlohmann::json& json, const char* pointer);
std::optional<bool> flag_at(const nlohmann::json& json, const char* pointer);
// Returns a JSON null if the field is missing.
const nlohmann::json& value_at(const nlohmann::json& json, const char* pointer);
// Returns an empty array if the field is missing.
const nlohmann::json& array_at(const nlohmann::json& json, const char* pointer);
// Returns the object's members whose values are strings.
std::map<std::string, std::string, std::less<>> texts_at(const nlohmann::json& json,
                                                         const char* pointer);

}  // namespace gantry
