# SPDX-License-Identifier: Apache-2.0
"""The pages of commands and metrics agree with the code. With GANTRY_UPDATE_DOCS=1, they are written."""
import os
import re

from harness.runner import test
from harness.tool import gantry
from page import ROOT

NOWHERE = "127.0.0.1:1"
GENERATED = "<!-- The rest is made from gantry --help, except the text from a comment \"notes\" to the next heading. -->\n"
NOTES = "<!-- notes -->\n"
HELP_COLUMN = 30
PARAMETER = re.compile(
    r"(?P<names>\S+)(?: (?!Excludes:)(?P<type>[A-Z_]+(?:=[A-Z]+(?= \.\.\.)|:PORT|,\.\.\.|\[;ADDR\])?))?"
    r"(?::(?:INT in \[(?P<min>\d+) - (?P<max>\d+)\]|\{(?P<choices>.*)\}|POSITIVE|NONNEGATIVE))?"
    r"(?:=(?P<default>\S+))?(?P<repeats> \.\.\.)?(?P<required> REQUIRED)?(?: Excludes: (?P<excludes>.*))?")
METRIC_SPEC = re.compile(
    r'MetricSpec (?P<constant>k\w+)\{\s*(?:\.name = )?"(?P<name>(?:gantry|rocketmq|process)_\w+)",\s*'
    r'(?:(?:\.type = )?[\w:]*k(?P<type>Counter|Gauge|Histogram),\s*)?(?:\.help =\s*)?"(?P<help>[^"]*)"')


def expect_current(page, text):
    if os.environ.get("GANTRY_UPDATE_DOCS") == "1":
        page.write_text(text)
    assert page.read_text() == text, f"{page.name} is outdated; GANTRY_UPDATE_DOCS=1 writes it anew"


def table_row(cells):
    return "|" + "".join(" " + cell.replace("|", r"\|") + " |" if cell else " |" for cell in cells) + "\n"


def markdown(text):
    """Shows the options and quoted values of a help text as code."""
    return re.sub(r"(?<![\w`])(--[a-z-]+)|(?<!\w)'([^']+)'", lambda match: f"`{match[1] or match[2]}`", text)


def help_entries(usage, titles):
    """The two columns of the help's lists with these titles. A long first column has a line of its own."""
    lines = "".join(re.findall(rf"^(?:{titles}):\n((?:  .*\n)+)", usage, re.M))
    for line, wrapped in re.findall(rf"^(  \S.*)\n( {{{HELP_COLUMN}}}.*)?", lines, re.M):
        left, right = (line, wrapped) if wrapped else (line[:HELP_COLUMN], line[HELP_COLUMN:])
        yield left.strip(), right.strip()


def parameter_row(syntax, meaning):
    parts = PARAMETER.fullmatch(syntax)
    assert parts, f"unknown syntax in the help: {syntax}"
    value = parts["choices"].replace(",", "|") if parts["choices"] else parts["type"]
    name = parts["names"].replace(",", ", ") + (f" {value}" if value else "") + ("…" if parts["repeats"] else "")
    if parts["min"]:
        meaning += f". Range: {parts['min']} to {parts['max']}"
    if parts["excludes"]:
        meaning += ". Excludes " + parts["excludes"].replace(" ", ", ")
    default = "required" if parts["required"] else f"`{parts['default']}`" if parts["default"] else ""
    return table_row([f"`{name}`", default, markdown(meaning)])


def command_sections(notes, *words):
    """The section of a command, and those of its subcommands. Removes the `notes` that it uses."""
    usage = gantry(NOWHERE, *words, "--help").stdout
    description, synopsis = re.match(r"(.*?)\nUsage: ([^\n]*)", usage, re.S).groups()
    title = " ".join(words) or "Global options"
    text = f"\n{'#' * max(2, len(words) + 1)} {title}\n\n"
    text += f"`{synopsis}`\n" + (f"\n{markdown(description)}.\n" if words else "")
    rows = [parameter_row(*entry) for entry in help_entries(usage, "Positionals|Options")
            if not words or entry[0] != "-h,--help"]
    if rows:
        text += "\n| argument or option | default | meaning |\n|---|---|---|\n" + "".join(rows)
    if title in notes:
        text += f"\n{NOTES}{notes.pop(title)}"
    if not words:
        text += "\n## Overview\n\n| purpose | commands |\n|---|---|\n"
        for purpose in re.findall(r"^(\w.*) commands:$", usage, re.M):
            links = (f"[{name}](#{name})" for name, _ in help_entries(usage, f"{purpose} commands"))
            text += table_row([purpose, ", ".join(links)])
    return text + "".join(command_sections(notes, *words, name) for name, _ in help_entries(usage, r"\w.*commands"))


@test("reference.the-page-of-commands-is-made-from-the-code")
def commands(_):
    page = ROOT / "docs/reference/commands.md"
    introduction, _, sections = page.read_text().partition(GENERATED)
    notes = {title: body.partition(NOTES)[2]
             for title, body in re.findall(r"\n#+ ([^\n]*)\n(.*?)(?=\n#+ |\Z)", sections, re.S) if NOTES in body}
    text = introduction + GENERATED + command_sections(notes)
    assert not notes, f"notes on commands that do not exist: {list(notes)}"
    expect_current(page, text)


def metric_specs():
    """The type and help text of each metric that a program uses, by name. The families of rocketmq-exporter are left out."""
    paths = [path for folder in ("broker", "libs", "namesrv", "operator", "sidecar") for path in (ROOT / folder).rglob("*")
             if path.suffix in (".cc", ".h") and not path.name.startswith("exporter_")]
    sources = re.sub(r'"\s+"', "", "".join(path.read_text() for path in paths))  # literals that the formatter has split
    return {spec["name"]: {"type": (spec["type"] or "gauge").lower(), "meaning": spec["help"]}
            for spec in METRIC_SPEC.finditer(sources)
            if not spec["name"].startswith("rocketmq_") or sources.count(spec["constant"]) > 1}


@test("reference.the-page-of-metrics-is-made-from-the-code")
def metrics(_):
    """A MetricSpec has no labels, so the page keeps those, its advice and the order of its rows."""
    page = ROOT / "docs/reference/metrics.md"
    specs, lines, columns = metric_specs(), page.read_text().splitlines(keepends=True), []
    for name in sorted(specs.keys() - set(re.findall(r"^\| `(\w+)` \|", "".join(lines), re.M))):
        likeness = [len(os.path.commonprefix([line, f"| `{name}"])) for line in lines]
        lines.insert(likeness.index(max(likeness)) + 1, f"| `{name}` |\n")
    text = ""
    for line in lines:
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if not cells or cells[0] == "name":
            columns = cells
        elif "type" in columns and cells[0].startswith("`"):
            spec = specs.get(cells[0].strip("`"))
            row = dict(zip(columns, cells, strict=False))
            line = table_row((row | spec).get(column, "") for column in columns) if spec else ""
        text += line
    expect_current(page, text)
