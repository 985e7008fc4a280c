// SPDX-License-Identifier: Apache-2.0
#include "storage/standby_store.h"

#include <fmt/core.h>

#include "replog/key_value_text.h"

namespace gantry::storage {
namespace {

constexpr const char* kSiteFile = "/raft/site";
constexpr const char* kDrillFile = "/raft/drill";

Result<void> check_standby_access(const Parts& parts) {
  const auto text = io::read_file(parts.files, parts.config.store_path_root_dir + kSiteFile);
  if (!text && text.error().code != ErrorCode::kNotFound) return std::unexpected(text.error());
  const std::int64_t required =
      replog::KeyValueText::parse(text.value_or("")).get_int("accessChecks", 0);
  if (parts.log->end().v == 0 || (required & ~access_checks_of(parts.config)) == 0) return {};
  return make_error(ErrorCode::kConflict,
                    "this standby has weaker access control than its primary: compare "
                    "authenticationEnabled, authorizationEnabled and anonymousAllowed");
}

// The primary has all data deleted here: records that it lacks were saved before the installation.
Result<void> empty_standby(Parts& parts) {
  io::FileSystem& files = parts.files;
  GANTRY_TRY(parts.queues.clear());
  GANTRY_TRY(parts.timers.clear());
  GANTRY_TRY(parts.dedup.files().clear());
  GANTRY_TRY(files.remove_recursively(parts.path("keyindex")));
  GANTRY_TRY(files.sync_directory(parts.config.store_path_root_dir));
  for (const std::string& directory : {parts.config.store_path_commit_log, parts.path("raft")}) {
    const auto entries = GANTRY_TRY(files.list(directory));
    for (const io::DirectoryEntry& entry : entries) {
      const std::string& name = entry.name;
      const bool is_log_file =
          name.size() == 20 && name.find_first_not_of("0123456789") == std::string::npos;
      if (is_log_file || name == "checkpoint" || name.starts_with("state-"))
        GANTRY_TRY(files.remove(fmt::format("{}/{}", directory, name)));
    }
    GANTRY_TRY(files.sync_directory(directory));
  }
  return {};
}

}  // namespace

Result<void> prepare_site_role(Parts& parts, const replog::LogOptions& options) {
  const config::BrokerConfig& config = parts.config;
  replog::HardState hard = parts.log->hard_state().state();
  if (!hard.standby) {
    const bool is_new = hard.starts == 0 && parts.log->begin() == parts.log->files_end();
    const bool may_follow =
        !config.site_peer.empty() || config.site_role != config::SiteRole::kPrimary;
    if (!is_new || !may_follow) return {};
    hard.standby.emplace();
    return parts.log->hard_state().save(std::move(hard));
  }
  if (config.site_name.empty()) {
    return make_error(
        ErrorCode::kConflict,
        "this store is a standby, so it needs siteName: promote it before you remove that key");
  }
  if (!hard.standby->is_installing) return {};
  parts.log.reset();
  GANTRY_TRY(empty_standby(parts));
  parts.log = std::make_unique<replog::Log>(parts.loop, parts.files, options, parts.clock);
  GANTRY_TRY(parts.log->open());
  hard.standby->is_installing = false;
  return parts.log->hard_state().save(std::move(hard));
}

Result<void> check_site_role(const Parts& parts, const raft::Membership& membership) {
  const config::BrokerConfig& config = parts.config;
  const replog::HardState& hard = parts.log->hard_state().state();
  if (hard.standby && config.site_role == config::SiteRole::kDrill)
    GANTRY_TRY(io::write_file_atomically(parts.files, config.store_path_root_dir + kDrillFile, ""));
  if (hard.standby) return check_standby_access(parts);
  if (config.site_role == config::SiteRole::kDrill && !membership.origin.empty() &&
      !hard.was_standby && !membership.is_drill()) {
    return make_error(ErrorCode::kConflict, "siteRole is drill, but this store is a primary's");
  }
  if (membership.find(hard.member_uuid) == nullptr) return {};
  const bool is_standby = config.site_role != config::SiteRole::kPrimary;
  const std::string& site = membership.era().site;
  if (!site.empty() && site != config.site_name && (is_standby || !config.site_peer.empty())) {
    return make_error(
        ErrorCode::kConflict,
        fmt::format("siteName is {}, but this store is that of the primary site {}: correct the "
                    "configuration, or begin a standby with an empty store",
                    config.site_name, site));
  }
  if (!is_standby || !site.empty() || hard.was_standby) return {};
  return make_error(
      ErrorCode::kConflict,
      fmt::format(
          "siteRole is standby, but the store in {} has other data: a "
          "standby must begin with an empty store, and a restored set needs siteRole=primary",
          parts.config.store_path_root_dir));
}

bool is_for_drill(io::FileSystem& files, const config::BrokerConfig& config) {
  const auto mark = io::read_file(files, config.store_path_root_dir + kDrillFile);
  return config.site_role == config::SiteRole::kDrill || mark.has_value();
}

std::int64_t access_checks_of(const config::BrokerConfig& config) {
  if (!config.authentication_enabled) return 0;
  return 1 + (config.authorization_enabled ? 2 : 0) + (config.anonymous_allowed ? 0 : 4);
}

Result<void> require_access_checks(io::FileSystem& files, const config::BrokerConfig& config,
                                   std::int64_t checks) {
  return io::write_file_atomically(files, config.store_path_root_dir + kSiteFile,
                                   fmt::format("accessChecks={}\n", checks));
}

}  // namespace gantry::storage
