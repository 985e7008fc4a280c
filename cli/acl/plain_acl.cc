// SPDX-License-Identifier: Apache-2.0
#include "cli/acl/plain_acl.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "access/policy.h"
#include "base/ascii.h"
#include "cli/acl/plain_acl_file.h"
#include "protocol/group_topics.h"

namespace gantry::cli {
namespace {

using PlainGrants = std::map<std::string, access::Actions>;  // by resource
using Warnings = std::vector<std::string>;

// ACL 1.0 does not check requests for offsets. Consumers make them, and here they need Get.
constexpr access::Actions kConsume = access::kSub | access::kGet;
constexpr access::Actions kUse = access::kPub | kConsume;
// Without Update, which would allow committing offsets.
constexpr access::Actions kManage = access::kCreate | access::kDelete | access::kList;

access::Actions actions_of(std::string_view permission, int line, Warnings& warnings) {
  permission = java_trim(permission);
  if (permission == "PUB") return access::kPub;
  if (permission == "SUB") return kConsume;
  if (permission == "PUB|SUB" || permission == "SUB|PUB") return kUse;
  if (permission != "DENY" && line > 0) {
    warnings.push_back(fmt::format(
        "line {}: '{}' is none of PUB, SUB, PUB|SUB and DENY; it counts as DENY, as in RocketMQ",
        line, permission));
  }
  return 0;
}

// Omits empty parts, like StringUtils.split().
std::vector<std::string_view> parts_of(std::string_view entry) {
  std::vector<std::string_view> parts;
  while (!entry.empty()) {
    const std::size_t end = std::min(entry.find('='), entry.size());
    if (end > 0) parts.push_back(entry.substr(0, end));
    entry.remove_prefix(std::min(end + 1, entry.size()));
  }
  return parts;
}

bool can_be_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("%|_-").contains(c);
  });
}

// The last entry for a name wins. A group's retry topic stands for the group.
Result<void> add_grants(const std::vector<PlainAclText>& entries, bool of_groups,
                        PlainGrants& grants, Warnings& warnings) {
  for (const auto& [entry, line] : entries) {
    const std::vector<std::string_view> parts = parts_of(entry);
    if (parts.size() != 2) {
      return plain_acl_error(line,
                             fmt::format("'{}': expected a name, '=' and a permission", entry));
    }
    std::string_view name = java_trim(parts[0]);
    const bool is_retry_topic = !of_groups && protocol::is_retry_topic(name);
    if (is_retry_topic) name.remove_prefix(protocol::kRetryTopicPrefix.size());
    if (!can_be_name(name)) {
      warnings.push_back(
          fmt::format("line {}: no topic or group can be named '{}', and ACL 1.0 has no wildcards; "
                      "the entry has "
                      "no effect, as in RocketMQ",
                      line, name));
      continue;
    }
    const bool is_group = of_groups || is_retry_topic;
    grants[fmt::format("{}:{}", is_group ? "Group" : "Topic", name)] =
        actions_of(parts[1], line, warnings);
  }
  return {};
}

protocol::AclRuleInfo make_rule(std::string resource, access::Actions actions,
                                const char* decision) {
  return {std::move(resource), access::names_of(actions), {}, decision};
}

// In ACL 1.0 an entry replaces the default for its name. Here a rule only decides about its own
// actions, so the rest of the default is denied for that name. A policy has one rule per resource,
// which is why that denial goes into the default policy.
Result<std::vector<protocol::AclPolicyInfo>> policies_of(const PlainAclAccount& account,
                                                         Warnings& warnings) {
  PlainGrants grants;
  GANTRY_TRY(add_grants(account.group_perms, true, grants, warnings));
  GANTRY_TRY(add_grants(account.topic_perms, false, grants, warnings));
  const auto default_of = [&](const PlainAclText& given) {
    return actions_of(given.text, given.line, warnings);
  };
  const access::Actions of_topics = default_of(account.default_topic_perm);
  const access::Actions of_groups = default_of(account.default_group_perm);
  // RocketMQ lets every user send message traces.
  const auto traces = grants.try_emplace("Topic:RMQ_SYS_TRACE_TOPIC", of_topics).first;
  traces->second |= access::kPub;

  protocol::AclPolicyInfo custom{"Custom", {}}, by_default{"Default", {}};
  const access::Actions everything = account.admin ? kUse : access::kAll;
  for (const auto& [resource, granted] : grants) {
    custom.rules.push_back(granted == 0 ? make_rule(resource, everything, "Deny")
                                        : make_rule(resource, granted, "Allow"));
    const auto rest = static_cast<access::Actions>(
        (resource.starts_with("Group:") ? of_groups : of_topics) & ~granted);
    if (granted != 0 && rest != 0) by_default.rules.push_back(make_rule(resource, rest, "Deny"));
  }
  for (const auto& [resource, granted] :
       {std::pair("Topic:*", of_topics), std::pair("Group:*", of_groups)}) {
    by_default.rules.push_back(granted == 0 ? make_rule(resource, everything, "Deny")
                                            : make_rule(resource, granted, "Allow"));
    if (account.admin) custom.rules.push_back(make_rule(resource, kManage, "Allow"));
  }
  if (account.admin) {
    custom.rules.push_back(
        make_rule("Cluster:*", access::kUpdate | access::kGet | access::kList, "Allow"));
  }
  return std::vector{std::move(custom), std::move(by_default)};
}

Result<ImportedUsers::Account> account_of(const PlainAclAccount& plain, Warnings& warnings) {
  ImportedUsers::Account account;
  account.user.username = plain.access_key;
  account.user.password = plain.secret_key;
  account.acl.subject = "User:" + plain.access_key;
  // RocketMQ applies an administrator's permissions as soon as it has a single entry.
  const bool is_super = plain.admin && plain.topic_perms.empty() && plain.group_perms.empty();
  account.user.type = is_super ? "Super" : "Normal";
  if (plain.has_white_list) {
    warnings.push_back(fmt::format(
        "whiteRemoteAddress of {}: its clients must sign their requests from there, too",
        plain.access_key));
  }
  if (is_super) return account;
  if (plain.admin) {
    warnings.push_back(
        fmt::format("line {}: {} is an administrator with topicPerms or groupPerms. As in "
                    "RocketMQ, these limit what it may send and consume, so it is not a super user",
                    plain.line, plain.access_key));
  }
  account.acl.policies = GANTRY_TRY(policies_of(plain, warnings));
  return account;
}

}  // namespace

Result<ImportedUsers> parse_plain_acl(std::string_view yaml) {
  const auto file = GANTRY_TRY(read_plain_acl_file(yaml));
  ImportedUsers acl;
  if (file.has_white_list) {
    acl.left_out.emplace_back(
        "globalWhiteRemoteAddresses: clients at these addresses need a user, too");
  }
  std::set<std::string_view> seen;
  for (const PlainAclAccount& plain : file.accounts) {
    auto account = GANTRY_TRY(account_of(plain, acl.left_out));
    if (seen.insert(plain.access_key).second) {
      acl.accounts.push_back(std::move(account));
    } else {
      acl.left_out.push_back(
          fmt::format("line {}: {} has an earlier account, which takes precedence, as in RocketMQ",
                      plain.line, plain.access_key));
    }
  }
  return acl;
}

}  // namespace gantry::cli
