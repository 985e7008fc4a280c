// SPDX-License-Identifier: Apache-2.0
// gantry profile: manages named connection settings. No command prints a password.
#include <fmt/core.h>

#include <filesystem>
#include <memory>

#include "base/utf8.h"
#include "cli/commands/commands.h"
#include "cli/commands/new_password.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/profiles.h"
#include "cli/common/table.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

struct ProfileOptions {
  std::string name, password_file;
  bool none = false;
};

Outcome list_profiles(Context& context) {
  const auto profiles = GANTRY_TRY(load_profiles(context.env));
  Json list = Json::array();
  Table table(
      {{"CURRENT"}, {"PROFILE"}, {"NAMESERVERS"}, {"USER"}, {"PASSWORD"}, {"TLS"}, {"TLS NAME"}});
  for (const auto& [name, profile] : profiles.by_name) {
    list.push_back({{"name", name},
                    {"namesrv", profile.namesrv},
                    {"user", profile.user},
                    {"hasPassword", !profile.password.empty()},
                    {"tls", profile.tls},
                    {"tlsName", profile.tls_name}});
    table.add({name == profiles.current ? "*" : "", name, profile.namesrv, profile.user,
               profile.password.empty() ? "" : "stored", profile.tls, profile.tls_name});
  }
  if (context.options.json) {
    print_json(context,
               {{"file", profiles.path}, {"current", profiles.current}, {"profiles", list}});
  } else if (list.empty()) {
    context.env.out
        << "There are no profiles. Add one with: gantry profile set NAME --namesrv ADDR\n";
  } else {
    context.env.out << table.text();
  }
  return {};
}

Outcome change_and_list_profiles(Context& context,
                                 const std::function<Outcome(Profiles&)>& change) {
  GANTRY_TRY(change_profiles(context.env, change));
  return list_profiles(context);
}

// Takes only the command line's options, because the variables may describe another cluster.
Outcome edit_profile(Context& context, const std::string& password, Profile& profile) {
  const Profile before = profile;
  if (context.given.contains("--namesrv")) profile.namesrv = context.options.namesrv;
  if (context.given.contains("--user")) profile.user = context.options.user;
  if (context.given.contains("--tls")) profile.tls = context.options.tls;
  if (context.given.contains("--tls-name")) profile.tls_name = context.options.tls_name;
  if (const auto addresses = client::parse_addresses(profile.namesrv); !addresses) {
    return bad_usage("--namesrv: " + addresses.error().message);
  }
  if (!profile.tls.empty() && profile.tls != "system" && profile.tls != "any") {
    std::error_code error;
    profile.tls = std::filesystem::absolute(profile.tls, error).string();
    if (error) return bad_usage("--tls: " + error.message());
  }
  if (!password.empty()) {
    if (profile.user.empty()) return bad_usage("--password-file needs --user");
    profile.password = password;
  } else if (!profile.password.empty() &&
             (profile.namesrv != before.namesrv || profile.user != before.user)) {
    if (!profile.user.empty()) {
      return bad_usage("the stored password belongs to the profile's present NameServers and user",
                       "Supply the password with --password-file, or remove it with --user ''.");
    }
    profile.password.clear();
  }
  return {};
}

Outcome set_profile(Context& context, const ProfileOptions& options) {
  if (!is_profile_name(options.name)) {
    return bad_usage(
        "a profile's name has 1 to 64 letters, digits, '.', '_' or '-', and does not "
        "start with '-'");
  }
  std::expected<std::string, Failure> password;
  if (!options.password_file.empty()) password = new_password(context, options.password_file);
  if (!password) return std::unexpected(password.error());
  if (!is_utf8(*password)) return bad_usage("--password-file: the password is not UTF-8");
  return change_and_list_profiles(context, [&](Profiles& profiles) {
    return edit_profile(context, *password, profiles.by_name[options.name]);
  });
}

Outcome use_profile(Context& context, const ProfileOptions& options) {
  if (options.name.empty() != options.none) return bad_usage("specify either a profile or --none");
  return change_and_list_profiles(context, [&](Profiles& profiles) -> Outcome {
    if (!options.none && !profiles.by_name.contains(options.name)) {
      return profile_not_found(profiles, options.name);
    }
    profiles.current = options.name;
    for (const char* name : {"NAMESRV_ADDR", "GANTRY_PROFILE"}) {
      if (context.env.variable(name).value_or("").empty()) continue;
      context.warn(fmt::format("the variable {} is set and overrides the current profile", name));
    }
    return {};
  });
}

Outcome delete_profile(Context& context, const std::string& name) {
  return change_and_list_profiles(context, [&](Profiles& profiles) -> Outcome {
    if (profiles.by_name.erase(name) == 0) return profile_not_found(profiles, name);
    if (profiles.current == name) profiles.current.clear();
    return {};
  });
}

}  // namespace

void add_profile_commands(Command app, Context& context) {
  const Command family = add_family(app, "profile", "Manage named settings for several clusters");
  auto options = std::make_shared<ProfileOptions>();
  const auto add_name = [&](Command command) {
    return command.add_option("name", options->name, "Name of the profile").type_name("PROFILE");
  };
  add_command(family, context, "list", "List the profiles", "  gantry profile list\n",
              [&context] { return list_profiles(context); });

  Command set = add_command(
      family, context, "set", "Save --namesrv, --user, --tls and --tls-name in a profile",
      "  gantry profile set test --namesrv 10.0.0.1:9876\n"
      "  gantry profile set prod --namesrv mq:9876 --tls ca.pem --user admin --password-file -\n",
      [&context, options] { return set_profile(context, *options); });
  add_name(set).required();
  set.add_option("--password-file", options->password_file,
                 "Store the password on the first line of this file; - is stdin")
      .not_empty()
      .type_name("FILE");

  Command use = add_command(family, context, "use", "Choose the profile that applies by default",
                            "  gantry profile use prod\n"
                            "  gantry profile use --none\n",
                            [&context, options] { return use_profile(context, *options); });
  add_name(use);
  use.add_flag("--none", options->none, "Use no profile by default");

  const Command remove =
      add_command(family, context, "delete", "Delete a profile", "  gantry profile delete test\n",
                  [&context, options] { return delete_profile(context, options->name); });
  add_name(remove).required();
}

}  // namespace gantry::cli
