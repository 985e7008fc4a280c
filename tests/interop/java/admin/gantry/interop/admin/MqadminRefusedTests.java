// SPDX-License-Identifier: Apache-2.0
package gantry.interop.admin;

import gantry.interop.Case;
import gantry.interop.Check;
import java.util.List;
import java.util.Set;

/**
 * mqadmin: commands for what Gantry does not have. It tells them so. Apache RocketMQ shows that
 * their arguments are right: they ask it the same.
 */
final class MqadminRefusedTests {
    private MqadminRefusedTests() {}

    static void register(MqadminCases cases) {
        cases.add("static-topics", MqadminRefusedTests::staticTopics);
        cases.add("replication", MqadminRefusedTests::replication);
        cases.add("storage", MqadminRefusedTests::storage);
    }

    /** The command asks `code`, which Gantry does not know. */
    private static void refused(Case c, Mqadmin tool, int code, String command,
        String... arguments) {
        tool.run(command, arguments);
        Traffic traffic = tool.traffic(command).orElseThrow();
        Check.that(traffic.asked().contains(code), command + " asks " + code);
        if (!c.env.apache()) {
            Check.equal(traffic.unknown(), Set.of(code), "unknown requests of " + command);
        }
    }

    /** With one broker set, remapping moves no queue, and so is accepted. */
    private static void staticTopics(Case c, Mqadmin tool) throws Exception {
        String topic = c.topicName();
        String output = tool.run("updateStaticTopic", "-c", "DefaultCluster", "-t", topic, "-qn", "2");
        Check.that(!output.contains("Exception"), "updateStaticTopic printed " + output);
        output = tool.run("remappingStaticTopic", "-c", "DefaultCluster", "-t", topic);
        Check.that(output.contains("mapping data is written") && !output.contains("Exception"),
            "remappingStaticTopic printed " + output);
    }

    /** Controllers, containers, and what followers of Apache RocketMQ know. */
    private static void replication(Case c, Mqadmin tool) throws Exception {
        String controller = c.env.namesrv;
        refused(c, tool, 1005, "getControllerMetaData", "-a", controller);
        refused(c, tool, 1010, "getControllerConfig", "-a", controller);
        refused(c, tool, 1009, "updateControllerConfig", "-a", controller, "-k", "key", "-v", "1");
        // These ask first who leads the controllers.
        refused(c, tool, 1005, "electMaster", "-a", controller, "-b", "0", "-bn", "broker-a", "-c",
            "DefaultCluster");
        refused(c, tool, 1005, "cleanBrokerMetadata", "-a", controller, "-bn", "broker-a", "-c",
            "DefaultCluster");
        refused(c, tool, 1005, "getSyncStateSet", "-a", controller, "-b", "broker-a");
        refused(c, tool, 1007, "getBrokerEpoch", "-b", "broker-a");
        refused(c, tool, 908, "resetMasterFlushOffset", "-b", c.env.broker(), "-o", "0");
        refused(c, tool, 902, "addBroker", "-c", c.env.broker(), "-b", "broker.conf");
        refused(c, tool, 903, "removeBroker", "-c", c.env.broker(), "-b",
            "DefaultCluster:broker-a:1");
    }

    /** How Apache RocketMQ keeps messages and settings. */
    private static void storage(Case c, Mqadmin tool) throws Exception {
        String broker = c.env.broker();
        String group = c.group();
        refused(c, tool, 2001, "updateColdDataFlowCtrGroupConfig", "-b", broker, "-g", group, "-v",
            "1000");
        refused(c, tool, 2002, "removeColdDataFlowCtrGroupConfig", "-b", broker, "-g", group);
        refused(c, tool, 2003, "getColdDataFlowCtrInfo", "-b", broker);
        refused(c, tool, 2004, "setCommitLogReadAheadMode", "-b", broker, "-m", "0");
        refused(c, tool, 5001, "switchTimerEngine", "-b", broker, "-e", "F");
        refused(c, tool, 354, "checkRocksdbCqWriteProgress", "-c", "DefaultCluster", "-t",
            c.topic(1));
        refused(c, tool, 355, "rocksDBConfigToJson", "-c", "DefaultCluster", "-t", "topics");
        // These ask no server.
        tool.expect(List.of("RocksDB path is invalid"), "exportMetadataInRocksDB", "-p",
            "/no/such/store", "-t", "topics");
        String output = tool.run("dumpCompactionLog", "-f", "/no/such/file");
        Check.that(output.contains("not exist"), "dumpCompactionLog printed " + output);
    }
}
