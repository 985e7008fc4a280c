# SPDX-License-Identifier: Apache-2.0
"""The queries of Grafana dashboards, as Grafana sends them to Prometheus."""

import json
import re
from dataclasses import dataclass
from pathlib import Path

FILES = sorted((Path(__file__).resolve().parents[2] / "charts/gantry/dashboards").glob("*.json"))


@dataclass(frozen=True)
class Query:
    board: str
    title: str  # of the panel, or "variable NAME"
    expression: str
    legend: str = ""
    unit: str = ""
    may_be_empty: bool = False  # the panel has its own text for that case
    regex: str = ""  # of a variable

    def __str__(self):
        return f"{self.board}: {self.title} {self.legend}".strip()

    def filled(self, rate_seconds, **chosen):
        """A variable that is not chosen is All."""
        values = {"__rate_interval": f"{rate_seconds}s", "__rate_interval_ms": str(rate_seconds * 1000), "__range": "1h"}
        return re.sub(r"\$([a-z_]+)", lambda found: (values | chosen).get(found[1], ".*"), self.expression)


def panels(parent):
    for panel in parent.get("panels", ()):
        yield panel
        yield from panels(panel)


def of_variable(query):
    """PromQL with one series for each value that the variable offers."""
    if found := re.fullmatch(r"query_result\((.*)\)", query):
        return found[1]
    series, label = re.fullmatch(r"label_values\((.*), ?(\w+)\)", query).groups()
    return f"group by ({label}) (last_over_time({series}[$__range])) unless on ({label}) vector(0)"


def queries(files=FILES):
    for path in files:
        board = json.loads(path.read_text())
        for panel in panels(board):
            defaults = panel.get("fieldConfig", {}).get("defaults", {})
            for target in panel.get("targets", ()):
                yield Query(
                    path.stem,
                    panel["title"],
                    target["expr"],
                    target.get("legendFormat", ""),
                    defaults.get("unit", ""),
                    "noValue" in defaults,
                )
        for variable in board["templating"]["list"]:
            if variable["type"] == "query":
                query = variable["query"] if isinstance(variable["query"], str) else variable["query"]["query"]
                yield Query(path.stem, f"variable {variable['name']}", of_variable(query), regex=variable.get("regex", ""))
