// SPDX-License-Identifier: Apache-2.0
// A token that whoever changes something over HTTP must show: "Authorization: Bearer …".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "secrets/reloadable.h"

namespace gantry::http {

// Clients show the first one, and servers accept all of them.
using Tokens = secrets::Reloadable<std::vector<std::string>>;

// One per line, each of at least 16 characters. An empty path means none.
Result<Tokens> follow_tokens(const std::string& path);
Tokens fixed_token(const std::string& token);
// Those in the file that GANTRY_HTTP_TOKEN_FILE names, or else the first line of GANTRY_HTTP_TOKEN.
Result<Tokens> tokens_of_environment();

// `authorization`: the value of that header.
bool shows_token(std::string_view authorization, const Tokens& tokens);

}  // namespace gantry::http
