#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Examples of the documentation, so that tests run what readers copy.

usage: tests/support/page.py PAGE WORDS    prints an example, for tests that are shell scripts
tools/check-examples looks for these calls, so write the page and the words as literals.
"""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def examples(page):
    """The blocks of code of a page."""
    return re.findall(r"^```\w*\n(.*?)^```$", (ROOT / page).read_text(), re.M | re.S)


def example(page, words, replacements=None):
    """The block that has these words in it. `replacements` fills in its placeholders, and each of them must occur."""
    found = {block for block in examples(page) if words in block}
    if len(found) != 1:
        raise ValueError(f"{page}: {len(found)} examples with {words!r} instead of one")
    text = found.pop()
    for old, new in (replacements or {}).items():
        if old not in text:
            raise ValueError(f"{page}: the example with {words!r} has no {old!r}")
        text = text.replace(old, str(new))
    return text


def transcript(text):
    """The command and the output of an example that begins with a prompt."""
    command, _, output = text.partition("\n")
    return command.removeprefix("$ "), output


def missing_lines(shown, output):
    """The lines of a page's output that the real output lacks. Numbers, durations, ids and the widths of columns may differ."""
    def shape(line):
        line = re.sub(r"\b\d[\d.]* (ms|s|min|h|d)\b( \d+ (s|min|h)\b)?", "DURATION", line)
        return re.sub(r"\b[0-9A-F]{32,}\b|\d[\d.,]*", "0", line).split()

    real = [shape(line) for line in output.splitlines()]
    return [line for line in shown.splitlines() if line and shape(line) not in real]


if __name__ == "__main__":
    print(example(*sys.argv[1:3]), end="")
