# SPDX-License-Identifier: Apache-2.0
"""Registers tests, runs them in parallel, prints a line each."""
import argparse
import os
import re
import shutil
import tempfile
import traceback
from pathlib import Path

from harness import broker, parallel, tiers

Speed = tiers.Speed
TESTS, SPEEDS = {}, {}


class Skip(Exception):
    """The machine cannot run this test; the text says why."""


def test(name, speed=None):
    def register(function):
        assert name not in TESTS, f"two tests are named {name}"
        TESTS[name] = function
        SPEEDS[name] = speed or tiers.default_speed(name, function.__module__)
        return function
    return register


class Context:
    """What a test gets: a folder of its own, options, and brokers that are killed when it ends."""

    def __init__(self, work, options):
        self.work = Path(work)
        self.options = options
        self.brokers = []
        self.processes = []  # others, killed at the end too

    def broker(self, *settings, store="store", expect_errors=(), **where):
        made = broker.Broker(self.work, store, settings, expect_errors, **where)
        self.brokers.append(made)
        return made

    def broker_with_file(self, text):
        """A broker that reads `text` from a configuration file, and the file."""
        made, path = self.broker(), self.work / "broker.conf"
        path.write_text(text)
        command = made.command()
        made.command = lambda: [*command, "-c", str(path)]
        return made, path

    def close(self):
        for process in self.brokers + self.processes:
            process.kill()

    def unexpected_errors(self):
        return [line for b in self.brokers for line in b.unexpected_errors()]


def run_one(function, options):
    """Returns the status and the reason for it."""
    work = Path(tempfile.mkdtemp(prefix="gantry-it-"))
    context = Context(work, options)
    status, reason = "PASS", ""
    try:
        function(context)
        errors = context.unexpected_errors()
        if errors:
            status, reason = "FAIL", "error lines in the log: " + " | ".join(errors[:3])
    except Skip as skip:
        status, reason = "SKIP", str(skip)
    except Exception as error:  # noqa: BLE001 - every failure is a result
        status, reason = "FAIL", f"{type(error).__name__}: {error}"
        traceback.print_exc()
    finally:
        context.close()
    if status == "FAIL":
        for b in context.brokers:
            print(b.log_tail())
    if options.keep:
        print(f"kept {work}")
    else:
        shutil.rmtree(work, ignore_errors=True)
    return status, reason


def parse(arguments):
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", default="", metavar="REGEX")
    parser.add_argument("--tier", choices=("quick", "long"), help="the tests of ./dev test, or all others")
    parser.add_argument("--jobs", type=int, default=3 * len(os.sched_getaffinity(0)), help="light tests at a time")
    parser.add_argument("--list", action="store_true", help="print the names and run nothing")
    parser.add_argument("--build-only", action="store_true", help="fetch what the quick tests need and run nothing")
    parser.add_argument("--keep", action="store_true", help="keep stores and logs")
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--seed", type=int, help="of a test with random faults")
    return parser.parse_args(arguments)


def main(arguments):
    options = parse(arguments)
    os.environ["PATH"] += ":/usr/sbin:/sbin"  # mkfs and nft, which only root has on its PATH
    if options.build_only:
        tiers.prepare_quick()
        return 0
    names = [name for name in TESTS if re.search(options.only, name) and options.tier in (None, SPEEDS[name].tier)]
    if options.list:
        print(*names, sep="\n")
        return 0
    counts = {"PASS": 0, "FAIL": 0, "SKIP": 0}
    results = parallel.results(names, lambda name: run_one(TESTS[name], options), options.jobs,
                               lambda name: SPEEDS[name].weight)
    for done, result in enumerate(results, 1):
        counts[result.status] += 1
        print(result.output, end="")
        print(f"[{done:>3}/{len(names)}] {result.name:<44} {result.status} {result.seconds:>6.2f}s "
              f"(CPU {result.cpu_seconds:.1f}s)  {result.reason}".rstrip(), flush=True)
    print(f"{counts['PASS']} passed, {counts['FAIL']} failed, {counts['SKIP']} skipped")
    return 1 if counts["FAIL"] or not counts["PASS"] else 0
