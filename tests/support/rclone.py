# SPDX-License-Identifier: Apache-2.0
"""`rclone serve s3` on loopback: a second server with S3's API that checks signatures."""

import fcntl
import shutil
import socket
import subprocess
import time

from driver import install

INSTALLED = install.CACHE / "rclone/bin/rclone"  # Debian's is too old to serve S3
START_SECONDS = 120


def program():
    """Installs it if necessary. None: that needs micromamba."""
    install.CACHE.mkdir(parents=True, exist_ok=True)
    with open(install.CACHE / "rclone.lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not INSTALLED.exists() and shutil.which("micromamba"):
            subprocess.run(["micromamba", "create", "-qy", "-p", INSTALLED.parents[1], "-c", "conda-forge", "rclone"], check=True)
    return INSTALLED if INSTALLED.exists() else None


def start(work, processes, free_port, tls=None):
    """Adds the server to `processes`. Returns the variables that lead to its bucket `backups`. `tls`: key and certificate."""
    port, root = free_port(), work / "rclone"
    (root / "backups").mkdir(parents=True)
    command = [program(), "serve", "s3", root, f"--addr=127.0.0.1:{port}", "--auth-key=key,secret", "--config="]
    if tls:
        command += [f"--key={tls[0]}", f"--cert={tls[1]}"]
    processes.append(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                url = f"{'https' if tls else 'http'}://127.0.0.1:{port}"
                return {"AWS_ENDPOINT_URL": url, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}
        time.sleep(0.1)
    raise TimeoutError(f"rclone does not listen after {START_SECONDS} s")
