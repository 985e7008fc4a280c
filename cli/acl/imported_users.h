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
    protocol::AclInfo acl;  // without policies: none
  };
  std::vector<Account> accounts;
  std::vector<std::string> left_out;  // what has no counterpart, as sentences
};

}  // namespace gantry::cli
