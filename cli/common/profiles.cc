// SPDX-License-Identifier: Apache-2.0
#include "cli/common/profiles.h"

#include <dirent.h>
#include <fmt/core.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <system_error>

#include "config/source.h"
#include "io/file_system.h"
#include "secrets/secret_text.h"

namespace gantry::cli {
namespace {

struct ProfileField {
  std::string_view name;
  std::string Profile::* member;
};
constexpr auto kProfileFields = std::to_array<ProfileField>({{"namesrv", &Profile::namesrv},
                                                             {"user", &Profile::user},
                                                             {"password", &Profile::password},
                                                             {"tls", &Profile::tls},
                                                             {"tlsName", &Profile::tls_name}});

std::string variable_or_empty(const Environment& environment, const char* name) {
  return environment.variable ? environment.variable(name).value_or("") : "";
}

std::string profiles_path(const Environment& environment) {
  const std::string config = variable_or_empty(environment, "XDG_CONFIG_HOME");
  if (config.starts_with('/')) return config + "/gantry/profiles";
  const std::string home = variable_or_empty(environment, "HOME");
  return home.empty() ? home : home + "/.config/gantry/profiles";
}

std::unexpected<Failure> bad_profile(std::string message, std::string hint = {}) {
  return fail(ExitCode::kFailed, Cause::kBadProfile, std::move(message), std::move(hint));
}

std::unexpected<Failure> profile_io_failed(std::string_view action, const std::string& path) {
  const std::string why = std::generic_category().message(errno);
  return bad_profile(fmt::format("cannot {} {}: {}", action, path, why));
}

Outcome add_profile_entry(Profiles& profiles, const config::Entry& entry) {
  if (entry.key == "current") {
    profiles.current = entry.value;
    return {};
  }
  const std::string name = entry.key.substr(0, entry.key.rfind('.'));
  for (const ProfileField& field : kProfileFields) {
    if (!is_profile_name(name) || entry.key != fmt::format("{}.{}", name, field.name)) continue;
    profiles.by_name[name].*field.member = entry.value;
    return {};
  }
  // The message does not quote the line, which may be part of a password.
  return bad_profile(
      fmt::format("{}:{}: expected the key current, NAME.namesrv, NAME.user, "
                  "NAME.password, NAME.tls or NAME.tlsName",
                  profiles.path, entry.line));
}

Outcome save_profiles(const Profiles& profiles) {
  std::string text;
  if (!profiles.current.empty()) config::append_property(text, "current", profiles.current);
  for (const auto& [name, profile] : profiles.by_name) {
    for (const auto& [key, member] : kProfileFields) {
      if ((profile.*member).empty()) continue;
      config::append_property(text, fmt::format("{}.{}", name, key), profile.*member);
    }
  }
  // config::load_entries() has the same limit.
  if (text.size() > (1U << 20)) return bad_profile(profiles.path + " would exceed 1 MiB");
  std::string temporary = profiles.path + ".XXXXXX";
  const int fd = ::mkstemp(temporary.data());  // with mode 0600
  if (fd < 0) return profile_io_failed("write", profiles.path);
  Outcome outcome;
  errno = ENOSPC;  // A short write sets no error.
  if (::write(fd, text.data(), text.size()) != std::ssize(text) || ::fsync(fd) != 0 ||
      std::rename(temporary.c_str(), profiles.path.c_str()) != 0) {
    outcome = profile_io_failed("write", profiles.path);
    ::unlink(temporary.c_str());
  }
  ::close(fd);
  return outcome;
}

}  // namespace

bool is_profile_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 && !name.starts_with('-') &&
         std::ranges::all_of(name, [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
         });
}

std::unexpected<Failure> profile_not_found(const Profiles& profiles, std::string_view name) {
  return fail(ExitCode::kNotFound, Cause::kBadProfile,
              fmt::format("profile {} does not exist{}", name,
                          profiles.path.empty() ? ": HOME is not set" : " in " + profiles.path),
              "List the profiles with: gantry profile list");
}

std::expected<Profiles, Failure> load_profiles(const Environment& environment) {
  Profiles profiles;
  profiles.path = profiles_path(environment);
  struct stat status{};
  if (::stat(profiles.path.c_str(), &status) != 0) {
    // In containers and under sudo, HOME is often another user's directory.
    if (errno == ENOENT || errno == ENOTDIR || errno == EACCES) return profiles;
    return profile_io_failed("read", profiles.path);
  }
  const auto entries = config::load_entries(profiles.path);
  if (!entries) return bad_profile(entries.error().message);
  for (const config::Entry& entry : *entries) GANTRY_TRY(add_profile_entry(profiles, entry));
  for (const auto& [name, profile] : profiles.by_name) {
    if (const auto addresses = client::parse_addresses(profile.namesrv); !addresses) {
      return bad_profile(
          fmt::format("{}: {}.namesrv: {}", profiles.path, name, addresses.error().message));
    }
    if (profile.password.empty()) continue;
    secrets::forbid_core_files();
    if ((status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
      return bad_profile(profiles.path + " has passwords, and other users can access it",
                         "Restrict it with: chmod 600 " + profiles.path);
    }
  }
  return profiles;
}

Outcome change_profiles(const Environment& environment,
                        const std::function<Outcome(Profiles&)>& change) {
  const std::string path = profiles_path(environment);
  if (path.empty()) return bad_profile("profiles need the variable HOME or XDG_CONFIG_HOME");
  const std::string directory = io::parent_directory(path);
  if (const auto made = io::posix_file_system().create_directories(directory); !made) {
    return bad_profile(made.error().message);
  }
  const auto release = [](DIR* open) { ::closedir(open); };
  const std::unique_ptr<DIR, decltype(release)> lock(::opendir(directory.c_str()), release);
  if (!lock) return profile_io_failed("open", directory);
  // NFS cannot lock a directory and returns EBADF. The file is still replaced atomically there.
  if (::flock(::dirfd(lock.get()), LOCK_EX) != 0 && errno != EBADF) {
    return profile_io_failed("lock", directory);
  }
  auto profiles = GANTRY_TRY(load_profiles(environment));
  GANTRY_TRY(change(profiles));
  return save_profiles(profiles);
}

Outcome apply_profile(Context& context) {
  GlobalOptions& options = context.options;
  const bool is_flag = context.given.contains("--profile");
  if (context.given.contains("--namesrv")) {
    if (is_flag) return bad_usage("--profile and --namesrv both select a cluster; use only one");
    return {};
  }
  const bool has_other_cluster = !variable_or_empty(context.env, "NAMESRV_ADDR").empty();
  if (has_other_cluster && !is_flag) {
    if (options.profile.empty()) return {};
    return bad_usage("GANTRY_PROFILE and NAMESRV_ADDR both select a cluster",
                     "Unset one of them, or choose with --profile or --namesrv.");
  }
  const auto profiles = GANTRY_TRY(load_profiles(context.env));
  if (options.profile.empty()) options.profile = profiles.current;
  if (options.profile.empty()) return {};
  const auto found = profiles.by_name.find(options.profile);
  if (found == profiles.by_name.end()) return profile_not_found(profiles, options.profile);
  const Profile& profile = found->second;
  // If NAMESRV_ADDR is set, the other variables belong to its cluster.
  const auto take = [&](const char* flag, std::string& option, const std::string& value) {
    if (!context.given.contains(flag) && (has_other_cluster || option.empty())) option = value;
  };
  options.namesrv = profile.namesrv;
  take("--user", options.user, profile.user);
  take("--tls", options.tls, profile.tls);
  take("--tls-name", options.tls_name, profile.tls_name);
  if (has_other_cluster || options.password.empty()) {
    options.password = options.user == profile.user ? profile.password : "";
  }
  if (options.user.empty() || !options.password.empty()) return {};
  return bad_usage(
      fmt::format("profile {} has no password for user {}", options.profile, options.user),
      "Store one with `gantry profile set --password-file`, or set GANTRY_PASSWORD without "
      "NAMESRV_ADDR.");
}

}  // namespace gantry::cli
