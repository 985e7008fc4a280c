# SPDX-License-Identifier: Apache-2.0
"""Integration tests use the harness's client and named codes, and share code only through the harness."""
import ast
import re
from pathlib import Path

from harness import tiers
from suite import expect, test

FOLDER = Path(__file__).resolve().parents[1] / "integration"
UNCONVERTED = {line for line in (FOLDER / "unconverted.txt").read_text().splitlines() if not line.startswith("#")}
CLIENT = "harness/session.py"
CODE = r"(\d+|[A-Z][A-Z_0-9]*)\b"  # a number, or a file's own constant
# Each is matched against the start of every import, definition, loop, call and comparison, as ast.unparse prints it.
RULES = {
    "name the request with harness.codes.Request": rf".*\.(call|must|ask)\({CODE}|call_once\([^,]+, [^,]+, {CODE}|Row\(\d"
                                                   r"|for code in [(\[{]\d|import request_codes|from request_codes ",
    "name the response with harness.codes.Response": rf".*\.code (==|!=|in|not in) [(\[{{]?(\d|(?<!in ){CODE})",
    "use harness.session.Session": r"def send\(|(remoting\.)?Connection\(|.*\.connect\(\)"
                                   r"|from wire\.framework import .*\bsend\b",
    "move what test files share into harness/": r"(from|import) [\w.]+_tests\b|from [\w.]+ import .*\w_tests\b",
}


def findings(source):
    """Yields the line and the advice."""
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.FunctionDef(name=name):
                text = f"def {name}("
            case ast.For() | ast.comprehension():
                text, node = f"for {ast.unparse(node.target)} in {ast.unparse(node.iter)}", node.iter
            case ast.Import() | ast.ImportFrom() | ast.Call() | ast.Compare():
                text = ast.unparse(node)
            case _:
                continue
        yield from ((node.lineno, advice) for advice, pattern in RULES.items() if re.match(pattern, text))


def sources():
    names = (str(path.relative_to(FOLDER)) for path in sorted(FOLDER.rglob("*.py")))
    return {name: (FOLDER / name).read_text() for name in names if f"tests/integration/{name}" not in tiers.EXEMPT}


@test("integration-style.files-follow-the-rules")
def files():
    found = {name: findings(source) for name, source in sources().items() if name != CLIENT}
    faults = [f"{name}:{line}: {advice}" for name in sorted(found.keys() - UNCONVERTED)
              for line, advice in sorted(set(found[name]))]
    expect(not faults, "\n".join(faults))
    stale = sorted(name for name in UNCONVERTED if not any(found.get(name, ())))
    expect(not stale, f"remove {stale} from tests/integration/unconverted.txt")


@test("integration-style.the-rules-find-each-fault")
def rules():
    for source in ("client.must(310)", "client.call(SEND)", "call_once(address, None, 26)", "for code in (11, 12): pass",
                   "assert client.try_pull('T').code == 0", "assert response.code in (1, 2)", "response.code != REFUSED",
                   "def send(client): pass", "remoting.Connection(address)", "with broker.connect() as client: pass",
                   "from tier_tests import pop", "import copies.readiness_tests"):
        expect(any(findings(source)), f"nothing found in: {source}")
    for source in ("client.call(Request.HEART_BEAT).code == Response.SUCCESS", "response.code in GOES_ON", "site.ask('switch')"):
        expect(not any(findings(source)), source)
