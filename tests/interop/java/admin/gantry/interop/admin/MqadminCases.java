// SPDX-License-Identifier: Apache-2.0
package gantry.interop.admin;

import gantry.interop.Case;
import gantry.interop.Check;
import gantry.interop.Registry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The tests of mqadmin. Each shows the commands that have its name in CommandTable; together they
 * show all that mqadmin has, and docs/reference/protocol/mqadmin.md is the table.
 */
final class MqadminCases {
    interface Body {
        void run(Case c, Mqadmin tool) throws Exception;
    }

    private static final String BEGIN = "<!-- commands: written by the tests of mqadmin -->\n";
    private static final String END = "<!-- end of commands -->";
    /** Heartbeats, who is in a group (40: the broker says that it has changed), routes. */
    private static final Set<Integer> OF_EVERY_CLIENT = Set.of(34, 35, 38, 40, 105);

    private final Registry registry;
    private final Set<String> tests = new TreeSet<>();

    private MqadminCases(Registry registry) {
        this.registry = registry;
    }

    static void register(Registry registry) {
        MqadminCases cases = new MqadminCases(registry);
        MqadminTests.register(cases);
        MqadminConsumerTests.register(cases);
        MqadminFileTests.register(cases);
        MqadminLiteTests.register(cases);
        MqadminUserTests.register(cases);
        MqadminRefusedTests.register(cases);
        // The last one: what it starts goes on until this JVM ends.
        cases.add("monitoring", MqadminConsumerTests::monitoring);
        registry.add("mqadmin.every-command", cases::everyCommand).exclusive();
        registry.add("mqadmin.page", MqadminCases::page).exclusive();
    }

    void add(String test, Body body) {
        tests.add(test);
        registry.add("mqadmin." + test, c -> {
            Mqadmin tool = new Mqadmin(c.env);
            body.run(c, tool);
            checkRequests(test, tool, c.env.apache());
        }).exclusive();
    }

    /**
     * Compares what the commands of a test have asked with the table. A command that Gantry refuses
     * may go on and ask more at Apache RocketMQ.
     */
    private static void checkRequests(String test, Mqadmin tool, boolean apache) {
        Map<String, Set<Integer>> asked = new TreeMap<>();
        Map<String, Set<Integer>> expected = new TreeMap<>();
        for (Command command : CommandTable.ALL) {
            if (!command.test.equals(test)) {
                continue;
            }
            Traffic traffic = tool.traffic(command.name)
                .orElseThrow(() -> new AssertionError(command.name + " is not run"));
            if (command.served()) {
                Check.equal(traffic.unknown(), Set.of(), "unknown requests of " + command.name);
            }
            if (command.served() || !apache) {
                Set<Integer> codes = traffic.asked();
                codes.removeIf(c -> OF_EVERY_CLIENT.contains(c) && !command.codes.contains(c));
                asked.put(command.name, codes);
                expected.put(command.name, command.codes);
            }
        }
        Check.equal(asked, expected, "requests");
    }

    private void everyCommand(Case c) {
        Check.equal(CommandTable.ALL.stream().map(command -> command.name).sorted()
            .collect(Collectors.toList()), Mqadmin.commands(), "commands in the table");
        for (Command command : CommandTable.ALL) {
            Check.that(tests.contains(command.test), command.name + " has a test " + command.test);
        }
    }

    /** With GANTRY_UPDATE_DOCS the table of the page is written, not compared. */
    private static void page(Case c) throws Exception {
        Path file = Path.of(c.env.options.get("docs"), "reference", "protocol", "mqadmin.md");
        String page = Files.readString(file);
        int begin = page.indexOf(BEGIN) + BEGIN.length();
        int end = page.indexOf(END);
        Check.that(begin >= BEGIN.length() && end >= begin, "the marks of the table in " + file);
        String table = CommandTable.markdown(page.substring(begin, end));
        if (System.getenv("GANTRY_UPDATE_DOCS") != null) {
            Files.writeString(file, page.substring(0, begin) + table + page.substring(end));
        } else {
            Check.equal(page.substring(begin, end), table,
                file + " (GANTRY_UPDATE_DOCS=1 writes it anew)");
        }
    }
}
