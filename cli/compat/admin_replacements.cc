// SPDX-License-Identifier: Apache-2.0
// The `gantry` command for each mqadmin command that has one, as docs/reference/protocol/mqadmin.md
// lists them.
#include <array>
#include <string_view>

#include "base/ascii.h"
#include "cli/compat/admin_commands.h"

namespace gantry::cli {
namespace {

struct Replacement {
  std::string_view command;
  std::array<std::string_view, 4> replaced;
};

constexpr auto kReplacements = std::to_array<Replacement>({
    {"acl allow", {"createAcl", "updateAcl", "copyAcl"}},
    {"acl list", {"getAcl", "listAcl"}},
    {"acl remove", {"deleteAcl"}},
    {"bench e2e", {"clusterRT"}},
    {"bench produce", {"checkMsgSendRT", "sendMsgStatus"}},
    {"broker get", {"getBrokerConfig", "exportConfigs"}},
    {"broker set", {"updateBrokerConfig", "wipeWritePerm", "addWritePerm"}},
    {"cluster", {"clusterList", "brokerStatus", "exportMetrics"}},
    {"cluster members", {"getSyncStateSet", "haStatus"}},
    {"cluster remove", {"cleanBrokerMetadata"}},
    {"cluster status", {"getBrokerEpoch", "getControllerMetaData"}},
    {"cluster transfer", {"electMaster"}},
    {"consume", {"consumeMessage", "printMsg", "printMsgByQueue", "queryCq"}},
    {"group create", {"updateSubGroup", "updateSubGroupList"}},
    {"group delete", {"deleteSubGroup"}},
    {"group describe", {"consumerConnection", "consumerStatus", "getConsumerConfig", "allocateMQ"}},
    {"group lag", {"consumerProgress"}},
    {"group list", {"brokerConsumeStats"}},
    {"group pop", {"setConsumeMode"}},
    {"group reset-offset", {"resetOffsetByTime", "skipAccumulatedMessage", "cloneGroupOffset"}},
    {"kv delete", {"deleteKvConfig"}},
    {"kv set", {"updateKvConfig", "updateOrderConf"}},
    {"lite describe", {"getLiteTopicInfo"}},
    {"lite lag", {"getLiteGroupInfo"}},
    {"message get", {"queryMsgById", "queryMsgByUniqueKey", "queryMsgByOffset"}},
    {"message query", {"queryMsgByKey"}},
    {"message trace", {"queryMsgTraceById"}},
    {"produce", {"sendMessage"}},
    {"producer list", {"producer", "producerConnection"}},
    {"quota delete", {"removeColdDataFlowCtrGroupConfig"}},
    {"quota list", {"getColdDataFlowCtrInfo"}},
    {"quota set", {"updateColdDataFlowCtrGroupConfig"}},
    {"top", {"statsAll", "startMonitoring"}},
    {"topic create", {"updateTopic", "updateTopicList"}},
    {"topic delete", {"deleteTopic"}},
    {"topic describe", {"topicRoute", "topicStatus", "topicClusterList", "getParentTopicInfo"}},
    {"topic list", {"topicList", "exportMetadata"}},
    {"topic update", {"updateTopicPerm"}},
    {"user create", {"createUser", "copyUser"}},
    {"user delete", {"deleteUser"}},
    {"user list", {"getUser", "listUser"}},
    {"user password", {"updateUser"}},
});

}  // namespace

std::string_view replacement_of(std::string_view name) {
  for (const auto& [command, replaced] : kReplacements) {
    for (const std::string_view known : replaced) {
      if (!known.empty() && equal_ignoring_case(name, known)) return command;
    }
  }
  return "help";
}

}  // namespace gantry::cli
