# SPDX-License-Identifier: Apache-2.0
"""Published figures come from warm JVMs, and both READMEs repeat them."""

import itertools
import re

import warm_up
from page import ROOT, examples
from suite import test

NUMBER = r"\d+(?:[.,]\d+)*"


def read(page):
    return (ROOT / page).read_text()


@test("figures.the-warm-up-waits-for-a-plateau")
def plateau():
    rates = [10, 20, 20, 40, 41, 39, 40]
    assert warm_up.wait_for_plateau("a JVM", zip(rates, itertools.repeat(0))) == rates[:6]
    for never in (((1.04**window, 0) for window in itertools.count()), itertools.repeat((10, 0.5))):
        try:
            warm_up.wait_for_plateau("a JVM", never)
        except SystemExit as refusal:
            assert "nothing is published" in str(refusal)
        else:
            raise AssertionError("a JVM that still improves or compiles counts as warm")


@test("figures.the-readme-has-those-of-the-benchmarks")
def readme():
    pages = [read("docs/reference/benchmarks.md"), read("docs/reference/benchmarks-sets.md")]
    assert all(len(re.findall(r"commit [0-9a-f]{7}", page)) == 1 for page in pages)
    section = read("README.md").partition("## Performance")[2].partition("\n## ")[0]
    cells = [cell for line in section.splitlines() for cell in line.split("|")[2:]]
    shown, measured = set(re.findall(NUMBER, " ".join(cells))), set(re.findall(NUMBER, " ".join(pages)))
    assert shown and shown <= measured, shown - measured


@test("figures.the-chinese-readme-has-the-same-commands-and-figures")
def chinese():
    pages = ("README.md", "README.zh-CN.md")
    english, translated = ([re.sub(r" +(#|//) .*", "", block) for block in examples(page)] for page in pages)
    assert english == translated
    for ours, theirs in zip(*(read(page).splitlines() for page in pages), strict=True):
        for pattern in (NUMBER, r"`[^`]+`", r"\]\((?!README)[^)]+\)"):
            assert sorted(re.findall(pattern, ours)) == sorted(re.findall(pattern, theirs)), (ours, theirs)
