# SPDX-License-Identifier: Apache-2.0
"""The schema of a GantryCluster's spec: values.schema.json as the structural schema that Kubernetes accepts."""

import functools
import json
import re
import textwrap

from libraries import yaml

from harness import helm

DEFINITION = helm.CHART / "crds" / "gantryclusters.yaml"
INDENT = " " * 12
BEGIN = f"{INDENT}# Generated from values.schema.json by tests/chart/run --write-schema.\n"
END = f"{INDENT}# End of the generated part.\n"
PRESERVE = "x-kubernetes-preserve-unknown-fields"
COPIED = ("pattern", "enum", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "minProperties", "required")
OWN_FIELDS = {
    "adoptRelease": {
        "type": "string",
        "description": "Name of an existing Helm release of the chart gantry to take over.",
        "maxLength": 53,
        "pattern": "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$",
    },
    "deletionPolicy": {
        "type": "string",
        "description": "Whether deleting this resource keeps the volumes and generated Secrets (Retain, the default) or not.",
        "enum": ["Retain", "Delete"],
    },
    "upgrade": {
        "type": "object",
        "description": "How a change of the image's tag is carried out.",
        "properties": {
            "waveSeconds": {
                "type": "integer",
                "minimum": 0,
                "maximum": 2592000,
                "description": "How long the upgraded broker sets must be healthy before the next wave. The default is 60.",
            },
            "finalize": {
                "type": "string",
                "description": "The tag whose upgrade is finalized once all broker sets run it, instead of a day later.",
            },
        },
    },
}


def inlined(schema, root):
    parts = [inlined(part, root) for part in schema.get("allOf", [])]
    if "$ref" in schema:
        parts.append(inlined(functools.reduce(dict.get, schema["$ref"].split("/")[1:], root), root))
    return {key: value for part in (*parts, schema) for key, value in part.items() if key not in ("$ref", "allOf")}


def type_of(schema):
    kind = schema.get("type")
    if kind is None and all(isinstance(value, str) for value in schema.get("enum", [None])):
        kind = "string"
    if kind == ["integer", "string"]:
        return {"x-kubernetes-int-or-string": True}
    return {"type": kind} if isinstance(kind, str) else {PRESERVE: True}


def structural(schema, root):
    """Helm checks the few rules that are lost here."""
    schema = inlined(schema, root)
    result = {**type_of(schema), **{key: schema[key] for key in COPIED if key in schema}}
    if "description" in schema and schema["description"] != root["definitions"]["ignored"]["description"]:
        result["description"] = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", schema["description"])
    if result.get("type") == "array":
        result["items"] = structural(schema.get("items", {}), root)
    if result.get("type") == "object":
        others = schema.get("additionalProperties", True)
        if "properties" in schema:
            result["properties"] = {key: structural(value, root) for key, value in schema["properties"].items()}
        if isinstance(others, dict) and "properties" not in schema:
            result["additionalProperties"] = structural(others, root)
        elif others:
            result[PRESERVE] = True
    return result


def spec():
    values = json.loads((helm.CHART / "values.schema.json").read_text())
    result = structural(values, values)
    del result["properties"]["managedBy"], result["properties"]["managedUpgrade"]
    result["description"] = "The values of the chart gantry, and three fields for the cluster operator."
    result["properties"] = {**OWN_FIELDS, **result["properties"]}
    return result


class Dumper(yaml.SafeDumper):
    """Writes each field that has no fields of its own on one line."""

    def ignore_aliases(self, data):
        return True

    def represent_mapping(self, tag, mapping, flow_style=None):
        is_leaf = "properties" not in mapping and any(not isinstance(value, dict) for value in mapping.values())
        return super().represent_mapping(tag, mapping, is_leaf and '"properties"' not in json.dumps(mapping))


def make():
    head, _, rest = DEFINITION.read_text().partition(BEGIN)
    text = yaml.dump({"spec": spec()}, Dumper=Dumper, sort_keys=False, width=10_000)
    return head + BEGIN + textwrap.indent(text, INDENT) + rest[rest.index(END) :]


def write():
    DEFINITION.write_text(make())
