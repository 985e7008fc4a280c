// SPDX-License-Identifier: Apache-2.0
// Users and their rules, as read from the files of Apache RocketMQ.
#pragma once

#include <string>
#include <vector>

#include "protocol/access_bodies.h"

namespace gantry::cli {

struct ImportedUsers {
  struct Account {
    protocol::UserInfo user;
    protocol::AclInfo acl;  // has no policies if the user has no ACL
  };
  std::vector<Account> accounts;
  std::vector<std::string> left_out;  // one sentence per setting that has no counterpart
};

}  // namespace gantry::cli
