# SPDX-License-Identifier: Apache-2.0
"""Metrics that the programs expose: those of docs/reference/metrics.md, which unit tests keep equal to the programs."""
import re

from harness import helm
from suite import expect

PAGE = helm.ROOT / "docs" / "reference" / "metrics.md"
NAME = r"(?:rocketmq|gantry|process)_\w+"


def known():
    """Rows of the page's tables."""
    return set(re.findall(rf"^\| `({NAME})`", PAGE.read_text(), re.M))


def check(title, query, recorded=frozenset()):
    """`recorded`: names that rules give."""
    names = re.findall(rf"\b(?:{NAME}|gantry:\w+)", query)
    expect(names, f"{title}: no metric in {query}")
    for name in names:
        base = re.sub(r"_(bucket|sum|count)$", "", name)
        expect(name in recorded or name in known() or base in known(), f"{title}: {name} is not in {PAGE.name}")
