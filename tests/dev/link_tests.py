# SPDX-License-Identifier: Apache-2.0
"""Links to the repository's files and to the headings of its pages lead somewhere."""

import functools
import re
import subprocess
from collections import Counter
from urllib.parse import unquote

from page import ROOT
from suite import Skip, expect, test

QUOTED_PAGE = re.compile(r'"([\w./-]+\.md(?:#[\w-]+)?)"')


def tracked(*patterns):
    """The files, also new ones, without symbolic links."""
    if not (ROOT / ".git").exists():
        raise Skip("needs a git checkout")
    command = ["git", "ls-files", "-z", "-co", "--exclude-standard", "--", *patterns]
    names = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.split("\0")
    return [path for name in names if (path := ROOT / name).is_file() and not path.is_symlink()]


def without_blocks(text):
    return re.sub(r"^ *```.*?^ *```$", "", text, flags=re.M | re.S)


def anchors(text):
    """As GitHub derives them from the headings. It numbers repeated ones. A page can also set its own."""
    headings = re.findall(r"^#+ (.*)", without_blocks(text), re.M)
    slugs = Counter(re.sub(r"\]\(.*?\)|[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)
    derived = {f"{slug}-{number}" if number else slug for slug, count in slugs.items() for number in range(count)}
    return derived | set(re.findall(r'<a (?:id|name)="([^"]+)"', text))


def links(text):
    """The relative targets of a page's links, images and link definitions."""
    prose = re.sub(r"`[^`\n]*`", "", without_blocks(text))
    targets = re.findall(r'(?:\]\(|^\[[^\]]+\]: |\b(?:src|href)=")([^\s)"]+)', prose, re.M)
    return [target for target in targets if not re.match(r"[a-z]+:", target)]


@functools.cache
def page_anchors(path):
    return anchors(path.read_text())


def expect_targets(references):
    """Each reference is a file, the folder that its target is relative to, and that target."""
    expect(references, "no links were found")
    broken = set()
    for source, folder, target in references:
        name, _, anchor = unquote(target).partition("#")
        path = (folder / name).resolve() if name else source
        if re.fullmatch(r"\d{4}", path.name):  # comments name a decision record by its number
            path = next(path.parent.glob(f"{path.name}-*.md"), path)
        if not path.exists() or (anchor and path.suffix == ".md" and anchor not in page_anchors(path)):
            broken.add(f"\n  {source.relative_to(ROOT)}: {target}")
    expect(not broken, f"{len(broken)} broken:" + "".join(sorted(broken)))


@test("links.are-read-as-github-reads-them")
def syntax():
    text = "# A `b_c`, d\n## [E](e.md)\n## E\n```\n# f [g](g.md)\n```\n`[h](h.md)` [`i`](#e) ![j](j.png) [k](https://k)\n"
    assert anchors(text) == {"a-b_c-d", "e", "e-1"}, anchors(text)
    assert links(text) == ["e.md", "#e", "j.png"], links(text)


@test("links.of-pages")
def pages():
    expect_targets([(path, path.parent, target) for path in tracked("*.md") for target in links(path.read_text())])


@test("links.of-sources-charts-and-scripts")
def sources():
    """Also paths that a page names without a link, and those in the repository's URLs."""
    path_in_docs = re.compile(r"docs/(?<![\w.-]docs/)(?<!\.org/docs/)[\w./-]*\w(?:#[\w-]+)?(?![\w./-]*\*)")
    texts = ((path, path.read_text(errors="ignore")) for path in tracked(":!*.xz", ":!*.gz", ":!*.png"))
    expect_targets([(path, ROOT, target) for path, text in texts for target in path_in_docs.findall(text)])


@test("links.of-error-entries")
def error_entries():
    texts = ((path, re.sub(r'"\s+"', "", path.read_text())) for path in tracked("libs/errors/entries"))
    expect_targets([(path, ROOT / "docs", target) for path, text in texts for target in QUOTED_PAGE.findall(text)])
