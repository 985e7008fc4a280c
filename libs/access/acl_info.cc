// SPDX-License-Identifier: Apache-2.0
#include "access/acl_info.h"

#include <utility>

#include "access/address_range.h"
#include "base/ascii.h"

namespace gantry::access {
namespace {

constexpr std::string_view kSubjectPrefix = "User:";
constexpr std::string_view kDefault = "Default", kCustom = "Custom";
constexpr std::string_view kAllow = "Allow", kDeny = "Deny";

std::unexpected<Error> invalid(const std::string& what, const std::string& value,
                               std::string_view expected) {
  return make_error(ErrorCode::kInvalidArgument,
                    what + " '" + value + "': expected " + std::string(expected));
}

Result<Rule> rule_of(const protocol::AclRuleInfo& info) {
  Rule rule;
  auto resource = Resource::parse(info.resource);
  if (!resource) {
    return invalid("resource", info.resource, "*, or Topic:, Group: or Cluster: and a name");
  }
  rule.resource = *std::move(resource);
  for (const std::string& name : info.actions) {
    const Actions action = action_of(name);
    if (action == 0) {
      return invalid("action", name, "All, Pub, Sub, Create, Update, Delete, Get or List");
    }
    rule.actions |= action;
  }
  if (rule.actions == 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the rule for " + info.resource + " has no actions");
  }
  for (const std::string& range : info.source_ips) {
    if (!is_address_range(range)) return invalid("source", range, "an address, or one with /bits");
  }
  rule.sources = info.source_ips;
  rule.allows = equal_ignoring_case(info.decision, kAllow);
  if (!rule.allows && !equal_ignoring_case(info.decision, kDeny)) {
    return invalid("decision", info.decision, "Allow or Deny");
  }
  return rule;
}

}  // namespace

std::string_view user_of_subject(std::string_view subject) {
  if (!subject.starts_with(kSubjectPrefix)) return {};
  return subject.substr(kSubjectPrefix.size());
}

Result<std::vector<Rule>> rules_of(const protocol::AclInfo& info) {
  std::vector<Rule> rules;
  for (const protocol::AclPolicyInfo& policy : info.policies) {
    const bool by_default = equal_ignoring_case(policy.type, kDefault);
    if (!by_default && !policy.type.empty() && !equal_ignoring_case(policy.type, kCustom)) {
      return invalid("policy", policy.type, "Custom or Default");
    }
    for (const protocol::AclRuleInfo& entry : policy.rules) {
      auto rule = GANTRY_TRY(rule_of(entry));
      rule.by_default = by_default;
      rules.push_back(std::move(rule));
    }
  }
  if (rules.empty()) return make_error(ErrorCode::kInvalidArgument, "there are no rules in it");
  return rules;
}

protocol::AclInfo info_of(const User& user) {
  protocol::AclInfo info;
  info.subject = std::string(kSubjectPrefix) + user.name;
  for (const bool by_default : {false, true}) {
    protocol::AclPolicyInfo policy;
    policy.type = by_default ? kDefault : kCustom;
    for (const Rule& rule : user.rules) {
      if (rule.by_default != by_default) continue;
      policy.rules.push_back({rule.resource.text(), names_of(rule.actions), rule.sources,
                              std::string(rule.allows ? kAllow : kDeny)});
    }
    if (!policy.rules.empty()) info.policies.push_back(std::move(policy));
  }
  return info;
}

}  // namespace gantry::access
