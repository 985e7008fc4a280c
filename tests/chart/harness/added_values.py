# SPDX-License-Identifier: Apache-2.0
"""The defaults that the oldest released chart lacks, as a template for `helm upgrade --reuse-values`."""
import json
from pathlib import Path

from libraries import yaml

from harness import helm

OLDEST = Path(__file__).resolve().parents[1] / "releases/e48fb80.yaml"
TEMPLATE = helm.CHART / "templates/_added_values.tpl"


def added(old, new):
    found = {}
    for key, value in new.items():
        if key not in old:
            found[key] = value
        elif isinstance(value, dict) and (inside := added(old[key], value)):
            found[key] = inside
    return found


def make():
    values = added(yaml.safe_load(OLDEST.read_text()), yaml.safe_load((helm.CHART / "values.yaml").read_text()))
    return ("{{/* Generated from values.yaml by tests/chart/run --write-schema. See _earlier_values.tpl. */}}\n"
            '{{- define "gantry.values.added" -}}\n' + json.dumps(values, indent=1) + "\n{{- end -}}\n")


def write():
    TEMPLATE.write_text(make())
