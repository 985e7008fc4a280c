# SPDX-License-Identifier: Apache-2.0
"""What is written about the chart, and beside it, is true."""
import re
import subprocess

import dashboards
from libraries import yaml
from harness import config_schema, helm, metric_names, values_page
from suite import expect, test


@test("page.values-are-those-of-the-chart")
def values():
    expect(values_page.PAGE.read_text() == values_page.make(), f"{values_page.PAGE} is old: tests/chart/run --write-page")


@test("page.schema-and-defaults-name-the-same-values")
def schema():
    undocumented, unset = values_page.differences()
    expect(not undocumented, f"in values.yaml and not in the schema: {undocumented}")
    expect(not unset, f"in the schema and not in values.yaml: {unset}")


@test("page.schema-has-the-keys-of-the-programs")
def config_keys():
    expect(config_schema.SCHEMA.read_text() == config_schema.make(),
           f"the definitions of {config_schema.SCHEMA} are old: tests/chart/run --write-schema")


@test("page.resource-definitions-are-those-of-operator-config")
def definitions():
    definitions = sorted((helm.CHART / "crds").glob("*.yaml"))
    linked = sorted(path.resolve() for path in (helm.ROOT / "operator-config" / "crd").iterdir())
    expect(definitions and linked == definitions, "operator-config/crd needs one link to each file of charts/gantry/crds")
    built = subprocess.check_output([helm.tool("kubectl"), "kustomize", helm.ROOT / "operator-config"], text=True)
    for path in definitions:
        expect(yaml.safe_load(path.read_text()) in yaml.safe_load_all(built), f"charts/gantry/crds/Kustomization lacks {path.name}")


@test("page.version-is-the-project's")
def version():
    project = re.search(r"project\(gantry VERSION (\S+)", (helm.ROOT / "CMakeLists.txt").read_text()).group(1)
    chart = re.search(r'^appVersion: "(.*)"', (helm.CHART / "Chart.yaml").read_text(), re.M).group(1)
    expect(chart == project, f"appVersion is {chart}, expected {project}")


@test("dashboard.asks-for-metrics-that-exist")
def dashboard():
    queries = list(dashboards.queries())
    expect(len(queries) > 50, f"only {len(queries)} queries")
    for query in queries:
        metric_names.check(query, query.expression)
