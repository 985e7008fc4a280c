# SPDX-License-Identifier: Apache-2.0
"""./dev run on systems other than Debian 12 and 13. tests/package/container runs it with a real Docker daemon."""
import shutil
import subprocess
import tempfile
from pathlib import Path

from suite import expect, test

ROOT = Path(__file__).resolve().parents[2]


def dev_run(os_release, docker=None):
    """Runs it with a PATH that has no package manager and no compiler. `docker`: the script that plays Docker."""
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        for tool in ("bash", "dirname", "fold", "grep", "sed", "uname"):
            (folder / tool).symlink_to(shutil.which(tool))
        if docker:
            (folder / "docker").write_text(f"#!/bin/sh\n{docker}\n")
            (folder / "docker").chmod(0o755)
        (folder / "os-release").write_text(os_release)
        return subprocess.run([ROOT / "dev", "run"], env={"PATH": directory, "GANTRY_OS_RELEASE": f"{directory}/os-release"},
                              capture_output=True, text=True, check=False)


@test("system.without-docker-it-says-what-to-install")
def without_docker():
    for name, os_release in (("Fedora Linux 42", 'ID=fedora\nVERSION_ID=42\nPRETTY_NAME="Fedora Linux 42"\n'),
                             ("Debian 11", 'ID=debian\nVERSION_ID="11"\nPRETTY_NAME="Debian 11"\n')):
        done = dev_run(os_release)
        expect(done.returncode == 1, done)
        for text in (f"this is {name},", "Install Docker", "GANTRY_NATIVE=1", "libcpp-httplib-dev"):
            expect(text in done.stderr, f"{text!r} is not in: {done.stderr}")


@test("system.a-docker-daemon-that-does-not-answer-is-named")
def daemon_is_down():
    done = dev_run("ID=arch\n", docker="echo permission denied >&2; exit 1")
    expect(done.returncode == 1 and "daemon does not answer: permission denied" in done.stderr, done)
