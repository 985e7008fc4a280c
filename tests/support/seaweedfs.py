# SPDX-License-Identifier: Apache-2.0
"""SeaweedFS on this machine: a server with S3's API that checks signatures."""

import json
import shutil
import subprocess
import time

from driver import install
from wire import ports

INSTALLED = install.CACHE / "seaweedfs/bin/weed"
PORTS = [f"{part}.port{kind}" for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")]
START_SECONDS = 120


def program():
    """Installs it if necessary. None: that needs micromamba."""
    if not shutil.which("weed") and not INSTALLED.exists():
        if not shutil.which("micromamba"):
            return None
        subprocess.run(["micromamba", "create", "-qy", "-p", INSTALLED.parents[1], "-c", "conda-forge", "seaweedfs"], check=True)
    return shutil.which("weed") or INSTALLED


def start(work, processes, free_port=ports.reserve_block, volume_mb=64, address="127.0.0.1", tls=None):
    """Adds the server to `processes`. Returns the variables that lead to its bucket `backups`. `tls`: key and certificate."""
    users, chosen = work / "s3.json", {name: free_port() for name in PORTS}
    identity = {"name": "it", "actions": ["Admin"], "credentials": [{"accessKey": "key", "secretKey": "secret"}]}
    users.write_text(json.dumps({"identities": [identity]}))
    command = [program(), "server", f"-ip={address}", f"-dir={work}", "-s3", f"-s3.config={users}", "-s3.port.iceberg=0",
               "-volume.max=50", f"-master.volumeSizeLimitMB={volume_mb}", *(f"-{name}={port}" for name, port in chosen.items())]
    if tls:
        command += [f"-s3.key.file={tls[0]}", f"-s3.cert.file={tls[1]}"]
    processes.append(subprocess.Popen(command, cwd=work, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    url = f"{'https' if tls else 'http'}://{address}:{chosen['s3.port']}"
    create = ["curl", "-sf", "--noproxy", "*", "-X", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", "key:secret"]
    if tls:
        create += ["--cacert", tls[1]]
    deadline = time.monotonic() + START_SECONDS
    # The first write gets one volume at once. The master creates the others 15 seconds after its election, and the second
    # write waits for them.
    probe = f"{url}/backups/probe"
    write = ["-d", "x" * 4096, "-H", "content-type: text/plain", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", probe]
    for request in ([f"{url}/backups"], write, write, ["-X", "DELETE", probe]):
        while subprocess.run([*create, *request], capture_output=True, timeout=START_SECONDS).returncode != 0:
            if time.monotonic() > deadline:
                raise TimeoutError(f"SeaweedFS has no writable bucket after {START_SECONDS} s")
            time.sleep(0.1)
    return {"AWS_ENDPOINT_URL": url, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}
