// SPDX-License-Identifier: Apache-2.0
#include "replog/file_size.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "logging/log.h"
#include "replog/log_files.h"

namespace gantry::replog {
namespace {

constexpr Logger kLog("replog");
constexpr std::int64_t kFilesWanted = 4;  // with fewer, the disk fills before one can be deleted
constexpr std::int64_t kFilesOfSmallVolume = 8;
constexpr std::int64_t kBlankBytes = 8;  // must fit after the last record of a file

std::int64_t power_of_two_up_to(std::int64_t bytes) {
  return static_cast<std::int64_t>(
      std::bit_floor(static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 1))));
}

std::int64_t power_of_two_from(std::int64_t bytes) {
  return static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(bytes)));
}

// Returns the first positions of the existing files, in ascending order.
std::vector<std::int64_t> positions(io::FileSystem& fs, const std::string& directory) {
  std::vector<std::int64_t> found;
  const auto entries = fs.list(directory);
  if (!entries) return found;
  for (const io::DirectoryEntry& entry : *entries) {
    if (const auto position = parse_position_file_name(entry.name)) found.push_back(*position);
  }
  return found;
}

}  // namespace

std::int64_t default_file_bytes(io::FileSystem& fs, const LogOptions& options, bool is_small) {
  if (const auto stored = stored_file_bytes(fs, options.raft_directory)) return *stored;
  // An Apache RocketMQ store. A single file's length proves nothing: it may be a partial copy.
  const std::vector<std::int64_t> files = positions(fs, options.commit_log_directory);
  if (files.size() > 1) return files[1] - files[0];
  if (!files.empty()) return options.file_bytes;
  const std::int64_t smallest = power_of_two_from(options.record_bytes_max + kBlankBytes);
  constexpr std::int64_t kSmallFileBytes = 64 << 20;
  const std::int64_t wanted =
      is_small ? std::min(options.file_bytes, std::max(kSmallFileBytes, smallest))
               : options.file_bytes;

  if (!io::create_directories_durably(fs, options.commit_log_directory)) return wanted;
  const auto space = fs.space(options.commit_log_directory);
  if (!space || space->total_bytes <= 0) return wanted;
  if (space->total_bytes / wanted >= kFilesWanted) return wanted;
  const std::int64_t fitting =
      std::max(power_of_two_up_to(space->total_bytes / kFilesOfSmallVolume), smallest);
  if (fitting >= wanted) return wanted;
  kLog.info("the volume of {} has {} bytes: its CommitLog files get {} bytes instead of {}",
            options.commit_log_directory, space->total_bytes, fitting, wanted);
  return fitting;
}

}  // namespace gantry::replog
