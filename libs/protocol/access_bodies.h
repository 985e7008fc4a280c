// SPDX-License-Identifier: Apache-2.0
// Users and their access rules in requests and responses (codes 3001 to 3010). Plain values.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

struct UserInfo {
  std::string username;
  std::optional<std::string> password;
  std::optional<std::string> type;    // Super, Normal
  std::optional<std::string> status;  // enable, disable
  bool operator==(const UserInfo&) const = default;
  std::string to_json() const;
  static Result<UserInfo> from_json(std::string_view body);
};

struct AclRuleInfo {
  std::string resource;
  std::vector<std::string> actions;
  std::vector<std::string> source_ips;
  std::string decision;  // Allow, Deny
  bool operator==(const AclRuleInfo&) const = default;
};

struct AclPolicyInfo {
  std::string type;  // Custom or Default; empty means Custom
  std::vector<AclRuleInfo> rules;
  bool operator==(const AclPolicyInfo&) const = default;
};

struct AclInfo {
  std::string subject;  // "User:alice"
  std::vector<AclPolicyInfo> policies;
  bool operator==(const AclInfo&) const = default;
  std::string to_json() const;
  static Result<AclInfo> from_json(std::string_view body);
};

// Convert between lists of users or ACLs and JSON arrays.
std::string to_json(const std::vector<UserInfo>& users);
std::string to_json(const std::vector<AclInfo>& acls);
Result<std::vector<UserInfo>> users_from_json(std::string_view body);
Result<std::vector<AclInfo>> acls_from_json(std::string_view body);

}  // namespace gantry::protocol
