// SPDX-License-Identifier: Apache-2.0
#include "storage/parts.h"

namespace gantry::storage {
namespace {

std::vector<std::int64_t> configured_delays(const config::BrokerConfig& c) {
  auto levels = config::parse_delay_levels(c.message_delay_level);
  return levels ? *levels : std::vector<std::int64_t>{1000};  // already validated at load
}

state::SystemTopicOptions system_topic_options(const config::BrokerConfig& c,
                                               std::int32_t delay_levels) {
  state::SystemTopicOptions o;
  o.broker_cluster_name = c.broker_cluster_name;
  o.broker_name = c.broker_name;
  o.auto_create_topic_enable = c.auto_create_topic_enable;
  o.default_topic_queue_nums = c.default_topic_queue_nums;
  o.cluster_topic_enable = c.cluster_topic_enable;
  o.broker_topic_enable = c.broker_topic_enable;
  o.trace_topic_enable = c.trace_topic_enable;
  o.msg_trace_topic_name = c.msg_trace_topic_name;
  o.timer_wheel_enable = c.timer_wheel_enable;
  o.delay_level_count = delay_levels;
  return o;
}

}  // namespace

Parts::Parts(runtime::Loop& l, io::FileSystem& f, const config::BrokerConfig& c, Clock& k,
             std::int32_t supported_level)
    : loop(l),
      files(f),
      config(c),
      clock(k),
      delay_levels(configured_delays(c)),
      system_topics(system_topic_options(c, delay_levels.max_level())),
      apache(f, c.store_path_root_dir),
      state(supported_level),
      snapshots(f, path("raft")),
      queues(f, path("consumequeue"), c.mapped_file_size_consume_queue),
      timers(f, path("timers")),
      dedup(f, path("dedup"), c, k, state.clock_steps()),
      index(f, c, apache) {}

Result<io::Spool> Parts::spool_state() const {
  io::Spool spool = make_spool();
  state.write_snapshot([&](std::string_view bytes) { spool.append(bytes); });
  GANTRY_TRY(spool.status());
  return spool;
}

}  // namespace gantry::storage
