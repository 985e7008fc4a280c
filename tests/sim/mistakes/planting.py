# SPDX-License-Identifier: Apache-2.0
"""Plants mistakes into C++ sources. Each is behind a switch, so one build serves for all of them."""

import re
from typing import NamedTuple


class Edit(NamedTuple):
    """`right` occurs once in the file. The part between « and », by default all of it, is replaced by `wrong`. That part is
    an expression, whole statements, or empty to insert a statement."""

    file: str
    right: str
    wrong: str


class Mistake:
    """Further edits remove other checks that would hide the mistake. Seeds without the features in `needs` cannot reach
    it, and are skipped to save time. If random features seldom expose it, `features` names those that every seed runs with."""

    def __init__(self, name, file, right, wrong, *more, finder="raft", needs="", features=""):
        self.name, self.finder = name, finder
        self.options = [f"--{flag}={names}" for flag, names in (("needs", needs), ("with", features)) if names]
        self.edits = [Edit(file, right, wrong), *more]
        self.switch = "GANTRY_MISTAKE_" + re.sub(r"\W+", "_", name).upper()


def locate(text, edit):
    """Returns the start and end of the marked part. Line breaks and indentation may differ."""
    parts = re.split("[«»]", edit.right) if "«" in edit.right else ["", edit.right, ""]
    pattern = "{}({}){}".format(*(r"\s+".join(map(re.escape, part.split(" "))) for part in parts))
    found = list(re.finditer(pattern, text))
    if len(found) != 1:
        raise ValueError(f"{edit.file}: expected once, found {len(found)} times: {edit.right}")
    return found[0].span(1)


def planted_sources(root, mistakes):
    """Returns the new text of each changed file. Only text is inserted, so without a switch the code does what it did."""
    insertions = {}
    for mistake in mistakes:
        is_on = f'([] {{ static const bool is_on = std::getenv("{mistake.switch}") != nullptr; return is_on; }}())'
        for edit in mistake.edits:
            text = (root / edit.file).read_text()
            start, end = locate(text, edit)
            if start == end:
                added = [(start, f"if {is_on} {{ {edit.wrong} }} ")]
            elif text[end - 1] == ";":
                added = [(start, f"{{ if {is_on} {{ {edit.wrong} }} else {{ "), (end, " } }")]
            else:
                added = [(start, f"({is_on} ? ({edit.wrong}) : ("), (end, "))")]
            insertions.setdefault(edit.file, []).extend(added)
    sources = {}
    for file, added in insertions.items():
        text = (root / file).read_text()
        for position, code in sorted(added, reverse=True):
            text = text[:position] + code + text[position:]
        sources[file] = text
    return sources
