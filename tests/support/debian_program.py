# SPDX-License-Identifier: Apache-2.0
"""One program out of a Debian package whose installation would start a server."""

import os
import subprocess
import tempfile
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "build" / "tools"


class DownloadFailed(Exception):
    """The text is apt-get's."""


def unpacked(package, program):
    """The program's path below build/tools. The package is downloaded on first use."""
    kept = TOOLS / program
    if not kept.exists():
        TOOLS.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=TOOLS) as folder:
            download = subprocess.run(
                ["apt-get", "download", "-q", package], cwd=folder, capture_output=True, text=True, check=False
            )
            archive = next(Path(folder).glob("*.deb"), None)
            if archive is None:
                raise DownloadFailed(download.stderr.strip())
            subprocess.run(["dpkg-deb", "-x", archive, folder], check=True)
            os.replace(Path(folder) / "usr" / "bin" / program, kept)
    return kept
