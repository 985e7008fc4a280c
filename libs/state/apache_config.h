// SPDX-License-Identifier: Apache-2.0
// The configuration files of an Apache RocketMQ store, config/*.json. They are read once when such
// a store is opened, and written at every clean stop so that Apache RocketMQ can open Gantry's
// store. consumerFilter.json, consumerOrderInfo.json and all other files are left alone.
//
// Blocking file I/O: call on a background thread, or before the shards run. The *_json functions
// are pure but read a StateMachine, so they run on the log shard.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/file_system.h"
#include "state/commands.h"
#include "state/state_machine.h"

namespace gantry::state {

struct ApacheConfig {
  ImportedState state;
  // One line for each missing or corrupt file, which says what was used instead.
  std::vector<std::string> notes;
};

// Reads topics.json, subscriptionGroup.json, consumerOffset.json (or lmqConsumerOffset.json, where
// brokers with enableLmq=true keep all offsets), delayOffset.json and messageRequestMode.json. Like
// Apache RocketMQ, falls back to each file's .bak. If both are missing, the file counts as empty
// and gets a note (except the last one, which exists only once a mode is set). Fails with kIo, or
// with kCorrupt and the file's name if a file and its .bak are both unusable. Static topics come
// from topicQueueMapping.json; a remapped one fails with kUnsupported.
Result<ApacheConfig> read_apache_config(io::FileSystem& fs, const std::string& config_directory);

// Each parses one file and adds its contents to `out`.
Result<void> parse_topics_json(std::string_view text, ImportedState& out);
Result<void> parse_subscription_group_json(std::string_view text, ImportedState& out);
Result<void> parse_consumer_offset_json(std::string_view text, ImportedState& out);
Result<void> parse_delay_offset_json(std::string_view text, ImportedState& out);
Result<void> parse_message_request_mode_json(std::string_view text, ImportedState& out);

// Return the files' contents as Apache RocketMQ writes them, without its line breaks. The third is
// also the response to code 43, and the fourth to code 45.
std::string topics_json(const StateMachine& machine);
std::string subscription_group_json(const StateMachine& machine);
std::string consumer_offset_json(const StateMachine& machine);
std::string delay_offset_json(const StateMachine& machine);

struct ApacheConfigFiles {
  std::string topics;
  std::string subscription_group;
  std::string consumer_offset;
  std::string delay_offset;
  std::string message_request_mode;   // also the response to code 402
  std::string topic_queue_mapping{};  // empty if there is no static topic
};
// Renders all files at once, so that another thread can write them.
ApacheConfigFiles render_apache_config(const StateMachine& machine);

// Writes these files, each atomically, the previous version kept as .bak. Creates the directory.
// Errors: kDiskFull, kIo.
Result<void> write_apache_config(io::FileSystem& fs, const ApacheConfigFiles& files,
                                 const std::string& config_directory);

}  // namespace gantry::state
