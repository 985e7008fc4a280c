# SPDX-License-Identifier: Apache-2.0
"""CMake without a preset, and separate debug files."""

import json
import re
import shlex

from harness.broker import BINARIES
from harness.runner import Speed, test
from harness.terminal import Terminal
from page import ROOT, example


@test("packaging.a-standard-release-build-checks-invariants", speed=Speed.HEAVY)
def standard_build(context):
    terminal = Terminal(context)
    configure, _, install = example("docs/operations/packages.md", "cmake", {"-S .": f"-S {ROOT}"}).splitlines()
    terminal.run(f"{configure} -DGANTRY_UNITY=OFF -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON")
    commands = json.loads((context.work / "build/plain/compile_commands.json").read_text())
    assert not any("-Werror" in shlex.split(one["command"]) for one in commands)
    (command,) = (one["command"] for one in commands if one["file"].endswith("libs/raft/invariants.cc"))
    terminal.run(re.sub(r" -o \S+", " -o invariants.o", command))
    assert b"durable_ <= end_" in (context.work / "invariants.o").read_bytes()

    terminal.run(install.replace("build/plain", str(BINARIES.parent)).replace("/usr/local", "installed"))
    programs = {path.name for path in context.work.glob("installed/bin/*")}
    assert "gantry-broker" in programs and all(name.startswith("gantry") for name in programs), programs


@test("packaging.debug-files-have-the-symbols", speed=Speed.HEAVY)
def debug_files(context):
    terminal = Terminal(context)
    terminal.run(f"{ROOT}/tools/image/debug-files {BINARIES.parent} gantry-namesrv | tar xJ")
    (file,) = context.work.glob(".build-id/*/*.debug")
    assert file.parent.name + file.stem in terminal.run(f"readelf --notes {BINARIES}/gantry-namesrv")
    assert re.search(r" main$", terminal.run(f"nm {file}"), re.M)
