// SPDX-License-Identifier: Apache-2.0
// The mqadmin commands that change something.
#include <fmt/core.h>

#include <functional>

#include "cli/common/wait.h"
#include "cli/compat/admin_commands.h"
#include "config/option.h"
#include "config/source.h"

namespace gantry::cli {
namespace {

// Runs `change` on the broker of -b, or on the masters of the cluster of -c. Scripts count on the
// seconds that a JVM needs to start, so this waits for servers that are still starting.
Outcome change_brokers(Context& context, AdminFlags& flags,
                       const std::function<Result<std::string>(client::Broker)>& change,
                       bool with_slaves = false) {
  const auto address = flags.take("-b", "--brokerAddr"),
             cluster = flags.take("-c", "--clusterName");
  GANTRY_TRY(flags.check());
  if (!address && !cluster) return bad_usage("-b (--brokerAddr) or -c (--clusterName) is required");
  std::string lines;
  const auto attempt = [&]() -> Outcome {
    const auto nodes = GANTRY_TRY(address ? only_broker(*address) : context.brokers());
    lines.clear();
    for (const BrokerNode& node : nodes) {
      if (!address && (node.cluster != *cluster || !(node.master() || with_slaves))) continue;
      const auto line = GANTRY_TRY(change(context.broker(node.address)));
      lines += printable(line) + '\n';
    }
    if (!lines.empty()) return {};
    return fail(ExitCode::kUnreachable, Cause::kNotFound, "cluster " + *cluster + " has no broker");
  };
  Outcome outcome;
  wait_until(context.env.stop, std::chrono::seconds(10), std::chrono::milliseconds(200), [&] {
    outcome = attempt();
    return outcome || outcome.error().code != ExitCode::kUnreachable;
  });
  if (outcome) context.env.out << lines;
  return outcome;
}

}  // namespace

Outcome admin_update_topic(Context& context, AdminFlags& flags) {
  protocol::TopicConfig topic;
  topic.topic_name = flags.require("-t", "--topic");
  topic.read_queue_nums = topic.write_queue_nums = 8;
  flags.read("-r", "--readQueueNums", topic.read_queue_nums);
  flags.read("-w", "--writeQueueNums", topic.write_queue_nums);
  flags.read("-p", "--perm", topic.perm);
  flags.read("-o", "--order", topic.order);
  bool is_unit = false, has_unit_sub = false;
  flags.read("-u", "--unit", is_unit);
  flags.read("-s", "--hasUnitSub", has_unit_sub);
  topic.topic_sys_flag = (is_unit ? protocol::kTopicSysFlagUnit : 0) |
                         (has_unit_sub ? protocol::kTopicSysFlagUnitSub : 0);
  const std::string attributes = flags.take("-a", "--attributes").value_or("");
  return change_brokers(context, flags, [&](client::Broker broker) -> Result<std::string> {
    GANTRY_TRY(broker.update_topic(topic, attributes));
    return fmt::format("create topic to {} success. TopicConfig [topicName={}]", broker.address(),
                       topic.topic_name);
  });
}

Outcome admin_update_group(Context& context, AdminFlags& flags) {
  const std::string policy = flags.take("-p", "--groupRetryPolicy").value_or("{}");
  auto group = protocol::SubscriptionGroupConfig::from_json(
      R"({"groupName":"-","groupRetryPolicy":)" + policy + '}');
  if (!group) return bad_usage("-p: " + group.error().message);
  group->group_name = flags.require("-g", "--groupName");
  group->consume_from_min_enable = group->consume_broadcast_enable = false;  // as in mqadmin
  flags.read("-s", "--consumeEnable", group->consume_enable);
  flags.read("-m", "--consumeFromMinEnable", group->consume_from_min_enable);
  flags.read("-d", "--consumeBroadcastEnable", group->consume_broadcast_enable);
  flags.read("-o", "--consumeMessageOrderly", group->consume_message_orderly);
  flags.read("-q", "--retryQueueNums", group->retry_queue_nums);
  flags.read("-r", "--retryMaxTimes", group->retry_max_times);
  flags.read("-i", "--brokerId", group->broker_id);
  flags.read("-w", "--whichBrokerWhenConsumeSlowly", group->which_broker_when_consume_slowly);
  flags.read("-a", "--notifyConsumerIdsChanged", group->notify_consumer_ids_changed_enable);
  for (const std::string& pair :
       config::split_list(flags.take("--attributes", "--attributes").value_or(""), ',')) {
    const std::size_t equals = pair.find('=');
    group->attributes[pair.substr(0, equals)] =
        equals == std::string::npos ? "" : pair.substr(equals + 1);
  }
  return change_brokers(context, flags, [&](client::Broker broker) -> Result<std::string> {
    GANTRY_TRY(broker.update_group(*group));
    return fmt::format(
        "create subscription group to {} success. SubscriptionGroupConfig [groupName={}]",
        broker.address(), group->group_name);
  });
}

Outcome admin_update_broker_config(Context& context, AdminFlags& flags) {
  std::string properties;
  config::append_property(properties, flags.require("-k", "--key"), flags.require("-v", "--value"));
  bool with_slaves = false;
  flags.read("-a", "--updateAllBroker", with_slaves);
  const auto change = [&](client::Broker broker) -> Result<std::string> {
    const auto remark = GANTRY_TRY(broker.update_configuration(properties));
    return fmt::format("update broker config success, {}{}", broker.address(),
                       remark.empty() ? "" : " (" + remark + ")");
  };
  return change_brokers(context, flags, change, with_slaves);
}

}  // namespace gantry::cli
