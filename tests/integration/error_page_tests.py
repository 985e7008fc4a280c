# SPDX-License-Identifier: Apache-2.0
"""The catalogue of errors agrees with the code. With GANTRY_UPDATE_DOCS=1, its page is written."""
import json
import os
import re
from pathlib import Path

from harness.runner import test
from harness.tool import gantry

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/reference/errors.md"
MARK = "<!-- The rest of this page is made from libs/errors/entries. -->\n"
NOWHERE = "127.0.0.1:1"


def sections():
    return json.loads(gantry(NOWHERE, "explain", "--json").stdout)["sections"]


def entries():
    return [entry for section in sections() for entry in section["errors"]]


def sources():
    folders = ("broker", "cli", "libs", "namesrv", "operator", "sidecar")
    return [path for folder in folders for path in (ROOT / folder).rglob("*") if path.suffix in (".cc", ".h")]


@test("errors.the-page-is-made-from-the-code")
def page(_):
    text = PAGE.read_text().partition(MARK)[0] + MARK
    for section in sections():
        text += f"\n## {section['title']}\n"
        for entry in section["errors"]:
            more = f" [Read more](../{entry['page']})." if entry["page"] else ""
            text += f"\n### {entry['number']}\n\n**{entry['title']}.** {entry['cause']}\n\n{entry['remedy']}{more}\n"
    if os.environ.get("GANTRY_UPDATE_DOCS") == "1":
        PAGE.write_text(text)
    assert PAGE.read_text() == text, "GANTRY_UPDATE_DOCS=1 writes the page anew"


@test("errors.each-number-has-one-entry-and-is-used")
def complete(_):
    causes = dict(re.findall(r"^  (k\w+) = (\d+),", (ROOT / "libs/errors/cause.h").read_text(), re.M))
    numbers = [entry["number"] for entry in entries()]
    assert numbers == sorted(set(numbers)) == [f"GTY-{number}" for number in causes.values()], numbers
    used = {name for path in sources() if path.parent.name != "entries" for name in re.findall(r"Cause::(k\w+)", path.read_text())}
    assert not causes.keys() - used, causes.keys() - used


@test("errors.advice-names-only-commands-that-exist")
def commands(_):
    """Also the advice in messages and hints."""
    advised = set()
    for path in sources():
        text = re.sub(r'"\s+"', "", path.read_text())  # literals that the formatter has split
        advised.update(re.findall(r"(?:`|with: |See: )gantry((?: [a-z][a-z-]*){1,2})((?: --[a-z-]+)?)", text))
    assert (" topic create", " --type") in advised, advised
    for words, option in advised:
        words = re.sub("completion .*", "completion", words)  # its argument looks like a command
        usage = gantry(NOWHERE, *words.split(), "--help").stdout
        assert f"Usage: gantry{words} " in usage and option.strip() in usage + "--namesrv", f"gantry{words}{option}"


@test("errors.destructive-advice-states-its-condition-or-cost")
def destructive(_):
    """A new remedy that removes something needs a row here."""
    cautions = {
        "A memory budget is exhausted": "only entries that nothing uses",
        "The upgrade is not finalized": "only if it is permanently lost",
        "The broker set was recovered without this member": "`raftInitialMembers`",
        "The disk is full": "even if they are unconsumed",
        "The log is corrupt": "only if another has an intact copy",
        "The store is incompatible": "Do not delete",
        "An offloaded segment is corrupt or missing": "permanently",
        "Another resource uses the name": "keep the owner",
        "A broker set being removed is not yet drained": "permanently",
        "A pod is waiting to stop": "Do not force-delete",
        "The mirror is stuck on a topic": "before you delete",
    }
    remedies = {entry["title"]: entry["remedy"] for entry in entries()
                if re.search(r"\b(remove|delete|discard|drop|wipe|empty|replace)\b", entry["remedy"], re.I)}
    assert remedies.keys() == cautions.keys(), remedies.keys() ^ cautions.keys()
    for title, caution in cautions.items():
        assert caution in remedies[title], title


@test("errors.advice-names-only-keys-and-pages-that-exist")
def keys_and_pages(_):
    configuration = (ROOT / "docs/reference/configuration.md").read_text()
    for entry in entries():
        for quoted in re.findall(r"`([^`]*)`", entry["cause"] + entry["remedy"]):
            assert quoted.startswith("gantry") or f"\n| `{quoted}`" in configuration, (quoted, entry)
        if entry["page"]:
            path, _, anchor = entry["page"].partition("#")
            headings = re.findall(r"^#+ (.*)", (ROOT / "docs" / path).read_text(), re.M)
            assert not anchor or anchor in [heading.lower().replace(" ", "-") for heading in headings], entry
