# SPDX-License-Identifier: Apache-2.0
"""tools/check-scripts finds mistakes in new scripts, also in those without a suffix."""
import subprocess
import tempfile
from pathlib import Path

from suite import expect, test

ROOT = Path(__file__).resolve().parents[2]
UNTYPED = "#!/usr/bin/env python3\ndef twice(number):\n    return 2 * number\n"


def findings(folder, text, name="script"):
    """What the check prints about a new file in `folder`; empty if it passes."""
    with tempfile.TemporaryDirectory(dir=ROOT / folder) as directory:
        script = Path(directory) / name
        script.write_text(text)
        done = subprocess.run([ROOT / "tools/check-scripts", script], capture_output=True, text=True, check=False)
    return done.stdout + done.stderr if done.returncode else ""


@test("lint.ruff-checks-tests-too")
def ruff():
    found = findings("tests", "#!/usr/bin/env python3\nprint(undefined)\n")
    expect("Undefined name" in found, found)


@test("lint.only-source-needs-annotations")
def mypy():
    expect("no-untyped-def" in (found := findings("tools", UNTYPED)), found)
    expect(not (found := findings("tests", UNTYPED)), found)


@test("lint.shellcheck")
def shellcheck():
    found = findings("tools", "#!/usr/bin/env bash\nrm $1\n")
    expect("SC2086" in found, found)


@test("lint.eslint-knows-the-browser")
def eslint():
    expect(not (found := findings("cli/console/web", 'document.title = "Gantry";\n', "page.js")), found)
    expect("no-undef" in (found := findings("cli/console/web", 'documnet.title = "Gantry";\n', "page.js")), found)
