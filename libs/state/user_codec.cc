// SPDX-License-Identifier: Apache-2.0
// Users and their rules in their Protobuf form.
#include <fmt/core.h>

#include <utility>

#include "state.pb.h"
#include "state/proto_codec.h"

namespace gantry::state {
namespace {

void rule_to_proto(const access::Rule& in, proto::AccessRule& out) {
  out.set_resource(in.resource.text());
  out.set_actions(in.actions);
  for (const std::string& source : in.sources) out.add_sources(source);
  out.set_denies(!in.allows);
  out.set_by_default(in.by_default);
}

Result<access::Resource> resource_of(const std::string& text) {
  auto resource = access::Resource::parse(text);
  if (resource) return *std::move(resource);
  return make_error(ErrorCode::kCorrupt,
                    fmt::format("a rule is for '{}', which is not a resource", text));
}

Result<access::Rule> rule_from_proto(const proto::AccessRule& in) {
  access::Rule rule;
  rule.resource = GANTRY_TRY(resource_of(in.resource()));
  rule.actions = static_cast<access::Actions>(in.actions());
  rule.sources = {in.sources().begin(), in.sources().end()};
  rule.allows = !in.denies();
  rule.by_default = in.by_default();
  return rule;
}

}  // namespace

void to_proto(const access::User& in, proto::User& out) {
  out.set_name(in.name);
  out.set_password(in.password);
  out.set_is_super(in.is_super);
  out.set_disabled(!in.enabled);
  for (const access::Rule& rule : in.rules) rule_to_proto(rule, *out.add_rules());
}

Result<access::User> from_proto(const proto::User& in) {
  access::User user{in.name(), in.password(), in.is_super(), !in.disabled(), {}};
  if (user.name.empty()) return make_error(ErrorCode::kCorrupt, "a user has no name");
  for (const proto::AccessRule& entry : in.rules()) {
    user.rules.push_back(GANTRY_TRY(rule_from_proto(entry)));
  }
  return user;
}

void to_proto(const UserChange& in, proto::ChangeUser& out) {
  out.set_name(in.name);
  if (in.password) out.set_password(*in.password);
  if (in.is_super) out.set_is_super(*in.is_super);
  if (in.enabled) out.set_disabled(!*in.enabled);
  out.set_is_new(in.is_new);
}

Result<UserChange> from_proto(const proto::ChangeUser& in) {
  UserChange change;
  change.name = in.name();
  if (change.name.empty()) return make_error(ErrorCode::kCorrupt, "a user has no name");
  if (in.has_password()) change.password = in.password();
  if (in.has_is_super()) change.is_super = in.is_super();
  if (in.has_disabled()) change.enabled = !in.disabled();
  change.is_new = in.is_new();
  return change;
}

void to_proto(const RulesChange& in, proto::ChangeRules& out) {
  out.set_user(in.user);
  for (const access::Rule& rule : in.put) rule_to_proto(rule, *out.add_put());
  out.set_remove_all(in.remove_all);
  if (!in.remove) return;
  out.set_remove(in.remove->resource.text());
  out.set_remove_default(in.remove->by_default);
}

Result<RulesChange> from_proto(const proto::ChangeRules& in) {
  RulesChange change{.user = in.user()};
  change.remove_all = in.remove_all();
  if (in.has_remove()) {
    auto resource = GANTRY_TRY(resource_of(in.remove()));
    change.remove = RulesChange::Which{std::move(resource), in.remove_default()};
  }
  for (const proto::AccessRule& entry : in.put()) {
    change.put.push_back(GANTRY_TRY(rule_from_proto(entry)));
  }
  return change;
}

}  // namespace gantry::state
