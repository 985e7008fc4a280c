# SPDX-License-Identifier: Apache-2.0
"""The layer rule of broker/, for tools/check-deps: includes point downward only."""

import re
from collections.abc import Iterator
from pathlib import Path

LAYERS = ("frontend", "control", "messaging", "common")  # from the top
WIRING = ("main.cc", "app.h", "app.cc", "running_broker.h", "running_broker.cc")  # above all layers
INCLUDE = re.compile(r'^\s*#\s*include\s+["<]([^">]+)[">]', re.M)
# Code in these folders takes values and returns values.
WITHOUT_PROTOCOL = ("control/admin/", "messaging/", "common/")
PROTOCOL_NAME = re.compile(r"\b(Exchange|LateReply|CommandView|net::Connection\w*)\b")


def rank(path: str) -> int | None:
    """Of a path below broker/. Lower layers have higher ranks; None if it is in no layer."""
    if path in WIRING:
        return -1
    layer = path.partition("/")[0]
    return LAYERS.index(layer) if layer in LAYERS else None


def violations_in(path: str, text: str) -> Iterator[str]:
    own = rank(path)
    if own is None:
        yield f"is in none of the layers {', '.join(LAYERS)}"
        return
    for included in INCLUDE.findall(text):
        if ".." in included.split("/"):
            yield f"includes {included}; name it from the root of the repository"
        elif included.startswith("broker/"):
            other = rank(included.removeprefix("broker/"))
            if other is None or other < own:
                yield f"includes {included}; includes go downward only: {' -> '.join(LAYERS)}"
    if path.startswith(WITHOUT_PROTOCOL) and (found := PROTOCOL_NAME.search(text)):
        yield f"names {found[1]}; only broker/frontend speaks a protocol"


def violations(root: Path) -> list[str]:
    broker = root / "broker"
    return [
        f"{file.relative_to(root)}: {violation}"
        for file in sorted(broker.rglob("*"))
        if file.suffix in (".h", ".cc")
        for violation in violations_in(file.relative_to(broker).as_posix(), file.read_text())
    ]
