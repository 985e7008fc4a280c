# SPDX-License-Identifier: Apache-2.0
"""The console's Chinese dictionaries cover the sources."""
import json
import re

from harness.console import ROOT
from harness.runner import test

WEB = ROOT / "cli/console/web"
# The sources of the sentences that pages show as data.
SERVER_SOURCES = ("cli/doctor/*_rules.cc", "cli/commands/topic_risks.cc", "broker/messaging/trace/*.cc")


def dictionary(name):
    rows = re.findall(r'^  (".*":\s+".*"),$', (WEB / name).read_text(), re.M)
    entries = json.loads("{" + ",".join(rows) + "}")
    for key, translation in entries.items():
        assert sorted(map(int, re.findall(r"\{(\d)!?\}", translation))) == list(range(key.count("{}"))), key
    return entries


def phrases(path):
    """The string literals of several words in a C++ file, with {} for each value."""
    code = re.sub(r"(^|\s)//.*", "", path.read_text())
    for literals in re.findall(r'(?:"(?:[^"\\\n]|\\.)*"\s*)+', code):
        text = re.sub(r"\{:.*?\}", "{}", "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', literals)))
        text = re.sub(r"(?<=[a-z])\{\}", "", text)  # an optional ending
        yield from (part for part in text.split("; ") if re.search(r"[a-z]{2} |\} [a-z]{2}", part))


@test("console.every-text-has-a-translation")
def translations(_):
    scripts = "".join(file.read_text() for file in WEB.glob("*.js") if not file.name.startswith("zh"))
    keys = {re.sub(r"\$\{.*?\}", "{}", text) for text in re.findall(r"\bt`([^`]*)`", scripts)}
    known = set(dictionary("zh.js"))
    assert keys == known, f"not translated: {keys - known}; not used: {known - keys}"
    assert not (unmarked := re.findall(r"(?<!\w)['`][A-Z][a-z]+ [a-z].*", scripts)), unmarked

    patterns = dictionary("zh_server.js")
    missing = [phrase for name in SERVER_SOURCES for path in ROOT.glob(name) for phrase in phrases(path)
               if not any(phrase in key for key in patterns)]
    assert not missing, "zh_server.js lacks:\n" + "\n".join(missing)


@test("console.every-check-has-a-title")
def titles(_):
    manual = (ROOT / "docs/reference/doctor.md").read_text()
    checks = set(re.findall(r"^\| `([\w-]+)` \| (?:problem|warning|advice) ", manual, re.M))
    titled = set(re.findall(r"'([\w-]+)': t`", (WEB / "checks.js").read_text()))
    assert checks == titled, f"no title: {checks - titled}; no check: {titled - checks}"
