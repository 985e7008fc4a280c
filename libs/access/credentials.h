// SPDX-License-Identifier: Apache-2.0
// A user's name and password, as a configuration has them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "secrets/reloadable.h"

namespace gantry::access {

struct Credentials {
  std::string user, password;
  std::vector<std::string> also_accepted{};  // other passwords, while one replaces another

  bool empty() const { return user.empty(); }
  bool operator==(const Credentials&) const = default;
};

// `text`: {"username":"…","password":"…"} or {"accessKey":"…","secretKey":"…"}, as RocketMQ writes
// them, or the absolute path of a directory with the files `username` and `password`, which a
// mounted Secret is. That file may have several passwords, one per line. An empty text means none.
// Errors name the `key`.
Result<Credentials> read_credentials(std::string_view key, std::string_view text);

// The same, but changes of the directory take effect.
using LiveCredentials = secrets::Reloadable<Credentials>;
Result<LiveCredentials> follow_credentials(const std::string& key, const std::string& text);

}  // namespace gantry::access
