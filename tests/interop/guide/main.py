# SPDX-License-Identifier: Apache-2.0
"""Runs the examples of docs/guide as they stand there, a test for each page.

A block of code is a whole program (java, go) or commands (sh). The lines of the text block behind it have to come in its
output, in their order. Where an example names the NameServer 127.0.0.1:9876, it gets the one of this run.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from driver import install

ROOT = install.HERE.parents[1]
BINARIES = Path(os.environ.get("GANTRY_BIN_DIR", ROOT / "build/release/bin"))
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.M | re.S)
SECONDS = 90


def command(kind, code, folder):
    """The command that runs the example; its files are in `folder` then."""
    if kind == "sh":
        return ["bash", "-euo", "pipefail", "-c", code]
    if kind == "java":
        name = re.search(r"public class (\w+)", code)[1]
        source = folder / f"{name}.java"
        source.write_text(code)
        return ["java", "-XX:TieredStopAtLevel=1", f"-Duser.home={folder}", "-cp", install.jars("java5"), str(source)]
    install.need_go()
    for name in ("go.mod", "go.sum"):
        shutil.copy(install.HERE / "go" / name, folder)
    (folder / "main.go").write_text(code)
    return ["go", "run", "main.go"]


def run(kind, code, expected, namesrv):
    environment = dict(os.environ, PATH=f"{BINARIES}:{os.environ['PATH']}", NAMESRV_ADDR=namesrv, ROCKETMQ_GO_LOG_LEVEL="error",
                       GOFLAGS="-mod=readonly -buildvcs=false", GOTOOLCHAIN="local", CGO_ENABLED="0")
    with tempfile.TemporaryDirectory(prefix="gantry-guide-") as folder:
        done = subprocess.run(command(kind, code.replace("127.0.0.1:9876", namesrv), Path(folder)), cwd=folder, env=environment,
                              capture_output=True, text=True, timeout=SECONDS)
    output = done.stdout.splitlines()
    assert done.returncode == 0, f"exit {done.returncode}: {(done.stdout + done.stderr)[-1500:]}"
    rest = iter(output)
    missing = [line for line in expected.splitlines() if line not in rest]
    assert not missing, f"{missing[0]!r} is not in the output: {output}"


def run_page(page, namesrv):
    blocks = BLOCK.findall(page.read_text())
    assert blocks, "the page has no example"
    for i, (kind, code) in enumerate(blocks):
        if kind == "text":
            continue
        following = blocks[i + 1] if i + 1 < len(blocks) else ("", "")
        run(kind, code, following[1] if following[0] == "text" else "", namesrv)


def main():
    parser = argparse.ArgumentParser()
    for option in ("--name", "--target", "--namesrv", "--broker", "--control", "--members"):
        parser.add_argument(option)
    parser.add_argument("--only", default="")
    parser.add_argument("--fast", action="store_true")
    options = parser.parse_args()
    failed = False
    for page in sorted((ROOT / "docs/guide").glob("*.md")):
        # tests/e2e follows the page on autoscaling, which needs Kubernetes.
        if page.stem in ("README", "autoscaling") or not re.search(options.only, f"{options.name}/{page.stem}"):
            continue
        began = time.monotonic()
        status, reason = "PASS", ""
        try:
            run_page(page, options.namesrv)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            status, reason, failed = "FAIL", str(error).replace("\n", " ").replace("\t", " "), True
        print(f"@@ {status}\t{page.stem}\t{time.monotonic() - began:.2f}\t{reason}", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
