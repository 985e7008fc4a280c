# SPDX-License-Identifier: Apache-2.0
"""Runs helm and what belongs to it on the chart."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from libraries import yaml

from suite import Failure, Skip

ROOT = Path(__file__).resolve().parents[3]
CHART = ROOT / "charts" / "gantry"
CACHE = Path(os.environ.get("KUBE_CACHE", Path.home() / ".cache/gantry/cluster"))
KUBE_VERSION = "1.34.0"
NAMESPACE = "shop"
# Kinds that a cluster has when the Prometheus operator is installed.
OPERATOR_KINDS = ["ServiceMonitor", "PrometheusRule"]
WITH_OPERATOR = [o for kind in OPERATOR_KINDS for o in ("--api-versions", f"monitoring.coreos.com/v1/{kind}")]


def tool(name):
    path = os.pathsep.join([os.environ.get("PATH", ""), str(CACHE / "bin")])
    found = shutil.which(name, path=path)
    if found is None:
        raise Skip(f"no {name} on PATH or in {CACHE / 'bin'}")
    return found


def run(*command, text_in=None):
    return subprocess.run([str(part) for part in command], input=text_in, text=True, capture_output=True, check=False)


def ci_files():
    return sorted((CHART / "ci").glob("*-values.yaml"))


def template(*options, release="mq"):
    """The objects that a release consists of."""
    done = run(tool("helm"), "template", release, CHART, "--namespace", NAMESPACE, "--kube-version", KUBE_VERSION, *options)
    if done.returncode != 0:
        raise Failure(f"helm template {' '.join(map(str, options))}: {done.stderr.strip()}")
    return [document for document in yaml.safe_load_all(done.stdout) if document]


def notes(*options):
    """What `helm install` prints at its end; helm shows it only when there is a cluster."""
    with tempfile.TemporaryDirectory() as directory:
        chart = Path(shutil.copytree(CHART, Path(directory) / CHART.name))
        (chart / "templates" / "shown.yaml").write_text(
            'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shown}\n'
            'data:\n  notes: {{ include (print $.Template.BasePath "/NOTES.txt") . | toJson }}\n')
        done = run(tool("helm"), "template", "mq", chart, "--namespace", NAMESPACE, "--kube-version", KUBE_VERSION,
                   "--show-only", "templates/shown.yaml", *options)
    if done.returncode != 0:
        raise Failure(f"helm template {' '.join(map(str, options))}: {done.stderr.strip()}")
    return yaml.safe_load(done.stdout)["data"]["notes"]


def refusal(*options):
    """What helm says to values that it does not take; empty: it takes them."""
    done = run(tool("helm"), "template", "mq", CHART, "--namespace", NAMESPACE, "--kube-version", KUBE_VERSION, *options)
    if "execution error at" in done.stderr and "[GTY-501]" not in done.stderr:
        raise Failure(f"the chart's own refusal has no number: {done.stderr}")
    return done.stderr if done.returncode != 0 else ""


def select(objects, kind, name=None):
    found = [o for o in objects if o["kind"] == kind and name in (None, o["metadata"]["name"])]
    if not found:
        raise Failure(f"no {kind} {name or ''} among {[(o['kind'], o['metadata']['name']) for o in objects]}")
    return found
