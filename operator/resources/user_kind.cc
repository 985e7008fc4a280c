// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/user_kind.h"

#include <algorithm>
#include <vector>

#include "access/acl_info.h"
#include "json/fields.h"
#include "kube/secrets.h"
#include "secrets/secret_text.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

std::string secret_of(const CustomResource& resource) { return resource.name + "-gantry-user"; }

Json list_in(const Json& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_array() ? *found : Json::array();
}

std::vector<std::string> texts_in(const Json& json, const char* key) {
  std::vector<std::string> texts;
  for (const Json& item : list_in(json, key)) texts.push_back(text_at(item, ""));
  return texts;
}

Result<access::User> wanted_user(const std::string& name, const Json& spec) {
  access::User user{.name = name,
                    .password = text_at(spec, "/password"),
                    .enabled = flag_at(spec, "/enabled").value_or(true),
                    .rules = {}};
  protocol::AclPolicyInfo policy;
  for (const Json& rule : list_in(spec, "rules")) {
    policy.rules.push_back({text_at(rule, "/resource"), texts_in(rule, "actions"),
                            texts_in(rule, "sources"), text_at(rule, "/decision")});
  }
  if (policy.rules.empty()) return user;
  user.rules = GANTRY_TRY(access::rules_of({.subject = {}, .policies = {policy}}));
  return user;
}

// Deletes allow rules first, so that nothing that was denied becomes allowed in between.
Result<void> delete_other_rules(client::Broker& leader, const access::User& known,
                                const access::User& wanted) {
  const std::string subject = access::info_of(known).subject;
  for (const bool allows : {true, false}) {
    for (const access::Rule& rule : known.rules) {
      const bool stays = !rule.by_default && std::ranges::count(wanted.rules, rule.resource,
                                                                &access::Rule::resource) > 0;
      if (stays || rule.allows != allows) continue;
      GANTRY_TRY(leader.delete_rules(subject, rule.resource.text(), rule.by_default));
    }
  }
  return {};
}

}  // namespace

const kube::ObjectKind& UserKind::object() const {
  static const kube::ObjectKind kind{
      .api_version = kApiVersion, .kind = "GantryUser", .plural = "gantryusers"};
  return kind;
}

Result<Json> UserKind::complete(const CustomResource& resource, const std::string& name,
                                bool dry_run) {
  if (!secured_) {
    return make_error(ErrorCode::kUnsupported,
                      "this cluster has no access control: set security.enabled=true in its chart");
  }
  const auto password = GANTRY_TRY(password_of(resource, name, secrets::random_secret(), dry_run));
  Result<Json> spec(std::in_place, resource.spec);
  (*spec)["password"] = password;
  return spec;
}

// A new password would lock out the user's running clients.
Result<void> UserKind::inherit(const CustomResource& resource, const std::string& name) {
  for (const auto& [set, users] : known_) {
    const access::User* const user = find(set, name);
    if (user == nullptr || user->is_super || user->password.empty()) continue;
    GANTRY_TRY(password_of(resource, name, user->password, false));
    break;
  }
  return {};
}

Result<std::string> UserKind::password_of(const CustomResource& resource, const std::string& name,
                                          const std::string& password, bool dry_run) {
  const std::string secret = secret_of(resource);
  auto found = kube::read_secret(client_, resource.name_space, secret);
  if (found) {
    if (!found->values["password"].empty()) return found->values["password"];
    return make_error(ErrorCode::kInvalidArgument,
                      "Secret " + secret + ": expected the key password");
  }
  if (!found.error().is_status(404))
    return make_error(ErrorCode::kUnavailable, found.error().describe());
  if (dry_run) return password;
  const kube::ObjectReference owner{.name = resource.name,
                                    .name_space = resource.name_space,
                                    .uid = resource.uid,
                                    .api_version = kApiVersion,
                                    .kind = object().kind};
  const auto made = kube::create_secret(
      client_, {resource.name_space, secret, {{"username", name}, {"password", password}}, owner});
  if (!made) return make_error(ErrorCode::kUnavailable, made.error().describe());
  if (!*made)
    return make_error(ErrorCode::kBusy, "another client has just created Secret " + secret);
  return password;
}

Result<void> UserKind::look(client::Broker& leader, const std::string& set) {
  const auto users = GANTRY_TRY(leader.users());
  const auto acls = GANTRY_TRY(leader.rules());
  auto& known = known_[set];
  known.clear();
  for (const protocol::UserInfo& user : users) {
    known[user.username] = {.name = user.username,
                            .password = user.password.value_or(""),
                            .is_super = user.type == "Super",
                            .enabled = user.status != "disable",
                            .rules = {}};
  }
  for (const protocol::AclInfo& acl : acls) {
    auto rules = GANTRY_TRY(access::rules_of(acl));
    const auto user = known.find(std::string(access::user_of_subject(acl.subject)));
    if (user != known.end()) user->second.rules = std::move(rules);
  }
  return {};
}

const access::User* UserKind::find(const std::string& set, const std::string& name) const {
  const auto users = known_.find(set);
  if (users == known_.end()) return nullptr;
  const auto user = users->second.find(name);
  return user == users->second.end() ? nullptr : &user->second;
}

Finding UserKind::compare(const std::string& set, const std::string& name, const Json& spec) const {
  using enum Finding::Is;
  const auto wanted = wanted_user(name, spec);
  if (!wanted) return {kImpossible, wanted.error().message};
  const access::User* const known = find(set, name);
  if (known == nullptr) return {.is = kMissing};
  if (known->is_super)
    return {kImpossible, name + " is a super user, which no resource may manage"};
  if (known->password != wanted->password) return {kDifferent, "another password"};
  if (known->enabled != wanted->enabled)
    return {kDifferent, known->enabled ? "enabled" : "disabled"};
  if (!std::ranges::is_permutation(known->rules, wanted->rules)) return {kDifferent, "other rules"};
  return {};
}

// Adds new rules before deleting old ones, so clients never lose access that both allow.
Result<void> UserKind::put(client::Broker& leader, const std::string& set, const std::string& name,
                           const Json& spec) {
  const auto wanted = GANTRY_TRY(wanted_user(name, spec));
  const access::User* const known = find(set, name);
  const protocol::UserInfo user{name, wanted.password, "Normal",
                                wanted.enabled ? "enable" : "disable"};
  GANTRY_TRY(known == nullptr ? leader.create_user(user) : leader.update_user(user));
  if (!wanted.rules.empty()) GANTRY_TRY(leader.put_rules(access::info_of(wanted)));
  return known == nullptr ? Result<void>() : delete_other_rules(leader, *known, wanted);
}

Result<void> UserKind::disable(client::Broker& leader, const std::string& set,
                               const std::string& name) {
  const access::User* const known = find(set, name);
  if (known == nullptr || known->is_super || !known->enabled) return {};
  return leader.update_user({name, known->password, "Normal", "disable"});
}

// Keeps a user that an administrator has made a super user.
Result<void> UserKind::remove(client::Broker& leader, const std::string& name) {
  for (const auto& [set, users] : known_) {
    if (const access::User* user = find(set, name); user != nullptr && user->is_super) return {};
  }
  return leader.delete_user(name);
}

ManagedKind::Besides UserKind::look_after(const CustomResource& resource,
                                          const std::string& /*name*/,
                                          const std::vector<BrokerSet>& /*sets*/,
                                          const std::stop_token& /*stop*/) {
  return {.more = {{"secret", secret_of(resource)}}};
}

}  // namespace gantry::ops
