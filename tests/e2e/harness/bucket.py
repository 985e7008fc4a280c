# SPDX-License-Identifier: Apache-2.0
"""An S3 server with HTTPS and a private CA, on the address of the local cluster's first node."""

import contextlib
import socket
import tempfile
from pathlib import Path

import seaweedfs
from harness.shell import kubectl_json, run


def free_ports(address, count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server((address, 0))).getsockname()[1] for _ in range(count)]


@contextlib.contextmanager
def serving():
    """The variables for the bucket `backups`, and the CA's certificate."""
    address = kubectl_json("get", "nodes", "-l", "pool!=extra")["items"][0]["status"]["addresses"][0]["address"]
    ports, processes = free_ports(address, len(seaweedfs.PORTS)), []
    with tempfile.TemporaryDirectory() as folder:
        key, certificate = Path(folder, "key.pem"), Path(folder, "certificate.pem")
        request = ("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", 2, "-subj", "/CN=bucket")
        run(*request, "-keyout", key, "-out", certificate, "-addext", f"subjectAltName=IP:{address}")
        try:
            variables = seaweedfs.start(Path(folder), processes, ports.pop, address=address, tls=(key, certificate))
            yield variables, certificate.read_text()
        finally:
            for process in processes:
                process.kill()
                process.wait()
