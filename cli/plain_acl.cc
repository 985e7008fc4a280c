// SPDX-License-Identifier: Apache-2.0
#include "cli/plain_acl.h"

#include <fmt/core.h>
#include <yaml-cpp/yaml.h>

#include <utility>

namespace gantry::cli {
namespace {

std::string text(const YAML::Node& node) {
  return node && node.IsScalar() ? node.as<std::string>() : std::string();
}

// "PUB", "SUB", "PUB|SUB", "DENY"; anything else allows everything, as RocketMQ takes it over.
protocol::AclRuleInfo rule_of(std::string resource, const std::string& permission) {
  protocol::AclRuleInfo rule{std::move(resource), {}, {}, "Allow"};
  if (permission == "PUB" || permission == "PUB|SUB" || permission == "SUB|PUB") {
    rule.actions.emplace_back("Pub");
  }
  if (permission == "SUB" || permission == "PUB|SUB" || permission == "SUB|PUB") {
    rule.actions.emplace_back("Sub");
  }
  if (rule.actions.empty()) rule.actions.emplace_back("All");
  if (permission == "DENY") rule.decision = "Deny";
  return rule;
}

// Items are "name=PUB|SUB".
Result<void> add_rules(const YAML::Node& list, std::string_view kind,
                       std::vector<protocol::AclRuleInfo>& rules) {
  for (const YAML::Node& item : list) {
    const std::string entry = text(item);
    const std::size_t equal = entry.find('=');
    if (equal == std::string::npos || equal == 0) {
      return make_error(ErrorCode::kInvalidArgument,
                        fmt::format("'{}': expected a name, '=' and a permission", entry));
    }
    rules.push_back(
        rule_of(fmt::format("{}:{}", kind, entry.substr(0, equal)), entry.substr(equal + 1)));
  }
  return {};
}

Result<ImportedUsers::Account> account_of(const YAML::Node& node) {
  ImportedUsers::Account account;
  account.user.username = text(node["accessKey"]);
  account.user.password = text(node["secretKey"]);
  const std::string admin = text(node["admin"]);
  account.user.type = admin == "true" ? "Super" : "Normal";
  if (account.user.username.empty() || account.user.password->empty()) {
    return make_error(ErrorCode::kInvalidArgument, "an account lacks accessKey or secretKey");
  }
  account.acl.subject = "User:" + account.user.username;
  protocol::AclPolicyInfo custom{"Custom", {}}, by_default{"Default", {}};
  GANTRY_TRY(add_rules(node["topicPerms"], "Topic", custom.rules));
  GANTRY_TRY(add_rules(node["groupPerms"], "Group", custom.rules));
  for (const auto& [key, resource] :
       {std::pair("defaultTopicPerm", "Topic:*"), std::pair("defaultGroupPerm", "Group:*")}) {
    const std::string permission = text(node[key]);
    if (!permission.empty()) by_default.rules.push_back(rule_of(resource, permission));
  }
  for (protocol::AclPolicyInfo* policy : {&custom, &by_default}) {
    if (!policy->rules.empty()) account.acl.policies.push_back(std::move(*policy));
  }
  return account;
}

}  // namespace

Result<ImportedUsers> parse_plain_acl(std::string_view yaml) try {
  const YAML::Node document = YAML::Load(std::string(yaml));
  if (!document.IsMap() || !document["accounts"].IsSequence()) {
    return make_error(ErrorCode::kInvalidArgument, "expected a list named 'accounts'");
  }
  ImportedUsers acl;
  if (document["globalWhiteRemoteAddresses"].size() > 0) {
    acl.left_out.emplace_back(
        "globalWhiteRemoteAddresses: clients at these addresses need a user, too");
  }
  for (const YAML::Node& node : document["accounts"]) {
    auto account = account_of(node);
    if (!account) {
      account.error().message += fmt::format(" (account at line {})", node.Mark().line + 1);
      return std::unexpected(std::move(account).error());
    }
    if (!text(node["whiteRemoteAddress"]).empty()) {
      acl.left_out.push_back(fmt::format(
          "whiteRemoteAddress of {}: its clients must sign their requests from there, too",
          account->user.username));
    }
    acl.accounts.push_back(*std::move(account));
  }
  return acl;
} catch (const YAML::Exception& error) {
  return make_error(ErrorCode::kInvalidArgument, error.what());
}

}  // namespace gantry::cli
