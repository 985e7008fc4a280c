// SPDX-License-Identifier: Apache-2.0
#include "cli/acl/stored_acl.h"

#include <fmt/core.h>

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "json/parse.h"

namespace gantry::cli {
namespace {

// Reads one stored value, and remembers the first invalid field.
class StoredValue {
 public:
  protocol::UserInfo user(const nlohmann::json& stored) {
    return {text(stored, "/username"), text(stored, "/password"),
            name(stored, "/userType", {"Super", "Normal"}),
            stored.contains("userStatus") ? name(stored, "/userStatus", {"enable", "disable"})
                                          : "enable"};
  }

  std::vector<protocol::AclPolicyInfo> policies(const nlohmann::json& stored) {
    std::vector<protocol::AclPolicyInfo> all;
    for (const nlohmann::json& policy : list(stored, "policies")) {
      protocol::AclPolicyInfo one{name(policy, "/policyType", {"Custom", "Default"}), {}};
      for (const nlohmann::json& entry : list(policy, "entries")) one.rules.push_back(rule(entry));
      if (!one.rules.empty()) all.push_back(std::move(one));
    }
    return all;
  }

  std::string text(const nlohmann::json& json, const char* field) {
    std::string found = text_at(json, field);
    if (found.empty()) note(field, "a string");
    return found;
  }

  Result<void> check(std::string_view what) const {
    if (problem_.empty()) return {};
    return make_error(ErrorCode::kInvalidArgument, fmt::format("{}: {}", what, problem_));
  }

 private:
  protocol::AclRuleInfo rule(const nlohmann::json& entry) {
    protocol::AclRuleInfo info{
        resource(entry), {}, {}, name(entry, "/decision", {"Allow", "Deny"})};
    for (const nlohmann::json& action : list(entry, "actions")) {
      info.actions.push_back(
          name({{"action", action.is_number() ? action : nlohmann::json()}}, "/action",
               {"All", "Any", "Pub", "Sub", "Create", "Update", "Delete", "Get", "List"}));
    }
    if (const auto environment = entry.find("environment"); environment != entry.end()) {
      for (const nlohmann::json& source : list(*environment, "sourceIps")) {
        if (!source.is_string()) note("sourceIps", "texts");
        info.source_ips.push_back(source.is_string() ? source.get<std::string>() : "");
      }
    }
    return info;
  }

  std::string resource(const nlohmann::json& entry) {
    std::string kind =
        name(entry, "/resource/resourceType", {"*", "Cluster", "Namespace", "Topic", "Group"});
    if (kind == "*") return kind;
    const std::string match = name(entry, "/resource/resourcePattern", {"any", "name", "prefix"});
    if (match == "any") return kind + ":*";
    return kind + ':' + text(entry, "/resource/resourceName") + (match == "prefix" ? "*" : "");
  }

  // The number 1 stands for the first name.
  std::string name(const nlohmann::json& json, const char* field,
                   std::initializer_list<std::string_view> names) {
    const std::int64_t number = number_at(json, field).value_or(0);
    if (number >= 1 && number <= std::ssize(names)) return std::string(names.begin()[number - 1]);
    note(field, fmt::format("a number from 1 to {}", names.size()));
    return {};
  }

  const nlohmann::json& list(const nlohmann::json& json, const char* field) {
    static const nlohmann::json kNone = nlohmann::json::array();
    const auto found = json.find(field);
    if (found != json.end() && found->is_array()) return *found;
    if (found != json.end() && !found->is_null()) note(field, "a list");
    return kNone;
  }

  void note(std::string_view field, std::string_view expected) {
    if (problem_.empty()) problem_ = fmt::format("expected {} in {}", expected, field);
  }

  std::string problem_;
};

}  // namespace

Result<ImportedUsers> parse_stored_acl(std::span<const std::string> users,
                                       std::span<const std::string> acls) {
  ImportedUsers found;
  for (const std::string& stored : users) {
    StoredValue value;
    protocol::UserInfo user = value.user(parse_json(stored));
    GANTRY_TRY(value.check(fmt::format("user \"{}\"", user.username)));
    found.accounts.push_back({std::move(user), {}});
  }
  for (const std::string& stored : acls) {
    StoredValue value;
    const nlohmann::json json = parse_json(stored);
    const std::string user = value.text(json, "/subject/username");
    protocol::AclInfo acl{"User:" + user, value.policies(json)};
    GANTRY_TRY(value.check(fmt::format("the rules of user \"{}\"", user)));
    const auto account = std::ranges::find_if(
        found.accounts, [&](const ImportedUsers::Account& a) { return a.user.username == user; });
    if (account != found.accounts.end()) {
      account->acl = std::move(acl);
    } else {
      found.left_out.push_back(fmt::format("there are rules for {}, but no such user", user));
    }
  }
  return found;
}

}  // namespace gantry::cli
