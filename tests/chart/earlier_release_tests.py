# SPDX-License-Identifier: Apache-2.0
"""Values that a released chart accepted still work."""
import shutil
import tempfile
from pathlib import Path

from libraries import yaml
from harness import added_values, helm
from suite import expect, test


def render(chart, *arguments):
    done = helm.run(helm.tool("helm"), "template", "mq", chart, "--kube-version", helm.KUBE_VERSION, *arguments)
    expect(done.returncode == 0, done.stderr)
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def render_reused(*arguments):
    """With --reuse-values, Helm takes the installed chart's values in place of the new chart's defaults."""
    with tempfile.TemporaryDirectory() as folder:
        chart = shutil.copytree(helm.CHART, Path(folder) / "gantry")
        shutil.copy(added_values.OLDEST, chart / "values.yaml")
        return render(chart, *arguments)


@test("earlier.reused-values-get-the-new-defaults")
def reused():
    changed_defaults = ("--set", "broker.terminationGracePeriodSeconds=120,namesrv.resources.limits.memory=128Mi")
    for more in ((), ("--set", "operator.enabled=false"), ("--set", "external.enabled=true,networkPolicy.enabled=true")):
        got, wanted = render_reused(*more), render(helm.CHART, *changed_defaults, *more)
        different = [key for key in got.keys() | wanted.keys() if got.get(key) != wanted.get(key)]
        expect(not different, f"with {more}, these differ: {different}")


@test("earlier.every-template-completes-the-values")
def completed():
    expect(added_values.TEMPLATE.read_text() == added_values.make(),
           f"{added_values.TEMPLATE} is old: tests/chart/run --write-schema")
    for template in (helm.CHART / "templates").rglob("[!_]*.*"):
        expect(template.read_text().startswith('{{- include "gantry.values.complete" . -}}'), f"{template} does not")


@test("earlier.shards-of-a-nameserver")
def shards():
    config = render(helm.CHART, "--set", "namesrv.config.shards=1")["ConfigMap", "mq-gantry-namesrv"]
    expect(yaml.safe_load(config["data"]["namesrv.yaml"])["shards"] == "1", config["data"])
