# SPDX-License-Identifier: Apache-2.0
"""The tests' third-party Python libraries. The first import installs requirements.txt below build/python."""

import fcntl
import hashlib
import importlib
import subprocess
import sys
from pathlib import Path

REQUIREMENTS = Path(__file__).resolve().with_name("requirements.txt")


def _installed():
    digest = hashlib.sha256(REQUIREMENTS.read_bytes() + sys.version.encode()).hexdigest()
    folder = REQUIREMENTS.parents[2] / "build/python" / digest[:16]
    with REQUIREMENTS.open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "complete").exists():
            pip = [sys.executable, "-m", "pip", "install", "-q", "--disable-pip-version-check", "--root-user-action=ignore"]
            subprocess.run([*pip, "--upgrade", "--target", folder, "-r", REQUIREMENTS], stdout=sys.stderr, check=True)
            (folder / "complete").touch()
    return str(folder)


sys.path.insert(0, _installed())
yaml = importlib.import_module("yaml")
