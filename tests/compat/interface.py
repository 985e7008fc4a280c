# SPDX-License-Identifier: Apache-2.0
"""Records the public interface, and checks that a later build still has all of it. Additions are fine.

The interface is: commands and flags, fields of JSON output, configuration keys, HTTP routes, metric families, chart
values and CRD fields. The command line, the broker and the NameServer are queried while they run. For the sidecar and
the operator, sources and documents are read.
"""
import functools
import json
import re
import subprocess
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from checks import wait_for
from client import Wire
from servers import BINARIES, ROOT, Servers
from store_contents import fill
from suite import Failure

SERVERS = ("broker", "namesrv")
ANY_VALUE = "*"  # of a chart value whose schema accepts everything
JSON_COMMANDS = (
    "topic create new --queues 1", "topic list", "topic describe plain-a", "group create new", "group list",
    "group describe readers-a", "group lag readers-a", "group reset-offset reset-a --topic plain-a --to earliest --dry-run",
    "produce new hello --key k --tag t", "consume new --from earliest --count 1", "message query --topic new --key k",
    "message get --topic plain-a --queue broker-a:0 --offset 0", "dlq list readers-a", "timer list",
    "lite describe chats-a one", "lite lag taking-chats-a", "user list", "acl list", "cluster", "cluster members",
    "quota set --topic new --send-rate 1000", "quota list", "topic purge new --yes",
    "cluster status", "doctor", "top --once", "explain 201", "topic delete new --yes", "group delete new --yes")


def output(program, *arguments):
    return subprocess.run([BINARIES / program, *arguments], capture_output=True, text=True, timeout=60).stdout


def sources(folder):
    return "".join(path.read_text() for path in sorted((ROOT / folder).rglob("*")) if path.suffix in (".cc", ".h"))


def commands(program, *words):
    """Each command, and each name of each of its flags."""
    name = " ".join((program, *words))
    text = output(program, *words, "--help")
    yield name
    for names in re.findall(r"^  (-[-\w,]+)", text.partition("\nExamples")[0], re.M):
        yield from (f"{name} {flag}" for flag in names.split(","))
    for word in re.findall(r"^  ([a-z][-\w]*)", "".join(re.findall(r"^\w[\w ]*commands:\n((?:.+\n)+)", text, re.M)), re.M):
        yield from commands(program, *words, word)


def configuration_keys():
    for server in SERVERS:
        yield from (f"{server} {key}" for key in re.findall(r"^(\w+) ?[=:]", output(f"gantry-{server}", "--print-config"), re.M))
    page = (ROOT / "docs/reference/configuration.md").read_text()  # a unit test keeps it equal to the programs
    for program, table in re.findall(r"<!-- (\w+) options(.*?)<!-- end", page, re.S):
        for keys in re.findall(r"^\| (`\w+`(?:, `\w+`)*)", table, re.M):
            yield from (f"{program} (documented) {key}" for key in re.findall(r"\w+", keys))


def request(port, path, method="GET"):
    """Status, headers and body."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        answer = direct.open(urllib.request.Request(f"http://127.0.0.1:{port}{path}", method=method), timeout=30)
    except urllib.error.HTTPError as error:
        answer = error
    with answer:
        return answer.status, answer.headers, answer.read().decode()


def routes(ports, known):
    """A server names the methods of a path when it is asked with one that no route has, so nothing is changed."""
    candidates = set(re.findall(r'"(/[a-z][-\w/{}]*[^/"])"', "".join(map(sources, (*SERVERS, "libs/http")))))
    for server, port in ports.items():
        for path in candidates | {route.split()[-1] for route in known if route.startswith(SERVERS)}:
            status, headers, _ = request(port, re.sub(r"\{\w+\}", "x", path), "PATCH")
            if status == 405:
                yield from (f"{server} {method} {path}" for method in re.findall(r"[A-Z]+", headers["Allow"]))
    for name in re.findall(r'^ +\{"(\w+)", \{', (ROOT / "cli/console/console_questions.cc").read_text(), re.M):
        yield f"console /api/{name}"
    for program in ("sidecar", "operator"):
        for method, path in re.findall(r'[.>](get|put|post|del)\(\s*"(/[^"]*)"', sources(program)):
            yield f"{program} {method.upper().replace('DEL', 'DELETE')} {path}"


def metrics(ports):
    for server, path in (("broker", "/metrics"), ("broker", "/metrics/exporter"), ("namesrv", "/metrics")):
        for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", request(ports[server], path)[2], re.M):
            yield f"{server} {path} {name} {kind}"
    for folder in (*SERVERS, "libs/metrics", "sidecar", "operator"):  # also those that need a set, or Kubernetes
        yield from (f"source {name}" for name in re.findall(r'"((?:gantry|rocketmq)_\w+[a-z0-9])"', sources(folder)))


def parsed(text):
    try:
        return json.loads(text)
    except ValueError:
        return None  # so all its fields are gone


def fields(value, path):
    if isinstance(value, list):
        for item in value:
            yield from fields(item, f"{path}[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            if re.fullmatch(r"[a-z][a-zA-Z]*", key):  # other keys are names of topics and the like
                yield f"{path}.{key}"
                yield from fields(item, f"{path}.{key}")


def json_fields(servers):
    for command in JSON_COMMANDS:
        text = output("gantry", "--namesrv", f"127.0.0.1:{servers.namesrv}", "--json", *command.split())
        yield from fields(parsed(text), f"gantry {command}: ")
    for path in ("node", "members", "raft", "leadership", "lag", "maintenance", "probes/pre_restart", "probes/post_restart"):
        yield from fields(parsed(request(servers.http, f"/v1/{path}")[2]), f"broker /v1/{path}: ")
    yield from fields(parsed(request(servers.namesrv_http, "/v1/node")[2]), "namesrv /v1/node: ")


def chart_values(schema, root, path=""):
    if "$ref" in schema:
        yield from chart_values(functools.reduce(dict.get, schema["$ref"].split("/")[1:], root), root, path)
    yield from (f"{path}={json.dumps(value)}" for value in schema.get("enum", []))
    if set(schema) == {"description"}:
        yield f"{path}={ANY_VALUE}"
    for name, part in schema.get("properties", {}).items():
        yield f"{path}.{name}"
        yield from chart_values(part, root, f"{path}.{name}")
    for part in (*schema.get("allOf", []), *schema.get("anyOf", []), *schema.get("oneOf", [])):
        yield from chart_values(part, root, path)
    for key in ("items", "additionalProperties"):
        if isinstance(schema.get(key), dict):
            yield from chart_values(schema[key], root, f"{path}[]")


def crd_fields(text):
    """Parses as much YAML as these files use: a field is a key directly below `properties`."""
    kind, version, parents = re.search(r"^    kind: (\w+)", text, re.M)[1], None, []
    for indent, key, value in re.findall(r"^([ -]*)(\w[-\w]*):(.*)", text, re.M):
        if indent == "    - " and key == "name":
            version = value.strip()
        parents = [parent for parent in parents if parent[0] < len(indent)]
        is_field = bool(parents) and parents[-1][1] == "properties" and not parents[-1][2]
        parents.append((len(indent), key, is_field))
        name = f"{kind} {version} " + ".".join(parent[1] for parent in parents if parent[2])
        if is_field:
            yield name
        for words in re.findall(r"enum: \[(.*?)\]", f"{key}:{value}"):
            yield from (f"{name}={word.strip()}" for word in words.split(","))


def interface(folder, known_routes=()):
    schema = json.loads((ROOT / "charts/gantry/values.schema.json").read_text())
    programs, crds = ("gantry", "gantry-broker", "gantry-namesrv"), (ROOT / "charts/gantry/crds").glob("*.yaml")
    found = {"commands and flags": [name for program in programs for name in commands(program)],
             "configuration keys": list(configuration_keys()),
             "chart values": list(chart_values(schema, schema)),
             "CRD fields": [name for path in crds for name in crd_fields(path.read_text())]}
    with Servers(folder) as servers, Wire(servers.broker) as wire, Wire(servers.namesrv) as names:
        ports = {"broker": servers.http, "namesrv": servers.namesrv_http}
        fill(wire, "a")
        wait_for("a route", lambda: names.call(105, topic="chats-a").code == 0)
        found.update({"metric families": list(metrics(ports)), "JSON fields": list(json_fields(servers)),
                      "HTTP routes": list(routes(ports, known_routes))})
    return {kind: sorted(set(names)) for kind, names in found.items()}


def record(folder, release):
    found = interface(folder)
    if empty := [kind for kind, names in found.items() if not names]:
        raise Failure(f"found no {', '.join(empty)}")
    (release / "interface.json").write_text(json.dumps(found, indent=1) + "\n")


def removed(recorded, found):
    return [f"{kind}: {name}" for kind, names in recorded.items() for name in sorted(set(names) - set(found[kind]))
            if re.sub("=.*", f"={ANY_VALUE}", name) not in found[kind]]


def last_word(name):
    return re.findall(r"[-\w/]+", re.sub(r" (counter|gauge|histogram)$", "", name))[-1]


def is_promised(name, release):
    """Whether the release's user docs show the name, and the changelog has not announced its removal."""
    word = last_word(name)
    announced = (ROOT / "CHANGELOG.md").read_text().partition(f"\n## {release.name}")[0].partition("\n### Removed")[2]
    if re.search(rf"`[^`\n]*(?<![-\w]){re.escape(word)}(?![-\w])[^`\n]*`", announced.partition("\n#")[0]):
        return False
    pages = ("README.md", "docs", ":!docs/internals")
    # Without the history, git fails with another status, and every name counts.
    return subprocess.run(["git", "-C", ROOT, "grep", "-qwF", "-e", word, release.name, "--", *pages]).returncode != 1


def check(release):
    recorded = json.loads((release / "interface.json").read_text())
    with tempfile.TemporaryDirectory(prefix="gantry-compat-") as folder:
        found = interface(Path(folder), recorded["HTTP routes"])
    if missing := [name for name in removed(recorded, found) if is_promised(name, release)]:
        raise Failure(f"{len(missing)} removed: " + "; ".join(missing))
