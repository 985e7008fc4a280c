// SPDX-License-Identifier: Apache-2.0
// gantry user. Each broker set has its own users, so a command is sent to all of them.
#include <fmt/core.h>

#include <map>
#include <set>

#include "cli/commands/commands.h"
#include "cli/commands/new_password.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/user_change.h"
#include "protocol/access_bodies.h"
#include "protocol/request_headers.h"

namespace gantry::cli {
namespace {

using protocol::UserInfo;

Outcome list_users(Context& context) {
  const auto masters = GANTRY_TRY(context.masters());
  std::map<std::string, std::pair<UserInfo, int>> users;  // with the number of sets that have each
  for (const BrokerNode& node : masters) {
    const auto found = GANTRY_TRY(context.broker(node.address).users());
    for (const UserInfo& user : found) {
      const auto known = users.try_emplace(user.username, user, 0).first;
      ++known->second.second;
    }
  }
  Json list = Json::array();
  Table table({{"USER"}, {"TYPE"}, {"STATUS"}, {"BROKERS", Align::kRight}});
  for (const auto& [name, entry] : users) {
    const auto& [user, brokers] = entry;
    const std::string status = user.status.value_or("") == "disable" ? "disabled" : "enabled";
    table.add({name, user.type.value_or(""), status, std::to_string(brokers)});
    list.push_back({{"user", name},
                    {"type", user.type.value_or("")},
                    {"status", status},
                    {"brokers", brokers}});
  }
  if (context.options.json) {
    print_json(context, {{"users", list}});
  } else {
    context.env.out << table.text();
  }
  return {};
}

struct NewUser {
  std::string name, password_file;
  bool is_super = false;
};

void show_password(Context& context, const NewUser& user, const std::string& password) {
  if (!user.password_file.empty()) return;
  if (context.options.json) {
    print_json(context, {{"user", user.name}, {"password", password}});
  } else {
    context.env.out << fmt::format("{}\n", password);
  }
}

Outcome create_user(Context& context, const NewUser& user) {
  const auto password = GANTRY_TRY(new_password(context, user.password_file));
  UserInfo info{.username = user.name, .password = password, .type = {}, .status = {}};
  info.type = user.is_super ? "Super" : "Normal";
  const auto masters = GANTRY_TRY(context.masters());
  for (const BrokerNode& node : masters) {
    const auto made = context.broker(node.address).create_user(info);
    if (made) continue;
    return fail(made.error(), &node == &masters.front()
                                  ? ""
                                  : fmt::format("The sets before {} have created the user. Give it "
                                                "one password with `gantry user password`",
                                                node.name));
  }
  show_password(context, user, password);
  return {};
}

// Shows the brokers' warnings, such as that an earlier password still works somewhere.
UserChange update_user(Context& context, const UserInfo& user) {
  auto request =
      make_request(protocol::RequestCode::kAuthUpdateUser, protocol::UserHeader{user.username});
  request.body = user.to_json();
  std::set<std::string> warnings;
  return change_user(context, user.username, [&](const BrokerNode& node) -> Result<void> {
    const auto answer = GANTRY_TRY(context.broker(node.address).ask(request));
    const std::string warning = answer.remark.value_or("");
    if (!warning.empty() && warnings.insert(warning).second) context.warn(warning);
    return {};
  });
}

Outcome change_password(Context& context, const NewUser& user) {
  const auto password = GANTRY_TRY(new_password(context, user.password_file));
  const UserInfo info{.username = user.name, .password = password, .type = {}, .status = {}};
  const UserChange change = update_user(context, info);
  if (change.is_applied) show_password(context, user, password);
  return change.outcome;
}

Outcome set_status(Context& context, const std::string& name, const std::string& status) {
  const UserInfo info{.username = name, .password = {}, .type = {}, .status = status};
  return update_user(context, info).outcome;
}

Outcome delete_user(Context& context, const std::string& name, bool yes) {
  GANTRY_TRY(confirm(context, yes, fmt::format("Delete user {} with its rules?", name)));
  const auto remove = [&](const BrokerNode& node) {
    return context.broker(node.address).delete_user(name);
  };
  return change_user(context, name, remove).outcome;
}

void add_name(Command command, std::string& name) {
  command.add_option("user", name, "Name of the user").required().type_name("USER");
}

}  // namespace

void add_user_commands(Command app, Context& context) {
  Command family = add_family(app, "user", "Manage the brokers' users");
  add_command(family, context, "list", "List the users", "  gantry user list\n",
              [&context] { return list_users(context); });

  auto made = std::make_shared<NewUser>();
  Command create =
      add_command(family, context, "create", "Create a user and print its password",
                  "  gantry user create billing\n"
                  "  gantry user create ops --super --password-file /run/secrets/ops\n",
                  [&context, made] { return create_user(context, *made); });
  add_name(create, made->name);
  create.add_flag("--super", made->is_super, "Create a super user, with all permissions");
  create
      .add_option("--password-file", made->password_file,
                  "Read the password from this file's first line (-: stdin)")
      .type_name("FILE");

  auto changed = std::make_shared<NewUser>();
  Command password =
      add_command(family, context, "password", "Reset a user's password and print the new one",
                  "  gantry user password billing\n",
                  [&context, changed] { return change_password(context, *changed); });
  add_name(password, changed->name);
  password
      .add_option("--password-file", changed->password_file,
                  "Read the password from this file's first line (-: stdin)")
      .type_name("FILE");

  for (const bool enable : {true, false}) {
    auto name = std::make_shared<std::string>();
    Command command =
        add_command(family, context, enable ? "enable" : "disable",
                    enable ? "Enable a disabled user" : "Disable a user, keeping its rules",
                    fmt::format("  gantry user {} billing\n", enable ? "enable" : "disable"),
                    [&context, name, enable] {
                      return set_status(context, *name, enable ? "enable" : "disable");
                    });
    add_name(command, *name);
  }

  auto deleted = std::make_shared<std::string>();
  auto yes = std::make_shared<bool>(false);
  Command remove = add_command(
      family, context, "delete", "Delete a user with its rules", "  gantry user delete billing\n",
      [&context, deleted, yes] { return delete_user(context, *deleted, *yes); });
  add_name(remove, *deleted);
  remove.add_flag("-y,--yes", *yes, "Skip the confirmation prompt");
}

}  // namespace gantry::cli
