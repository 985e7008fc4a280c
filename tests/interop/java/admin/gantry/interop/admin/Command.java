// SPDX-License-Identifier: Apache-2.0
package gantry.interop.admin;

import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** What Gantry does with a command of mqadmin: a row of the page, and the test that shows it. */
final class Command {
    enum Verdict {
        WORKS("works"), DIFFERS("differs"), NO_MEANING("no meaning here");

        final String text;

        Verdict(String text) {
            this.text = text;
        }
    }

    final String name;
    final Verdict verdict;
    final String test;
    /** The request codes that it sends. */
    final Set<Integer> codes;
    private final String note;

    Command(String name, Verdict verdict, String test, String note, int... codes) {
        this.name = name;
        this.verdict = verdict;
        this.test = test;
        this.note = note;
        this.codes = Arrays.stream(codes).boxed().collect(Collectors.toCollection(TreeSet::new));
    }

    /** It does its work, on Gantry as on Apache RocketMQ. */
    boolean served() {
        return verdict == Verdict.WORKS || verdict == Verdict.DIFFERS;
    }

    String row(String replacement) {
        String requests = codes.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return "| " + String.join(" | ", name, replacement, verdict.text, requests, note) + " |";
    }
}
