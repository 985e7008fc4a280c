# SPDX-License-Identifier: Apache-2.0
"""The local cluster accepts NetworkPolicies and ignores them, unless this enforces them."""
import contextlib
import os
import subprocess
import tempfile

from driver import install
from harness import cluster
from harness.shell import ROOT, CommandFailed, kubectl_json, run
from suite import Skip


def controller():
    program = install.CACHE / "go-policies"
    # With the options of the cluster's add-ons, so that Go finds the Kubernetes client compiled.
    run("env", "CGO_ENABLED=0", "go", "build", "-C", ROOT / "tests" / "e2e" / "policies", "-buildvcs=false", "-trimpath",
        "-gcflags=all=-dwarf=false", "-o", program, ".", timeout=1800)
    return program


@contextlib.contextmanager
def enforced():
    if not cluster.is_local():
        raise Skip("the firewall of somebody else's nodes is not changed")
    install.need_tool("ipset", "ipset")
    node = kubectl_json("get", "nodes")["items"][0]["metadata"]["name"]
    with tempfile.TemporaryFile("w+") as said:
        process = subprocess.Popen([controller(), node], stdin=subprocess.PIPE, stdout=said, stderr=said, env=os.environ)
        try:
            yield
        finally:
            process.stdin.close()
            if process.wait(120) != 0:
                said.seek(0)
                raise CommandFailed(f"the controller of NetworkPolicies ended with {process.returncode}: {said.read()[-2000:]}")
