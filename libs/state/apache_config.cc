// SPDX-License-Identifier: Apache-2.0
#include "state/apache_config.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "protocol/static_topic.h"

namespace gantry::state {
namespace {

constexpr std::string_view kTopicsFile = "topics.json";
constexpr std::string_view kGroupsFile = "subscriptionGroup.json";
constexpr std::string_view kOffsetsFile = "consumerOffset.json";
constexpr std::string_view kLmqOffsetsFile = "lmqConsumerOffset.json";  // with enableLmq=true
constexpr std::string_view kDelayFile = "delayOffset.json";
constexpr std::string_view kRequestModeFile = "messageRequestMode.json";
constexpr std::string_view kMappingFile = "topicQueueMapping.json";
constexpr std::string_view kBackupSuffix = ".bak";

using Parse = Result<void> (*)(std::string_view text, ImportedState& out);

// Returns true if the file was parsed into `out`, and false if it is missing or empty.
Result<bool> parse_file(io::FileSystem& fs, const std::string& path, Parse parse,
                        ImportedState& out) {
  auto text = io::read_file(fs, path);
  if (!text && text.error().code == ErrorCode::kNotFound) return false;
  if (!text) return std::unexpected(std::move(text).error());
  if (text->empty()) return false;
  ImportedState parsed = out;  // so that a corrupt file leaves `out` unchanged
  if (auto result = parse(*text, parsed); !result) {
    return make_error(ErrorCode::kCorrupt, fmt::format("{}: {}", path, result.error().message));
  }
  out = std::move(parsed);
  return true;
}

Result<void> read_with_backup(io::FileSystem& fs, const std::string& path, Parse parse,
                              ApacheConfig& out) {
  const std::string backup = path + std::string(kBackupSuffix);
  auto main_file = parse_file(fs, path, parse, out.state);
  if (main_file && *main_file) return {};
  if (!main_file && main_file.error().code != ErrorCode::kCorrupt) {
    return std::unexpected(std::move(main_file).error());
  }
  const std::string why = main_file
                              ? fmt::format("{} is missing or empty", path)
                              : fmt::format("{} is corrupt ({})", path, main_file.error().message);
  auto backup_file = parse_file(fs, backup, parse, out.state);
  if (backup_file && *backup_file) {
    out.notes.push_back(fmt::format("{}; {} was used instead", why, backup));
    return {};
  }
  if (main_file && backup_file) {
    out.notes.push_back(fmt::format("{} and so is its .bak; taken as empty", why));
    return {};
  }
  if (backup_file) return make_error(ErrorCode::kCorrupt, fmt::format("{}; no .bak", why));
  return make_error(backup_file.error().code,
                    fmt::format("{}; its .bak is no help: {}", why, backup_file.error().message));
}

Result<void> write_with_backup(io::FileSystem& fs, const std::string& path,
                               const std::string& text) {
  auto previous = io::read_file(fs, path);
  if (!previous && previous.error().code != ErrorCode::kNotFound) {
    return std::unexpected(std::move(previous).error());
  }
  if (previous && !previous->empty()) {
    GANTRY_TRY(io::write_file_atomically(fs, path + std::string(kBackupSuffix), *previous));
  }
  return io::write_file_atomically(fs, path, text);
}

std::string in(const std::string& directory, std::string_view file) {
  return directory + "/" + std::string(file);
}

// Apache RocketMQ has two offset files, and enableLmq selects one. If both exist, use the newer.
Result<void> read_offsets(io::FileSystem& fs, const std::string& directory, ApacheConfig& out) {
  const std::string plain = in(directory, kOffsetsFile);
  const std::string lmq = in(directory, kLmqOffsetsFile);
  const auto has_lmq = GANTRY_TRY(fs.exists(lmq));
  const auto has_plain = GANTRY_TRY(fs.exists(plain));
  if (!has_lmq) return read_with_backup(fs, plain, parse_consumer_offset_json, out);
  ApacheConfig of_lmq;
  GANTRY_TRY(read_with_backup(fs, lmq, parse_consumer_offset_json, of_lmq));
  if (has_plain) {
    ApacheConfig of_plain;
    GANTRY_TRY(read_with_backup(fs, plain, parse_consumer_offset_json, of_plain));
    const bool plain_is_newer =
        of_plain.state.offsets_version.timestamp_ms > of_lmq.state.offsets_version.timestamp_ms;
    if (plain_is_newer) of_lmq = std::move(of_plain);
    out.notes.push_back(fmt::format("{} is used: it is newer than {}", plain_is_newer ? plain : lmq,
                                    plain_is_newer ? lmq : plain));
  }
  std::ranges::move(of_lmq.notes, std::back_inserter(out.notes));
  out.state.offsets_version = of_lmq.state.offsets_version;
  out.state.offsets = std::move(of_lmq.state.offsets);
  return {};
}

Result<void> read_mappings(io::FileSystem& fs, const std::string& path, ImportedState& out) {
  const auto text = io::read_file(fs, path);
  if (!text && text.error().code != ErrorCode::kNotFound) return std::unexpected(text.error());
  if (!text || text->empty()) return {};
  const auto file = protocol::TopicQueueMappingFile::from_json(*text);
  if (!file) return make_error(ErrorCode::kCorrupt, path + ": " + file.error().message);
  for (protocol::TopicConfig& topic : out.topics) {
    const auto detail = file->topics.find(topic.topic_name);
    if (detail == file->topics.end()) continue;
    auto fixed = detail->second.fixed_mapping();
    if (!fixed) return make_error(fixed.error().code, path + ": " + fixed.error().message);
    topic.mapping = protocol::SharedQueueMapping(*std::move(fixed));
  }
  return {};
}

Result<void> write_mappings(io::FileSystem& fs, const std::string& path, const std::string& text) {
  if (!text.empty()) return write_with_backup(fs, path, text);
  const auto had_some = GANTRY_TRY(fs.exists(path));
  if (!had_some) return {};
  return write_with_backup(fs, path, protocol::TopicQueueMappingFile().to_json());
}

}  // namespace

Result<ApacheConfig> read_apache_config(io::FileSystem& fs, const std::string& config_directory) {
  ApacheConfig out;
  GANTRY_TRY(read_with_backup(fs, in(config_directory, kTopicsFile), parse_topics_json, out));
  GANTRY_TRY(
      read_with_backup(fs, in(config_directory, kGroupsFile), parse_subscription_group_json, out));
  GANTRY_TRY(read_mappings(fs, in(config_directory, kMappingFile), out.state));
  GANTRY_TRY(read_offsets(fs, config_directory, out));
  GANTRY_TRY(read_with_backup(fs, in(config_directory, kDelayFile), parse_delay_offset_json, out));
  const std::string modes = in(config_directory, kRequestModeFile);
  const bool has_file = GANTRY_TRY(fs.exists(modes));
  const bool has_backup = GANTRY_TRY(fs.exists(modes + std::string(kBackupSuffix)));
  if (has_file || has_backup)
    GANTRY_TRY(read_with_backup(fs, modes, parse_message_request_mode_json, out));
  return out;
}

Result<void> write_apache_config(io::FileSystem& fs, const ApacheConfigFiles& files,
                                 const std::string& config_directory) {
  GANTRY_TRY(io::create_directories_durably(fs, config_directory));
  GANTRY_TRY(write_with_backup(fs, in(config_directory, kTopicsFile), files.topics));
  GANTRY_TRY(write_with_backup(fs, in(config_directory, kGroupsFile), files.subscription_group));
  GANTRY_TRY(write_with_backup(fs, in(config_directory, kOffsetsFile), files.consumer_offset));
  // Apache RocketMQ may read either offset file, so update both.
  const std::string lmq = in(config_directory, kLmqOffsetsFile);
  const auto has_lmq = GANTRY_TRY(fs.exists(lmq));
  if (has_lmq) GANTRY_TRY(write_with_backup(fs, lmq, files.consumer_offset));
  GANTRY_TRY(write_mappings(fs, in(config_directory, kMappingFile), files.topic_queue_mapping));
  GANTRY_TRY(write_with_backup(fs, in(config_directory, kDelayFile), files.delay_offset));
  return write_with_backup(fs, in(config_directory, kRequestModeFile), files.message_request_mode);
}

}  // namespace gantry::state
