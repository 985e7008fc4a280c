// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/removed_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "broker/control/replication/raft_peers.h"
#include "logging/log.h"
#include "raft_transport/removal.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("group");

std::string without_last_slash(const std::string& path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

// Rejects a store path that is a symbolic link. Renaming would move only the link, and the new
// store would be created in the link's directory, which may be on another disk.
Result<void> check_directory(const std::string& store) {
  std::error_code unknown;
  if (!std::filesystem::is_symlink(store, unknown)) return {};
  return make_error(ErrorCode::kUnsupported, "storePathRootDir is a symbolic link");
}

void log_that_it_stays(const Error& why) {
  kLog.warn(
      "this is the store of a removed member; it cannot be set aside, so it can only rejoin with "
      "its existing data: {}",
      why.message);
}

}  // namespace

RemovalWatch::RemovalWatch(BrokerContext& context, RaftPeers& peers,
                           std::function<void(std::string path)> removed)
    : context_(context), peers_(peers), removed_(std::move(removed)) {
  peers_.watch(this, [this] { look(); });
}

RemovalWatch::~RemovalWatch() { peers_.unwatch(this); }

void RemovalWatch::look() {
  if (!removed_ || !context_.config.set_removed_store_aside) return;
  // Replace the store only if this member was removed before the process started. If it has caught
  // up or knows a leader, it was removed later.
  const raft::Core& core = context_.storage.replica().core();
  if (core.has_caught_up() || !core.leader().empty()) return;
  const auto membership =
      raft_transport::membership_after_removal(peers_.self(), peers_.trusted_hellos());
  if (!membership) return;
  const auto removed = std::exchange(removed_, nullptr);
  const std::string store = without_last_slash(context_.config.store_path_root_dir);
  for (const Result<void>& check :
       {check_way_back(*membership), check_directory(store), check_capacity()}) {
    if (!check) return log_that_it_stays(check.error());
  }
  removed(store + ".removed-" + core.self());
}

// Checks that raftInitialMembers lists the address of a current member. Otherwise the broker,
// restarted with an empty store, would form a second broker set of the same name.
Result<void> RemovalWatch::check_way_back(const raft::Membership& membership) const {
  const auto leads_there = [&](const std::string& address) {
    const auto hello = peers_.hello_at(address);
    return hello && membership.find(hello->member_uuid) != nullptr;
  };
  const auto is_listed = [&](const std::string& address) {
    return address != peers_.self().address &&
           std::ranges::count(membership.members, address, &raft::Member::address) > 0;
  };
  const std::vector<std::string>& asked = context_.config.raft_initial_members;
  if (std::ranges::any_of(asked, is_listed) || std::ranges::any_of(asked, leads_there)) return {};
  return make_error(ErrorCode::kConflict, "raftInitialMembers lists no member of its broker set");
}

// Checks that the disk has room for a new store beside the old one. A disk that is too full would
// make this broker delete messages early once it leads.
Result<void> RemovalWatch::check_capacity() const {
  const auto space = GANTRY_TRY(context_.files.space(context_.config.store_path_commit_log));
  const replog::Log& log = context_.storage.log();
  std::int64_t log_bytes = log.end() - log.begin();
  for (const raft_transport::Hello& hello : peers_.trusted_hellos()) {
    log_bytes = std::max(log_bytes, std::min(hello.log_bytes, space.total_bytes));
  }
  const std::int64_t needed = log_bytes + 2 * log.file_bytes();
  const int percent = context_.config.disk_max_used_space_ratio;
  const std::int64_t used = space.total_bytes - space.available_bytes;
  if (used + needed <= space.total_bytes / 100 * percent) return {};
  return make_error(ErrorCode::kDiskFull,
                    fmt::format("a second store of {} bytes would fill more than {} % of the disk "
                                "(diskMaxUsedSpaceRatio)",
                                needed, percent));
}

void set_store_aside(io::FileSystem& files, const std::string& store, const std::string& path) {
  if (const auto renamed = files.rename(without_last_slash(store), path); !renamed) {
    return log_that_it_stays(renamed.error());
  }
  ignore_result(files.sync_directory(io::parent_directory(path)),
                "making the new store syncs this directory again");
  kLog.warn(
      "the store of a removed member is set aside, and uses disk space until you delete it path={}",
      path);
}

}  // namespace gantry::broker
