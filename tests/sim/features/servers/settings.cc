// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/servers/settings.h"

#include <fmt/core.h>

#include "tests/sim/features/run.h"

namespace gantry::featuresim {

namespace {

// None of these may change what clients get in the end.
constexpr std::array kExtremeValues = {"maxTransferCountOnMessageInMemory=1",
                                       "maxTransferBytesOnMessageInMemory=1024",
                                       "maxTransferCountOnMessageInDisk=1",
                                       "accessMessageInMemoryMaxRatio=0",
                                       "popInflightMessageThreshold=16",
                                       "longPollingEnable=false",
                                       "slaveReadEnable=true",
                                       "priorityOrderAsc=false",
                                       "enableSingleTopicRegister=true",
                                       "timerPrecisionMs=100",
                                       "flushIntervalCommitLog=5000",
                                       "flushConsumerOffsetInterval=1000",
                                       "syncFlushTimeout=500",
                                       "defaultInvisibleTimeMills=10000",
                                       "tailCacheBytes=65536",
                                       "compareStateInterval=10000",
                                       "mappedFileSizeConsumeQueue=400",
                                       "tierRecoveryInterval=5",
                                       "tierEraseWithin=0",
                                       "tierLocalBytes=1048576",
                                       "forwardAfterStopMillis=0",
                                       "autoCreateSubscriptionGroup=false"};

}  // namespace

std::vector<std::string> draw_settings(int member) {
  std::vector<std::string> settings = {
      "storePathRootDir=/store",
      "mappedFileSizeCommitLog=1048576",
      "mappedFileSizeConsumeQueue=4000",
      "maxMessageSize=32768",
      "tailCacheBytes=1048576",
      "tlsServerMode=disabled",
      "autoCreateTopicEnable=false",
      "enableLmq=true",
      "enableMultiDispatch=true",
      "enablePropertyFilter=true",
      "recallMessageEnable=true",
      "enableTopicMessageTypeCheck=false",
      "messageDelayLevel=1s 3s 20s 2h",
      "transactionCheckInterval=3000",
      "forwardAfterStopMillis=3000",
      "tierDeleteAfter=120",
      "messageIndexEnable=false",  // the key index has threads of its own
      "deleteWhen=00;01;02;03;04;05;06;07;08;09;10;11;12;13;14;15;16;17;18;19;20;21;22;23"};
  const auto add_if = [&](bool condition, std::initializer_list<std::string> more) {
    if (condition) settings.insert(settings.end(), more);
  };
  add_if(!use(kSyncFlush), {"flushDiskType=ASYNC_FLUSH"});
  add_if(use(kHistory), {"messageHistory=true"});
  add_if(use(kSocketThreads), {"shards=3"});
  // As on a busy set, a group without an offset begins at the end of a queue.
  add_if(has(kSets), {"accessMessageInMemoryMaxRatio=0"});
  add_if(has(kTopicRetention), {"topicRetentionEnable=true"});
  // The ledger expects consumed messages to stay until they expire.
  add_if(has(kFullDisks) && !has(kTiering), {"cleanFileForciblyEnable=false"});
  add_if(
      has(kAccessControl),
      {"authenticationEnabled=true", "authorizationEnabled=true",
       R"(initAuthenticationUser={"username":"admin","password":"admin-password"})",
       R"(innerClientAuthenticationCredentials={"accessKey":"member","secretKey":"member-password"})"});
  // With tiered storage, a shorter retention applies only when all voters have it.
  add_if(use(kRetention) || (member == 1 && has(kTiering) && has(kMemberSettings)),
         {"fileReservedTime=1", "tieredStoreFileReservedTime=1"});
  Dice dice = dice_for(fmt::format("settings {}", use(kMemberSettings) ? member : 0));
  settings.push_back(fmt::format("tierLocalTime={}", dice.pick({0, 0, 30, 3600})));
  for (const char* extreme : kExtremeValues)
    add_if(dice.one_in(3) && use(kExtremeSettings), {extreme});
  return settings;
}

}  // namespace gantry::featuresim
