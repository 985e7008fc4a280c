// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <set>

#include "cli/migrate/steps.h"
#include "cli/run.h"
#include "protocol/access_bodies.h"

namespace gantry::cli {
namespace {

struct MigratedUser {
  protocol::UserInfo info;
  protocol::AclInfo acl{};
};
using MigratedUsers = std::map<std::string, MigratedUser>;

// Returns the rules in a form that does not depend on their order.
std::set<std::string> rule_lines(const protocol::AclInfo& acl) {
  std::set<std::string> lines;
  for (const protocol::AclPolicyInfo& policy : acl.policies) {
    for (protocol::AclRuleInfo rule : policy.rules) {
      std::ranges::sort(rule.actions);
      std::ranges::sort(rule.source_ips);
      lines.insert(fmt::format("{} {} {} {} {}", policy.type == "Default", rule.resource,
                               rule.decision, fmt::join(rule.actions, ","),
                               fmt::join(rule.source_ips, ",")));
    }
  }
  return lines;
}

bool is_same_login(const protocol::UserInfo& a, const protocol::UserInfo& b) {
  return a.type == b.type && a.status.value_or("enable") == b.status.value_or("enable") &&
         (!a.password || !b.password || a.password == b.password);
}

bool stores_users(const MigrationSet& set) {
  return set.is_gantry || !set.settings.value("authenticationMetadataProvider").empty() ||
         set.settings.is_on("authenticationEnabled");
}

Result<MigratedUsers> read_users(const Migration& migration, const MigrationSet& set) {
  MigratedUsers all;
  if (!stores_users(set)) return all;
  client::Broker broker = migration.broker(set);
  const auto users = GANTRY_TRY(broker.users());
  for (const protocol::UserInfo& listed : users) {
    if (migration.ignores(NameKind::kUser, listed.username)) continue;
    auto user = GANTRY_TRY(broker.user(listed.username));
    all["User:" + listed.username].info = std::move(user);
  }
  const auto rules = broker.rules();
  if (!rules && (set.is_gantry || set.settings.is_on("authorizationEnabled")))
    return std::unexpected(rules.error());
  for (const protocol::AclInfo& acl : rules.value_or(std::vector<protocol::AclInfo>())) {
    if (all.contains(acl.subject)) all[acl.subject].acl = acl;
  }
  return all;
}

// Users are copied before topics. After that, a missing user or rule may have been revoked.
bool may_create_users(const Migration& migration, const MigrationSet& target) {
  const auto shares_a_topic = [&](const MigrationSet& source) {
    return std::ranges::any_of(
        source.topics, [&](const auto& topic) { return target.topics.contains(topic.first); });
  };
  return migration.options.copies_users || std::ranges::none_of(migration.sources, shares_a_topic);
}

std::unexpected<Error> users_differ(const MigrationSet& set,
                                    const std::vector<std::string>& differences) {
  return migration_refused(
      fmt::format("the users of {} are not those of the other brokers: {}. Make them equal, "
                  "create what is missing with --copy-users, or add --ignore USER",
                  set.name, fmt::join(differences, ", ")));
}

std::vector<std::string> user_differences(const MigratedUsers& wanted,
                                          const MigratedUsers& existing, bool may_create) {
  std::vector<std::string> differences;
  for (const auto& [subject, user] : wanted) {
    const auto there = existing.find(subject);
    if (there == existing.end()) {
      if (!may_create || !user.info.password)
        differences.push_back(user.info.username + " is missing");
    } else if (!is_same_login(user.info, there->second.info)) {
      differences.push_back(user.info.username + " has another password, type or status");
    } else if (const auto rules = rule_lines(there->second.acl);
               rules != rule_lines(user.acl) && !(may_create && rules.empty())) {
      differences.push_back(user.info.username + " has other rules");
    }
  }
  for (const auto& [subject, user] : existing) {
    if (!wanted.contains(subject)) differences.push_back(user.info.username + " exists only there");
  }
  return differences;
}

Result<MigratedUsers> read_agreeing_users(const Migration& migration, const MigratedUsers& wanted,
                                          const MigrationSet& target) {
  auto existing = read_users(migration, target);
  if (!existing) return existing;
  const auto differences = user_differences(wanted, *existing, may_create_users(migration, target));
  if (!differences.empty()) return users_differ(target, differences);
  return existing;
}

Result<void> create_users(const Migration& migration, const MigratedUsers& wanted,
                          const MigrationSet& target) {
  auto existing = GANTRY_TRY(read_agreeing_users(migration, wanted, target));
  client::Broker broker = migration.broker(target);
  for (const auto& [subject, user] : wanted) {
    const bool is_new = !existing.contains(subject);
    const bool lacks_rules = rule_lines(existing[subject].acl) != rule_lines(user.acl);
    if (is_new) GANTRY_TRY(broker.create_user(user.info));
    if (lacks_rules) GANTRY_TRY(broker.put_rules(user.acl));
    if (is_new || lacks_rules)
      migration.say(fmt::format("{}: copied user {}", target.name, user.info.username));
  }
  return {};
}

// ACL 1.0 has no request that lists its secrets.
Result<void> import_acl_file(const Migration& migration) {
  const std::string& file = migration.options.acl_file;
  if (file.empty()) {
    const auto has_users = [&](const MigrationSet& target) {
      const auto rules = migration.broker(target).rules();
      return rules && !rules->empty();
    };
    if (migration.options.is_back || std::ranges::all_of(migration.targets, has_users)) return {};
    for (const MigrationSet& source : migration.sources) {
      if (!source.settings.is_on("aclEnable") || stores_users(source)) continue;
      return migration_refused(source.name +
                               " has aclEnable=true; name its plain_acl.yml with --acl-file");
    }
    return {};
  }
  const Environment& own = migration.context.env;
  Environment quiet{.in = own.in, .out = own.err, .err = own.err, .stop = own.stop};
  for (const MigrationSet& target : migration.targets) {
    if (run_within(migration.context, {"acl", "import", file, "--broker", target.name}, quiet) !=
        0) {
      return migration_refused("the users of " + file + " were not imported");
    }
  }
  return {};
}

}  // namespace

Result<client::Names> user_names(const Migration& migration) {
  client::Names names;
  for (const auto* side : {&migration.sources, &migration.targets}) {
    for (const MigrationSet& set : *side) {
      if (!stores_users(set)) continue;
      const auto users = GANTRY_TRY(migration.broker(set).users());
      for (const protocol::UserInfo& user : users) names.insert(user.username);
    }
  }
  return names;
}

Result<void> copy_users(Migration& migration) {
  GANTRY_TRY(import_acl_file(migration));
  MigratedUsers wanted;
  for (const MigrationSet& source : migration.sources) {
    const auto users = GANTRY_TRY(read_users(migration, source));
    if (&source == &migration.sources.front()) wanted = users;
    const auto differences = user_differences(wanted, users, false);
    if (!differences.empty()) return users_differ(source, differences);
  }
  if (wanted.empty()) return {};
  for (const MigrationSet& target : migration.targets) {
    if (stores_users(target)) GANTRY_TRY(read_agreeing_users(migration, wanted, target));
  }
  for (const MigrationSet& target : migration.targets) {
    if (stores_users(target)) GANTRY_TRY(create_users(migration, wanted, target));
  }
  return {};
}

}  // namespace gantry::cli
