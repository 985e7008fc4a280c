# SPDX-License-Identifier: Apache-2.0
"""The driver: starts the target, runs the client programs against it, sums up."""

import argparse
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

from driver import install, quick, target as targets
from driver.chart_target import GantryOfTheChart
from driver.control import Control
from driver.suites import Client, Results, command
from driver.target import TargetError
from rpc.agent import LANGUAGES

TARGETS = {
    "apache": targets.Apache,
    "gantry": targets.Gantry,
    "gantry-set": targets.GantrySet,
    "gantry-chart": GantryOfTheChart,
    "gantry-proxy": targets.GantryBehindProxy,
    "gantry-tiered": targets.TieredGantry,
}


def parse(arguments):
    parser = argparse.ArgumentParser(
        prog="run", description="Runs the official RocketMQ clients against a server.")
    parser.add_argument("--target", choices=sorted(TARGETS), required=True)
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--only", metavar="PATTERN",
                           help="run tests whose client/name matches this regular expression")
    selection.add_argument("--quick", action="store_true", help="run the tests of ./dev test")
    parser.add_argument("--build-only", action="store_true", help="build the client programs and run nothing")
    parser.add_argument("--client", action="append",
                        help="run only this client program (may be repeated)")
    parser.add_argument("--fast", action="store_true", help="leave out the slower tests")
    parser.add_argument("--separate", action="store_true",
                        help="Gantry as gantry-namesrv and gantry-broker, not as `gantry up`")
    parser.add_argument("--keep", action="store_true", help="keep the working directory")
    options = parser.parse_args(arguments)
    clients = TARGETS[options.target].clients
    if unknown := set(options.client or ()) - set(clients):
        parser.error(f"{options.target} has no client {min(unknown)}; there are {', '.join(clients)}")
    if options.quick:
        options.client = options.client or quick.CLIENTS
        options.only = quick.CHART_TESTS if options.target == "gantry-chart" else quick.TESTS
    options.client = [name for name in clients if name in (options.client or clients)]
    options.languages = quick.GRPC_LANGUAGES if options.quick else LANGUAGES
    return options


def build_clients(options):
    with tempfile.TemporaryDirectory() as work:
        for name in options.client:
            command(name, Path(work), options.languages)


def interrupted(signum, frame):
    raise KeyboardInterrupt


def check_denials(client, denials, results):
    """A client may not notice a denial: it gets no answer to a one-way request, and only logs some others."""
    if client.endswith("-denied"):
        results.add(f"{client}/denials-are-logged", "PASS" if denials else "FAIL", 0, "" if denials else "the logs have none")
    else:
        results.add(f"{client}/no-request-is-denied", "FAIL" if denials else "PASS", 0, "".join(denials[:1]), denials[:40])


def run_clients(target, options, results):
    control = Control(target)
    try:
        for name in options.client:
            began = time.monotonic()
            if name == "access":
                target.secure()
            # These ask one broker for what only the master says, or remembers of its clients; and
            # examples for beginners do not try again. The C++ client is asked about a transaction
            # only by a master that has had its heartbeat, which comes every 30 seconds.
            is_steady = options.quick or name.removesuffix("-denied") in ("wire", "admin", "guide", "cpp", "parity", "ecosystem")
            with target.moves_leadership(not is_steady):
                client = Client(name, target, control, options)
                try:
                    client.run(results)
                finally:
                    client.kill()
            if target.application and client.reported:
                check_denials(name, target.new_denials(), results)
            print(f"# {name}: {time.monotonic() - began:.0f} s", flush=True)
            if target.died():
                results.add(f"{name}/(server)", "FAIL", 0, "the server died")
                return
    finally:
        control.close()


def main(arguments):
    options = parse(arguments)
    if options.build_only:
        build_clients(options)
        return 0
    signal.signal(signal.SIGTERM, interrupted)
    signal.signal(signal.SIGHUP, interrupted)
    work = Path(tempfile.mkdtemp(prefix="gantry-interop-"))
    results = Results(options.target.removesuffix("-set").removesuffix("-chart"),
                      TARGETS[options.target].not_said_there)
    target = TARGETS[options.target](work, options.separate)
    began = time.monotonic()
    tail = ""
    try:
        target.start()
        print(f"# {options.target} is up after {time.monotonic() - began:.1f} s: "
              f"NameServer {target.namesrv}, broker {target.broker}", flush=True)
        run_clients(target, options, results)
        tail = target.log_tail(60)
        if not target.died():
            began_stop = time.monotonic()
            clean = target.stop()
            results.add("target/stops-on-sigterm", "PASS" if clean else "FAIL",
                        time.monotonic() - began_stop)
    except (TargetError, install.InstallError) as error:
        results.add("target/(start)", "FAIL", time.monotonic() - began, "cannot run",
                    str(error).splitlines())
    except KeyboardInterrupt:
        results.add("driver/(interrupted)", "FAIL", time.monotonic() - began, "interrupted")
    finally:
        target.kill()
    if results.failed:
        print(tail or target.log_tail(60))
        for failed in results.failed:
            print(f"# failed: {failed}")
    if options.keep:
        print(f"# kept {work}")
    else:
        shutil.rmtree(work, ignore_errors=True)
    print(f"# {time.monotonic() - began:.0f} s")
    print(results.summary())
    return 1 if results.failed or not results.counts["PASS"] else 0
