# SPDX-License-Identifier: Apache-2.0
"""tools/check-deps enforces the order of the broker's layers."""

import subprocess
import tempfile
from pathlib import Path

import broker_layers
from suite import expect, test

ROOT = Path(__file__).resolve().parents[2]


def violations(path, text):
    return list(broker_layers.violations_in(path, text))


@test("layers.check-deps-fails-on-a-planted-include")
def planted():
    with tempfile.TemporaryDirectory() as directory:
        copy = Path(directory)
        subprocess.run(["cp", "-r", "broker", "docs", "libs", "sidecar", "tools", copy], cwd=ROOT, check=True)

        def check():
            return subprocess.run([copy / "tools/check-deps"], capture_output=True, text=True, check=False)

        clean = check()
        expect(clean.returncode == 0, clean.stdout + clean.stderr)
        (copy / "broker/messaging/pull/planted.h").write_text('#include "broker/control/context.h"\n')
        (copy / "broker/messaging/append/planted.h").write_text('#include "broker/messaging/send/message_sender.h"\n')
        (copy / "broker/messaging/lock/planted.h").write_text('#include "broker/messaging/messaging.h"\n')
        (copy / "sidecar/common/planted.h").write_text('#include "sidecar/events/event_plan.h"\n')
        (copy / "broker/frontend/http/planted.h").write_text("void f(const raft::Core&);\n")
        done = check()
    expect(done.returncode == 1 and "broker/messaging/pull/planted.h: includes broker/control" in done.stdout, done.stdout)
    for finding in (
        "append/planted.h: includes send",
        "lock/planted.h: includes messaging.h",
        "sidecar: its folders include each other",
        "http/planted.h: names raft::Core",
    ):
        expect(finding in done.stdout, f"{finding}: {done.stdout}")


@test("layers.includes-go-downward-only")
def downward():
    order = ["app.h", "frontend/a.h", "control/a.h", "messaging/a.h", "common/a.h"]
    for own, path in enumerate(order):
        for other, included in enumerate(order):
            found = violations(path, f'#include "broker/{included}"\n')
            expect(bool(found) == (other < own), f"{path} includes {included}: {found}")


@test("layers.no-file-escapes-the-rule")
def escapes():
    for path, text, why in (
        ("misc/a.h", "", "none of the layers"),
        ("common/a.h", '#include "../frontend/a.h"\n', "from the root"),
        ("messaging/lite/a.h", "void f(Exchange&);\n", "speaks a protocol"),
    ):
        found = violations(path, text)
        expect(len(found) == 1 and why in found[0], f"{path}: {found}")
