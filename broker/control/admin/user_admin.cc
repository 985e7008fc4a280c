// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/user_admin.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "access/acl_info.h"
#include "protocol/queue_names.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

constexpr std::string_view kSuper = "Super", kNormal = "Normal";
constexpr std::string_view kEnabled = "enable", kDisabled = "disable";
constexpr std::size_t kNameBytesMax = 255;

std::unexpected<Refusal> not_permitted(std::string why, Cause cause = Cause::kBadUserChange) {
  return refuse(ResponseCode::kNoPermission, cause, std::move(why));
}

// Parses the field named `what` as a boolean. `yes` and `no` are the words for true and false.
std::expected<std::optional<bool>, Refusal> either(std::string_view what,
                                                   const std::optional<std::string>& text,
                                                   std::string_view yes, std::string_view no) {
  if (!text || text->empty()) return std::nullopt;
  if (*text == yes) return true;
  if (*text == no) return false;
  return refuse(ResponseCode::kInvalidParameter, Cause::kBadUserChange,
                fmt::format("{} '{}': expected {} or {}", what, *text, yes, no));
}

std::expected<state::UserChange, Refusal> change_of(const protocol::UserInfo& user) {
  const bool is_name = !user.username.empty() && user.username.size() <= kNameBytesMax &&
                       std::ranges::none_of(user.username, [](char c) {
                         return static_cast<unsigned char>(c) <= ' ';
                       });
  if (!is_name) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kBadUserChange,
                  fmt::format("username '{}': expected 1 to {} characters without whitespace",
                              user.username, kNameBytesMax));
  }
  const auto is_super = GANTRY_TRY(either("userType", user.type, kSuper, kNormal));
  const auto enabled = GANTRY_TRY(either("userStatus", user.status, kEnabled, kDisabled));
  state::UserChange change{.name = user.username, .is_super = is_super, .enabled = enabled};
  if (user.password && !user.password->empty()) change.password = user.password;
  return change;
}

const access::User* find(const BrokerContext& context, std::string_view name) {
  return context.storage.state().users().find(name);
}

// `wording` must be RocketMQ's exact error text, because tools match on it.
std::unexpected<Refusal> no_such_user(std::string_view name,
                                      std::string_view wording = "The subject is not exist.") {
  return not_permitted(fmt::format("{} (there is no user {})", wording, name));
}

constexpr std::string_view kOnlySupers =
    "only super users may create, update and delete super users";

}  // namespace

void create_user(BrokerContext& context, const protocol::UserInfo& user, bool by_super,
                 Arrival arrival, WhenDone done) {
  auto change = change_of(user);
  if (!change) return done(std::unexpected(std::move(change).error()));
  if (change->is_super.value_or(false) && !by_super) {
    return done(refuse(ResponseCode::kSystemError, Cause::kNotAllowed, std::string(kOnlySupers)));
  }
  if (!change->password) return done(not_permitted("the user has no password"));
  if (const access::User* const known = find(context, change->name)) {
    const bool is_equal = known->is_super == change->is_super.value_or(false) &&
                          known->enabled == change->enabled.value_or(true) &&
                          known->password == *change->password;
    if (is_equal && arrival == Arrival::kForwarded) return done({});
    return done(
        not_permitted(fmt::format("The user is existed: user {} already exists", change->name)));
  }
  change->is_new = true;
  context.storage.proposals().change_user(*change, when_applied(std::move(done)));
}

void update_user(BrokerContext& context, const ConfiguredUsers& configured,
                 const protocol::UserInfo& user, bool by_super, WhenUserUpdated done) {
  const auto change = change_of(user);
  if (!change) return done(std::unexpected(change.error()));
  if (change->is_super.value_or(false) && !by_super) {
    return done(refuse(ResponseCode::kSystemError, Cause::kNotAllowed, std::string(kOnlySupers)));
  }
  const access::User* const known = find(context, change->name);
  if (known == nullptr) return done(no_such_user(change->name, "The user is not exist"));
  if (known->is_super && !by_super)
    return done(not_permitted(std::string(kOnlySupers), Cause::kNotAllowed));
  if (auto revokes = configured.check_update(*known, *change); !revokes)
    return done(std::unexpected(std::move(revokes).error()));
  context.storage.proposals().change_user(
      *change, when_applied([done = std::move(done),
                             warning = configured.warning_after(*change)](Verdict applied) mutable {
        if (!applied) return done(std::unexpected(std::move(applied).error()));
        done(std::move(warning));
      }));
}

void delete_user(BrokerContext& context, const ConfiguredUsers& configured, std::string_view name,
                 bool by_super, WhenDone done) {
  if (name.empty()) return done(not_permitted("username can not be blank"));
  const access::User* const known = find(context, name);
  if (known != nullptr && known->is_super && !by_super)
    return done(not_permitted(std::string(kOnlySupers), Cause::kNotAllowed));
  if (auto revokes = configured.check_deletion(name); !revokes) return done(std::move(revokes));
  if (known == nullptr) return done({});
  context.storage.proposals().delete_user(name, when_applied(std::move(done)));
}

std::vector<protocol::UserInfo> users(const BrokerContext& context, std::string_view filter,
                                      bool by_super) {
  std::vector<protocol::UserInfo> found;
  for (const auto& [name, user] : context.storage.state().users().all()) {
    if (!name.contains(filter)) continue;
    protocol::UserInfo info{.username = name,
                            .password = std::nullopt,
                            .type = std::string(user.is_super ? kSuper : kNormal),
                            .status = std::string(user.enabled ? kEnabled : kDisabled)};
    if (by_super) info.password = user.password;
    found.push_back(std::move(info));
  }
  return found;
}

void put_rules(BrokerContext& context, const ConfiguredUsers& configured,
               const protocol::AclInfo& acl, WhenDone done) {
  const std::string_view user = access::user_of_subject(acl.subject);
  const access::User* const known = find(context, user);
  if (known == nullptr)
    return done(no_such_user(user, fmt::format("The subject of User:{} is not exist.", user)));
  auto rules = access::rules_of(acl);
  if (!rules) return done(not_permitted(std::move(rules).error().message));
  for (const access::Rule& rule : *rules) {
    const std::string& name = rule.resource.name;
    if (rule.allows) continue;
    if (auto denies = configured.check_denial(*known); !denies) return done(std::move(denies));
    if (rule.resource.kind != access::Kind::kTopic) continue;
    if (!protocol::is_retry_topic(name) && !protocol::is_lite_queue(name)) continue;
    return done(not_permitted(
        fmt::format("denying {} would have no effect: deny its {} instead", rule.resource.text(),
                    protocol::is_retry_topic(name) ? "group" : "parent topic")));
  }
  context.storage.proposals().change_rules({.user = std::string(user), .put = *std::move(rules)},
                                           when_applied(std::move(done)));
}

void delete_rules(BrokerContext& context, std::string_view subject, std::string_view policy,
                  std::string_view resource, Arrival arrival, WhenDone done) {
  const std::string_view name = access::user_of_subject(subject);
  const access::User* const user = find(context, name);
  if (user == nullptr) return done(no_such_user(name));
  if (user->rules.empty()) {
    if (arrival == Arrival::kForwarded) return done({});
    return done(not_permitted(fmt::format("The acl is not exist. (user {} has no rules)", name)));
  }
  state::RulesChange change{.user = std::string(name)};
  if (resource.empty()) {
    change.remove_all = true;
  } else {
    auto parsed = access::Resource::parse(resource);
    if (!parsed) return done(not_permitted(fmt::format("'{}' is not a valid resource", resource)));
    change.remove = {*std::move(parsed), policy == "Default"};
  }
  context.storage.proposals().change_rules(change, when_applied(std::move(done)));
}

std::vector<protocol::AclInfo> rules(const BrokerContext& context, std::string_view subject_filter,
                                     std::string_view resource_filter) {
  std::vector<protocol::AclInfo> found;
  for (const auto& [name, user] : context.storage.state().users().all()) {
    access::User shown = user;
    std::erase_if(shown.rules, [&](const access::Rule& rule) {
      return !rule.resource.text().contains(resource_filter);
    });
    if (shown.rules.empty()) continue;
    protocol::AclInfo info = access::info_of(shown);
    if (info.subject.contains(subject_filter)) found.push_back(std::move(info));
  }
  return found;
}

std::expected<protocol::AclInfo, Refusal> rules_of(const BrokerContext& context,
                                                   std::string_view subject) {
  const std::string_view name = access::user_of_subject(subject);
  const access::User* const user = find(context, name);
  if (user == nullptr) return no_such_user(name);
  return access::info_of(*user);
}

}  // namespace gantry::broker
