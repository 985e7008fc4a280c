// SPDX-License-Identifier: Apache-2.0
// Reads plain_acl.yml, the file of RocketMQ's ACL 1.0, as RocketMQ 4.9 does (SnakeYAML, then
// fastjson). Where that reading is ambiguous or ignores a line, the result is an error.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::cli {

struct PlainAclText {
  std::string text;
  int line = 0;  // 0: the key is absent
};

struct PlainAclAccount {
  int line = 0;
  std::string access_key, secret_key;
  bool admin = false;
  bool has_white_list = false;
  PlainAclText default_topic_perm, default_group_perm;
  std::vector<PlainAclText> topic_perms, group_perms;  // "name=PUB|SUB"
};

struct PlainAclFile {
  bool has_white_list = false;
  std::vector<PlainAclAccount> accounts;
};

// An error begins with its line, and never contains a secret key.
Result<PlainAclFile> read_plain_acl_file(std::string_view yaml);

std::unexpected<Error> plain_acl_error(int line, std::string_view what);

}  // namespace gantry::cli
