# SPDX-License-Identifier: Apache-2.0
"""./dev checks the versions of the machine's tools. tests/package/from-source lets it install them."""
import shutil
import subprocess
import tempfile
from pathlib import Path

from suite import expect, test

ROOT = Path(__file__).resolve().parents[2]
CURRENT = {
    "g++": "x86_64-conda-linux-gnu-g++ (conda-forge gcc 16.2.0-7) 16.2.0",
    "cmake": "cmake version 4.10.0",
    "python3": "Python 3.15.1",
    "javac": "javac 25",
}


def install_tools(versions):
    """Runs the check on a machine without conda, whose tools print `versions`."""
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        for tool in ("bash", "grep", "sed", "sort", "uname"):
            (folder / tool).symlink_to(shutil.which(tool))
        for tool, version in versions.items():
            if version:
                (folder / tool).write_text(f"#!/bin/sh\necho '{version}'\n")
                (folder / tool).chmod(0o755)
        script = ". tools/dev/toolchain.sh; install_build_tools; install_test_tools"
        return subprocess.run(["bash", "-euo", "pipefail", "-c", script], env={"PATH": directory, "HOME": directory},
                              cwd=ROOT, capture_output=True, text=True, check=False)


@test("toolchain.current-tools-are-used-as-they-are")
def current():
    done = install_tools(CURRENT)
    expect((done.returncode, done.stderr) == (0, ""), done)


@test("toolchain.an-old-or-missing-tool-is-named")
def old():
    for tool, version, said in (
        ("g++", "g++ (Debian 12.2.0-14+deb12u1) 12.2.0", "g++ 16 or later, and this machine has 12.2.0."),
        ("cmake", "cmake version 3.25.1", "cmake 4.4 or later, and this machine has 3.25.1."),
        ("python3", "Python 3.9.2", "python3 3.15 or later, and this machine has 3.9.2."),
        ("javac", None, "javac 25 or later, and this machine has none."),
    ):
        done = install_tools(CURRENT | {tool: version})
        expect(done.returncode == 1 and said in done.stderr and "micromamba" in done.stderr, done)


@test("toolchain.the-summary-of-ctest-is-understood")
def ctest_summary():
    for programs, summary in ((["true", "true"], "2 passed, 0 failed"), (["true", "false", "true"], "2 passed, 1 failed")):
        with tempfile.TemporaryDirectory() as directory:
            tree = Path(directory) / "build/example"
            tree.mkdir(parents=True)
            tests = (f"add_test(test{i} {shutil.which(program)})\n" for i, program in enumerate(programs))
            (tree / "CTestTestfile.cmake").write_text("".join(tests))
            done = subprocess.run(["bash", "-c", '. "$0"; run_ctest example', ROOT / "tools/dev/suites.sh"],
                                  cwd=directory, capture_output=True, text=True, check=False)
        expect(summary in done.stdout.splitlines(), done)
