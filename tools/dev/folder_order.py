# SPDX-License-Identifier: Apache-2.0
"""The rules between the folders of one program or layer, for tools/check-deps."""

import re
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

from broker_layers import INCLUDE

MESSAGING = "broker/messaging"
ACYCLIC = ("broker/control", "broker/frontend", "cli", "namesrv", "operator", "sidecar")
WITHOUT_RAFT_CORE = ("broker/frontend", MESSAGING)
RAFT_CORE = re.compile(r"raft::Core\b|\b(core|replica)\(\)")


def sources(root: Path, top: str) -> Iterator[tuple[Path, str]]:
    for file in sorted((root / top).rglob("*")):
        if file.suffix in (".h", ".cc"):
            yield file.relative_to(root), file.read_text()


def includes(root: Path, top: str) -> Iterator[tuple[Path, str, str]]:
    """Yields each file in a folder of `top`, that folder, and another entry of `top` that the file includes."""
    for file, text in sources(root, top):
        own, *rest = file.relative_to(top).parts
        for path in map(Path, INCLUDE.findall(text)):
            if rest and path.is_relative_to(top) and (other := path.relative_to(top).parts[0]) != own:
                yield file, own, other


def order_violations(root: Path) -> Iterator[str]:
    table = re.findall(r"^\| `messaging/(\w+)` \|", (root / "docs/internals/architecture.md").read_text(), re.MULTILINE)
    order = [*table, "context.h"]  # from the top
    for file, own, other in includes(root, MESSAGING):
        if own not in order or other not in order[order.index(own) :]:
            yield f"{file}: includes {other}, which docs/internals/architecture.md does not list below {own}"


def cycles(root: Path, top: str) -> Iterator[str]:
    graph: TopologicalSorter[str] = TopologicalSorter()
    for _, own, other in includes(root, top):
        graph.add(own, other)
    try:
        graph.prepare()
    except CycleError as error:
        yield f"{top}: its folders include each other: {' -> '.join(reversed(error.args[1]))}"


def violations(root: Path) -> Iterator[str]:
    yield from order_violations(root)
    for top in ACYCLIC:
        yield from cycles(root, top)
    for top in WITHOUT_RAFT_CORE:
        for file, text in sources(root, top):
            if found := RAFT_CORE.search(text):
                yield f"{file}: names {found[0]}; use StoreView::raft() instead of the Raft core"
