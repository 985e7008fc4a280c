# SPDX-License-Identifier: Apache-2.0
"""The parallel runner, the port reservations and the report of ./dev test never turn a failure into a pass."""
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import test_report
from harness import parallel
from harness.wait import until
from suite import expect, test
from wire import ports

ROOT = Path(__file__).resolve().parents[2]


@test("parallel.a-test-that-dies-fails")
def dying():
    def run(name):
        print(f"output of {name}", flush=True)
        if name == "dies":
            os.kill(os.getpid(), signal.SIGKILL)
        return "PASS", ""
    results = {r.name: (r.status, r.output) for r in parallel.results(["dies", "lives"], run, 2, lambda _: 1)}
    expect(results == {"dies": ("FAIL", "output of dies\n"), "lives": ("PASS", "output of lives\n")}, results)


@test("parallel.light-tests-overlap-and-heavy-ones-run-alone")
def weights():
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)

        def run(name):
            (folder / f"{name}.began").touch()
            if name != "heavy":
                until("the other light test", lambda: (folder / "a.began").exists() and (folder / "b.began").exists())
            running = sorted(path.stem for path in folder.glob("*.began") if not path.with_suffix(".ended").exists())
            (folder / f"{name}.ended").touch()
            return "PASS", " ".join(running)
        results = list(parallel.results(["a", "heavy", "b"], run, 3, lambda name: 5 if name == "heavy" else 1))
    expect([result.status for result in results] == ["PASS"] * 3, results)
    expect((results[-1].name, results[-1].reason) == ("heavy", "heavy"), results)


@test("ports.another-process-does-not-get-a-reserved-block")
def reserved():
    base = ports.reserve_block()
    only_this_block = f"from wire import ports; ports.FIRST, ports.END = {base}, {base + 1}; ports.reserve_block()"
    done = subprocess.run([sys.executable, "-Bc", only_this_block], cwd=Path(ports.__file__).parents[1], capture_output=True,
                          text=True, check=False)
    expect(done.returncode != 0 and "consecutive ports" in done.stderr, done)


@test("report.names-failures-skips-and-the-slowest-tests")
def report():
    log = ("[  1/3] a.fast      PASS   0.10s (CPU 0.1s)\n[  2/3] a.root SKIP   0.00s (CPU 0.0s)  needs root\n"
           "[  3/3] a.bad FAIL   2.00s  wrong answer\n1 passed, 1 failed, 1 skipped\n"
           "1/1 Test  #7: slow_test ..........***Exception: SegFault  9.00 sec\n0 passed, 1 failed\n== a: exit 1 after 11 s\n")
    lines = test_report.report([test_report.parse("a", log)])
    expect(lines[lines.index("Slowest tests:") + 1].endswith("9 s  a: slow_test"), lines)
    expect(lines[-4:] == ["skipped: a: needs root (1)", "failed: a: a.bad: wrong answer",
                          "failed: a: slow_test: Exception: SegFault", "1 passed, 2 failed, 1 skipped"], lines)


@test("report.a-suite-without-a-result-fails")
def no_result():
    for log, failed in (("== a: exit 0 after 1 s\n", 1), ("5 passed, 0 failed\n== a: exit 2 after 1 s\n", 1),
                        ("5 passed, 0 failed\n== a: exit 0 after 1 s\n", 0)):
        expect(test_report.parse("a", log).failed == failed, log)


# java and sim each wait until the other has started. The suite after them needs sim to have ended.
FAKE_SUITES = """
quick_suites=(java sim processes)
prepare_quick_suites() { true; }
meet() { touch "$1"; timeout 60 sh -c "until [ -e $2 ]; do sleep 0.05; done"; }
suite_java() { meet java sim && echo '1 passed, 0 failed'; }
simulate() { meet sim java && echo '2 passed, 0 failed' && touch ended && eval "$SIM_ENDS_WITH"; }
suite_processes() { [ -e ended ] && echo '4 passed, 0 failed'; }
"""


@test("report.counts-the-simulators-that-run-beside-other-suites")
def simulators():
    for ending, failed in (("true", 0), ("false | cat", 1), ("kill -KILL 0", 1)):
        with tempfile.TemporaryDirectory() as folder:
            tools = shutil.copytree(ROOT / "tools/dev", Path(folder) / "tools/dev")
            with (tools / "suites.sh").open("a") as suites:
                suites.write(FAKE_SUITES)
            done = subprocess.run([tools / "test.sh"], env={**os.environ, "GANTRY_NATIVE": "1", "SIM_ENDS_WITH": ending},
                                  capture_output=True, text=True, check=False, start_new_session=True)
        expect(done.returncode == failed and done.stdout.endswith(f"\n7 passed, {failed} failed, 0 skipped\n"), done)
