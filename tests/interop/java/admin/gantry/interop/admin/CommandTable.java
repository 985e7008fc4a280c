// SPDX-License-Identifier: Apache-2.0
package gantry.interop.admin;

import gantry.interop.admin.Command.Verdict;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Every command of mqadmin 5.5.1: the test that runs it, and the request codes that it sends. The
 * tests hold its arguments and what it has to print.
 */
final class CommandTable {
    private static final String NO_CONTROLLER =
        "no controller: members elect the leader";
    private static final String COLD_READS =
        "cold reads are limited with gantry quota set --cold-read-bytes";

    static final List<Command> ALL = List.of(
        // Topics.
        differs("updateTopic", "topics",
            "rejects attributes without effect; see [code 17](request-codes.md)", 17,
            106),
        differs("updateTopicList", "lists-from-files",
            "rejects attributes without effect; see [code 17](request-codes.md)", 18),
        works("updateTopicPerm", "topics", 17),
        works("deleteTopic", "topics", 106, 215, 216),
        works("topicList", "topics", 106, 206, 300),
        works("topicRoute", "topics", 105),
        works("topicClusterList", "topics", 105, 106),
        works("topicStatus", "topicStatus", 105, 202, 351),
        works("allocateMQ", "topics", 105),
        works("updateOrderConf", "namesrv", 100, 101, 102),
        works("statsAll", "consumers", 206, 208, 300, 315, 351),
        works("updateStaticTopic", "static-topics", 106, 351, 513),
        differs("remappingStaticTopic", "static-topics",
            "[cannot move a queue](../../internals/adr/0021-static-topics-have-a-fixed-mapping.md)", 106, 351, 513),
        // Groups and their offsets, producers.
        works("updateSubGroup", "groups", 200),
        works("updateSubGroupList", "lists-from-files", 225),
        works("deleteSubGroup", "groups", 207),
        works("getConsumerConfig", "groups", 106, 201),
        works("setConsumeMode", "groups", 401),
        works("consumerProgress", "consumers", 203, 206, 208, 351),
        works("consumerConnection", "consumers", 203),
        works("consumerStatus", "consumers", 203, 307),
        works("brokerConsumeStats", "consumers", 317),
        new Command("startMonitoring", Verdict.WORKS, "monitoring",
            "polls all groups every minute; those requests are not listed"),
        works("resetOffsetByTime", "offsets", 222),
        works("skipAccumulatedMessage", "offsets", 222),
        works("cloneGroupOffset", "offsets", 15, 208, 351),
        works("producerConnection", "producers", 204),
        works("producer", "producers", 328),
        // Messages.
        works("sendMessage", "send-print-consume", 310),
        works("consumeMessage", "send-print-consume", 11, 30, 31),
        works("printMsg", "send-print-consume", 11, 30, 31),
        works("printMsgByQueue", "send-print-consume", 11, 30, 31),
        works("queryMsgById", "query-messages", 12, 33, 300),
        works("queryMsgByKey", "query-messages", 12),
        works("queryMsgByUniqueKey", "query-messages", 12, 300),
        works("queryMsgByOffset", "query-messages", 11, 300),
        works("queryMsgTraceById", "trace", 12),
        works("queryCq", "query-messages", 321),
        works("checkMsgSendRT", "send-times", 310),
        works("sendMsgStatus", "send-times", 310),
        works("clusterRT", "send-times", 106, 310),
        // Brokers.
        works("clusterList", "clusterList", 28, 106),
        works("brokerStatus", "brokerStatus", 28),
        works("getBrokerConfig", "broker-configuration", 26),
        works("updateBrokerConfig", "broker-configuration", 25),
        differs("haStatus", "house-keeping",
            "shows followers as slaves; speeds and times are 0", 907),
        works("cleanExpiredCQ", "house-keeping", 306),
        works("cleanUnusedTopic", "house-keeping", 316),
        works("deleteExpiredCommitLog", "house-keeping", 329),
        works("exportPopRecord", "house-keeping", 26, 200056),
        works("exportMetadata", "exports", 21, 106, 201, 305),
        works("exportConfigs", "exports", 26, 106),
        works("exportMetrics", "exports", 21, 26, 28, 106, 201, 203, 305, 315),
        // The NameServer.
        works("getNamesrvConfig", "namesrv", 319),
        works("updateNamesrvConfig", "namesrv", 318),
        works("updateKvConfig", "namesrv", 100),
        works("deleteKvConfig", "namesrv", 102),
        works("wipeWritePerm", "write-permission", 205),
        works("addWritePerm", "write-permission", 327),
        // Access control.
        works("createUser", "users", 3001),
        works("updateUser", "users", 3002),
        works("deleteUser", "users", 3003),
        works("getUser", "users", 3004),
        works("listUser", "users", 3005),
        works("copyUser", "users", 3002, 3004),
        works("createAcl", "users", 3006),
        works("updateAcl", "users", 3007),
        works("deleteAcl", "users", 3008),
        works("getAcl", "users", 3009),
        works("listAcl", "users", 3010),
        works("copyAcl", "users", 3007, 3009),
        // Lite topics.
        works("getBrokerLiteInfo", "lite-topics", 200074),
        works("getParentTopicInfo", "lite-topics", 200075),
        works("getLiteTopicInfo", "lite-topics", 200076),
        works("getLiteClientInfo", "lite-topics", 200077),
        works("getLiteGroupInfo", "lite-topics", 200078),
        works("triggerLiteDispatch", "lite-topics", 200079),
        // Apache's replication.
        noMeaning("getControllerMetaData", "replication", NO_CONTROLLER, 1005),
        noMeaning("getControllerConfig", "replication", NO_CONTROLLER, 1010),
        noMeaning("updateControllerConfig", "replication", NO_CONTROLLER, 1009),
        noMeaning("electMaster", "replication",
            NO_CONTROLLER + "; `gantry cluster transfer` transfers leadership", 1005),
        noMeaning("cleanBrokerMetadata", "replication", NO_CONTROLLER, 1005),
        noMeaning("getSyncStateSet", "replication", NO_CONTROLLER, 1005),
        noMeaning("getBrokerEpoch", "replication", NO_CONTROLLER, 106, 1007),
        noMeaning("resetMasterFlushOffset", "replication", NO_CONTROLLER, 908),
        noMeaning("addBroker", "replication", "one broker per process", 902),
        noMeaning("removeBroker", "replication", "one broker per process", 903),
        // Apache's storage.
        noMeaning("updateColdDataFlowCtrGroupConfig", "storage", COLD_READS, 2001),
        noMeaning("removeColdDataFlowCtrGroupConfig", "storage", COLD_READS, 2002),
        noMeaning("getColdDataFlowCtrInfo", "storage", COLD_READS, 2003),
        noMeaning("setCommitLogReadAheadMode", "storage",
            "the log is not memory-mapped", 2004),
        noMeaning("switchTimerEngine", "storage", "only one timer engine", 5001),
        noMeaning("checkRocksdbCqWriteProgress", "storage", "no RocksDB", 106, 354),
        noMeaning("rocksDBConfigToJson", "storage", "no RocksDB", 106, 355),
        noMeaning("exportMetadataInRocksDB", "storage", "no RocksDB"),
        noMeaning("dumpCompactionLog", "storage", "no compacted topics"));

    private CommandTable() {}

    /** The rows of the page, by name. Each keeps the gantry command that it has in {@code page}. */
    static String markdown(String page) {
        Map<String, String> replacements = new HashMap<>();
        page.lines().map(line -> line.split("\\|")).filter(cells -> cells.length > 2)
            .forEach(cells -> replacements.put(cells[1].trim(), cells[2].trim()));
        return "| command | with `gantry` | status | requests | note |\n|---|---|---|---|---|\n"
            + ALL.stream()
            .sorted(Comparator.comparing(command -> command.name, String.CASE_INSENSITIVE_ORDER))
            .map(command -> command.row(replacements.getOrDefault(command.name, "none")) + "\n")
            .collect(Collectors.joining());
    }

    private static Command works(String name, String test, int... codes) {
        return new Command(name, Verdict.WORKS, test, "", codes);
    }

    private static Command differs(String name, String test, String how, int... codes) {
        return new Command(name, Verdict.DIFFERS, test, how, codes);
    }

    private static Command noMeaning(String name, String test, String why, int... codes) {
        return new Command(name, Verdict.NO_MEANING, test, why, codes);
    }
}
