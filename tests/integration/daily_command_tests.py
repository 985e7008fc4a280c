# SPDX-License-Identifier: Apache-2.0
"""The command line's search, producers, broker settings, key-value table, profiles, completion and JSON errors."""

import json
import os
import subprocess
import time
import zlib
from collections.abc import Callable
from functools import partial
from typing import Any

from driver import install
from example_tests import TAB_IN_ZSH
from harness.broker import Broker, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Context, Speed, test
from harness.tenants import ADMIN, MARKER, USERS
from harness.terminal import Terminal
from harness.tool import command, gantry
from harness.wait import until
from migration.cluster import OldCluster
from waiting_tests import Client, done

Run = Callable[..., Any]


def parsed(run: Run, *words: object, status: int | None = 0) -> Any:
    return json.loads(run("--json", *words, status=status).stdout)


def started(context: Context, *settings: str, sets: str = "a") -> tuple[NameServer, list[Broker], Run]:
    names = NameServer(context)
    brokers = [
        context.broker(f"namesrvAddr={names.address}", f"brokerName=broker-{name}", *settings, store=name) for name in sets
    ]
    for broker in brokers:
        broker.start()
    run = partial(gantry, names.address)
    until("the brokers to register", lambda: len(parsed(run, "cluster", status=None)["brokers"]) == len(sets))
    return names, brokers, run


def pages(run: Run, *words: object, cursor: str = "") -> list[Any]:
    found: list[Any] = []
    while cursor or not found:
        found.append(parsed(run, "message", "search", *words, "--after", cursor))
        assert found[-1]["next"] != cursor or not cursor, found[-1]
        cursor = found[-1]["next"]
    return found


def bodies(found: list[Any]) -> list[str]:
    return sorted(message["body"] for page in found for message in page["messages"])


@test("cli.search-neither-skips-nor-repeats")
def search(context: Context) -> None:
    _, brokers, run = started(context, sets="ab")
    run("topic", "create", "orders", "--queues", 3)
    clients = [Client(broker) for broker in brokers]
    sent = [f"{n:03} {'paid' if n % 5 else 'expired'}" for n in range(240)]
    for n, body in enumerate(sent):
        clients[n % 2].send("orders", body.encode(), n % 3, amount=str(n))
    for limit, value in (("budget", 47), ("count", 11), ("budget-bytes", "9k")):
        found = pages(run, "orders", "--body", "expired", f"--{limit}", value)
        assert bodies(found) == sent[::5] and sum(page["scanned"] for page in found) == 240, found
        assert found[0]["stoppedBy"] == limit and found[0]["scanned"] + found[0]["remaining"] == 240, found[0]
        assert found[-1]["stoppedBy"] == "" and found[-1]["remaining"] == 0, found[-1]
    assert bodies(pages(run, "orders", "--body", "expired", "--sql", "amount >= 200", "--budget-time", "1ms")) == sent[200::5]

    stopped = run("message", "search", "orders", "--budget", 7).stderr
    assert "Searched 7 messages" in stopped and "stopped at --budget 7, with 233 messages left" in stopped, stopped
    cursor = stopped.split()[-1]
    for words in (("--body", "other", "--after", cursor), ("--after", cursor[:-1]), ("--after", "nonsense")):
        assert "another search" in run("message", "search", "orders", *words, status=2).stderr

    # The cursor keeps a failed set's offsets, and excludes later messages.
    first = parsed(run, "message", "search", "orders", "--budget", 7)
    clients[0].send("orders", b"late")
    brokers[1].stop()
    second = parsed(run, "message", "search", "orders", "--count", 1000, "--after", first["next"])
    assert second["stoppedBy"] == "error" and second["remaining"] == 120 and "broker-b" in second["notes"][0], second
    assert "Nothing was searched" in run("message", "search", "orders", "--after", second["next"], status=4).stderr
    brokers[1].start()
    until("the route", lambda: "broker-b" in run("topic", "describe", "orders", status=None).stdout)
    assert bodies([first, second, *pages(run, "orders", cursor=second["next"])]) == sent


@test("cli.search-ranges-and-bad-input")
def search_ranges(context: Context) -> None:
    _, (broker,), run = started(context, "enableLmq=true", "enableMultiDispatch=true")
    run("topic", "create", "orders", "--queues", 1)
    client, stored = Client(broker), []
    for body in (b"a", b"b", b"c"):
        client.send("orders", body)
        stored.append(pages(run, "orders")[0]["messages"][-1]["storedMs"])
        until("the next millisecond", lambda: time.time() * 1000 > stored[-1] + 2)
    assert bodies(pages(run, "orders", "--from", stored[1], "--to", stored[1])) == ["b"]
    assert bodies(pages(run, "orders", "--from", stored[2] + 1) + pages(run, "orders", "--to", stored[0] - 1)) == []
    assert pages(run, "orders", "--from", "9d ago")[0]["notes"] == []
    done(client.call(310, {**send_ext("orders", 0), "f": "1"}, zlib.compress("已过期".encode() * 99)))
    assert bodies(pages(run, "orders", "--body", "过期")) == ["已过期" * 99]
    for body in (b"x", b"y", b"z"):
        client.send("orders", body, INNER_MULTI_DISPATCH="%LMQ%phone")
    assert bodies(pages(run, "%LMQ%phone", "--count", 2)) == ["x", "y", "z"]

    said = run("message", "search", "orders", "--sql", "amount >", status=2).stderr
    assert "orders was not searched" in said and "column" in said, said
    run("message", "search", "orders", "--from", "now", "--to", "1h ago", status=2)
    run("message", "search", "ordes", status=3)

    cursor = parsed(run, "message", "search", "orders", "--budget", 1)["next"]
    run("topic", "purge", "orders", "--yes")
    client.send("orders", b"kept")
    (rest,) = pages(run, "orders", cursor=cursor)
    assert not rest["messages"] and "Offsets 1 to 6 of queue broker-a:0 were deleted" in rest["notes"][0], rest
    (page,) = pages(run, "orders", "--from", "9d ago")
    assert bodies([page]) == ["kept"] and "beyond retention" in page["notes"][0] and "stored at" in page["notes"][0], page


@test("cli.search-waits-for-a-quota-and-shows-progress")
def search_progress(context: Context) -> None:
    names, (broker,), run = started(context)
    run("topic", "create", "orders", "--queues", 1)
    client, sent = Client(broker), [f"{n:03}" for n in range(500)]
    for body in sent:
        client.send("orders", body.encode())
    run("quota", "set", "--topic", "orders", "--receive-rate", 1)
    screen, terminal = os.openpty()
    words = ("orders", "--count", 1000, "--budget-time", "1h")
    process = subprocess.Popen(
        command(names.address, "--json", "message", "search", *words), stdout=subprocess.PIPE, stderr=terminal
    )
    context.processes.append(process)
    os.close(terminal)
    shown = b""
    while b"of 500 messages, found" not in shown:
        shown += os.read(screen, 4096)
    process.terminate()
    first = json.loads(process.communicate()[0])
    os.close(screen)
    assert first["stoppedBy"] == "interrupt", first
    run("quota", "delete", "--topic", "orders")
    assert bodies([first, *pages(run, *words, cursor=first["next"])]) == sent


@test("cli.daily-commands-on-rocketmq-4", speed=Speed.HEAVY)
def on_release_4(context: Context) -> None:
    run = OldCluster(context, "apache-4.9").tool
    assert "RocketMQ 4 has no attributes" in run("topic", "create", "orders", "--type", "fifo", "--queues", 1).stderr
    until("the route", lambda: "old-a" in run("topic", "describe", "orders", status=None).stdout)
    run("produce", "orders", "paid", "expired")
    until("the message", lambda: bodies(pages(run, "orders", "--body", "exp")) == ["expired"])
    assert bodies(pages(run, "orders", "--from", "1h ago", "--to", "now")) == ["expired", "paid"]
    assert bodies(pages(run, "orders", "--from", "now") + pages(run, "orders", "--to", "1h ago")) == []
    run("timer", "list")
    run("producer", "list")
    run("broker", "set", "fileReservedTime=99")
    assert parsed(run, "broker", "get", "fileReservedTime")["brokers"][0]["settings"] == {"fileReservedTime": "99"}
    run("kv", "set", "space", "key", "value")
    assert run("kv", "get", "space", "key").stdout == "value\n"


@test("cli.producer-list")
def producers(context: Context) -> None:
    _, (broker,), run = started(context)
    assert parsed(run, "producer", "list") == {"producers": []}
    client = Client(broker)
    done(client.call(34, {}, json.dumps({"clientID": "shop@1", "producerDataSet": [{"groupName": "checkout"}]}).encode()))
    (one,) = parsed(run, "producer", "list")["producers"]
    assert (one["group"], one["clientId"], one["broker"]) == ("checkout", "shop@1", "broker-a"), one
    assert one["address"].startswith("127.0.0.1:") and one["lastHeartbeatMs"] > 0, one
    assert "shop@1" in run("producer", "list").stdout


@test("cli.broker-settings-reach-every-member")
def broker_settings(context: Context) -> None:
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    group.start()
    run = partial(gantry, names.address)

    def roles() -> tuple[int, int]:
        table = run("cluster", status=None).stdout
        return table.count(" leader "), table.count(" follower ")

    def hours() -> list[str]:
        return sorted(one["settings"]["fileReservedTime"] for one in parsed(run, "broker", "get", "fileReservedTime")["brokers"])

    until("all members", lambda: roles() == (1, 2))
    said = run("broker", "set", "fileReservedTime=99", "enableLmq=true", "sendThreadPoolQueueCapacity=5").stdout
    for remark in ("at the next start: enableLmq", "not stored", "no effect in Gantry: sendThreadPoolQueueCapacity"):
        assert said.count(remark) == 3, said
    for setting, status, why in (
        ("fileReservdTime=1", 2, "Did you mean 'fileReservedTime'"),
        ("logLevel", 2, "KEY=VALUE"),
        ("listenPort=1", 2, "--member"),
        ("initAuthenticationUser=x", 2, "secret"),
        ("logLevel=loud", 1, "logLevel"),
        ("storePathRootDir=elsewhere", 1, "storePathRootDir"),
    ):
        assert why in run("broker", "set", "fileReservedTime=1", setting, status=status).stderr, setting
    run("broker", "set", "fileReservedTime=1", "--broker", "", status=2)
    run("broker", "set", "fileReservedTime=1", "--broker", "other", status=3)
    assert hours() == ["99"] * 3
    follower = group.followers(group.leader())[0]
    run("broker", "set", "fileReservedTime=98", "--member", follower.address)
    assert hours() == ["98", "99", "99"]
    follower.stop()
    until("the member to leave the route", lambda: roles() == (1, 1))
    assert "only 2 of the 3 members" in run("broker", "set", "fileReservedTime=97", status=1).stderr
    assert hours() == ["97"] * 2


@test("cli.kv-uses-all-nameservers")
def key_values(context: Context) -> None:
    one, other = NameServer(context), NameServer(context)
    run = partial(gantry, f"{one.address};{other.address}")
    run("kv", "set", "profile", "list", "[a,b]")
    assert gantry(other.address, "kv", "get", "profile", "list").stdout == "[a,b]\n"
    assert parsed(run, "kv", "list", "profile")["entries"] == [
        {"key": "list", "value": "[a,b]", "nameServers": sorted([one.address, other.address])}
    ]
    gantry(other.address, "kv", "set", "profile", "list", "c")
    assert [entry["value"] for entry in parsed(run, "kv", "get", "profile", "list", status=1)["entries"]] == ["[a,b]", "c"]
    assert "is not found on" in run("kv", "delete", "profile", "lits").stdout
    assert "is deleted on" in run("kv", "delete", "profile", "list").stdout
    run("kv", "get", "profile", "list", status=3)
    one.kill()
    partly = run("--json", "kv", "set", "profile", "k", "v", status=1)
    warning, error = map(json.loads, partly.stderr.splitlines())
    assert json.loads(partly.stdout)["nameServers"] == [other.address] and error["error"]["number"] == "GTY-703", partly
    assert warning["warning"].startswith(f"NameServer {one.address} is unreachable: Connection refused"), warning
    assert run("kv", "get", "profile", "k").stdout == "v\n"


@test("cli.profiles-keep-passwords-to-their-cluster")
def profiles(context: Context) -> None:
    names, _, _ = started(context, *USERS)
    empty = NameServer(context)
    run = Terminal(context).run
    file = context.work / ".config/gantry/profiles"
    said = run(
        f"umask 0; echo {ADMIN[1]} | gantry profile set prod -n {names.address} --user admin --password-file -\n"
        f"gantry profile set test -n {empty.address}; gantry profile use prod; gantry --json profile list; gantry broker get"
    )
    assert "fileReservedTime" in said and MARKER not in said and file.stat().st_mode & 0o777 == 0o600, said
    for chosen in ("gantry --profile test", "GANTRY_PROFILE=test gantry"):
        assert empty.address in run(f"{chosen} cluster")
    run(f"NAMESRV_ADDR={empty.address} GANTRY_USER=x GANTRY_PASSWORD=y gantry user list --profile prod")

    # The broker would accept the profile's password, so its refusal shows that none was used.
    for direct in (
        f"gantry -n {names.address}",
        f"NAMESRV_ADDR={names.address} gantry",
        f"GANTRY_PROFILE=prod gantry -n {names.address}",
    ):
        assert "GTY-106" in run(f"{direct} user list", status=1)
    for refused in (
        f"gantry --profile prod -n {empty.address} cluster",
        f"GANTRY_PROFILE=prod NAMESRV_ADDR={empty.address} gantry cluster",
        f"gantry profile set prod -n {empty.address}",
        "gantry --user other cluster",
        "gantry --profile '' cluster",
        "gantry profile set new",
        f"gantry profile set 'a b' -n {empty.address}",
    ):
        run(refused, status=2)
    assert "GTY-709" in run("gantry --profile prd cluster", status=3)

    text = file.read_bytes()
    file.write_bytes(b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n"))
    run("gantry user list")
    file.write_bytes(MARKER.encode() + b"\n" + text)
    said = run("gantry --profile prod cluster", status=1)
    assert "profiles:1:" in said and MARKER not in said, said
    file.write_bytes(text)
    file.chmod(0o640)
    said = run("gantry --profile prod cluster", status=1)
    assert "GTY-709" in said and "chmod 600" in said, said
    run(f"gantry explain 709; gantry -n {empty.address} cluster; chmod 600 {file}; gantry profile delete prod")
    run(f"for n in 1 2 3 4 5 6; do gantry profile set p$n -n {empty.address} & done; wait")
    left = json.loads(run("gantry --json profile list"))
    assert left["current"] == "" and len(left["profiles"]) == 7 and MARKER not in file.read_text(), left


@test("cli.up-ignores-the-profile")
def up_without_profile(context: Context) -> None:
    terminal = Terminal(context)
    terminal.run(f"gantry profile set prod -n {NameServer(context).address} --tls missing.pem; gantry profile use prod")
    assert "missing.pem" in terminal.run("gantry cluster", status=2)
    up = "gantry up --data data --namesrv-port 0 --broker-port 0 --http-port 0 --console-port 0"
    assert "does not apply" in terminal.run(f"{up} --profile prod", status=2)
    assert "other commands use profile prod" in terminal.start(up, "Ctrl-C").log.read_text()


@test("cli.completes-names-and-values", speed=Speed.LONG)
def completion(context: Context) -> None:
    for shell in ("zsh", "fish"):
        install.need_tool(shell, shell)
    names, _, _ = started(context)
    run = Terminal(context).run
    run(
        f"gantry profile set prod -n {names.address}; gantry profile set test -n {NameServer(context).address}\n"
        "gantry profile use prod; gantry topic create orders; gantry topic create 'a|b'; gantry group create billing\n"
        "mkdir functions; gantry completion zsh > functions/_gantry; touch ordinary FILE"
    )

    def in_bash(line: str) -> list[str]:
        words = line.replace(":", " : ").replace("=", " = ")
        return run(
            f"set +e; source <(gantry completion bash); COMP_WORDS=(gantry {words}); COMP_CWORD={len(words.split())}\n"
            '_gantry; echo "${COMPREPLY[@]}"'
        ).split()

    for line, value in (
        ("topic describe ord", "orders"),
        ("--json group lag bil", "billing"),
        ("group lag billing -t ord", "orders"),
        ("consume orders --group=bil", "billing"),
        ("topic create x --type FI", "FIFO"),
        ("--profile pro", "prod"),
        ("broker get fileReservedT", "fileReservedTime"),
        ("--tls ord", "ordinary"),
    ):
        assert in_bash(line) == [value], line
        offered = run(f"gantry completion fish > script; fish -c 'source script; complete -C \"gantry {line}\"'")
        assert [one.split("\t")[0].split("=")[-1] for one in offered.splitlines()] == [value], (line, offered)
        assert run(TAB_IN_ZSH.replace("topic cr", line), shell="zsh").strip().endswith(value), line
    assert in_bash("consume a") == ["a\\|b"] and in_bash("produce orders orde") == []
    run("gantry profile use test")
    assert in_bash("consume orde") == []
    assert in_bash(f"-n {names.address} consume orde") == in_bash("consume --profile=prod orde") == ["orders"]


@test("cli.errors-as-json")
def json_errors(context: Context) -> None:
    names = NameServer(context)
    for words, status, number in ((("topic", "describe", "x\x1b\x9b"), 3, "GTY-201"), (("topic", "lsit"), 2, "GTY-701")):
        failed = gantry(names.address, *words, "--json", status=status)
        error = json.loads(failed.stderr)["error"]
        assert (error["number"], error["exitCode"], failed.stdout) == (number, status, ""), failed
        assert words[-1] in error["message"] and "gantry topic list" in error["hint"] and failed.stderr.strip().isprintable(), (
            failed
        )
    assert gantry(names.address, "produce", "x", "--", "--json", status=None).stderr.startswith("gantry: ")
    assert "Did you mean" not in gantry(names.address, "cluster", "--all", status=2).stderr


@test("cli.attributes-without-effect-say-so")
def attributes(context: Context) -> None:
    _, _, run = started(context, "messageIndexEnable=false")

    def warning(kind: str, name: str, attribute: str) -> str:
        return " ".join(parsed(run, kind, "create", name, "--update", "--attribute", attribute)["warnings"])

    assert "topicRetentionEnable" in warning("topic", "audit", "reserve.time=24")
    assert "no effect on broker-a" in run("topic", "update", "audit", "--attribute", "reserve.time=25").stderr
    run("broker", "set", "topicRetentionEnable=true")
    for kind, name, attribute, why in (
        ("topic", "audit", "reserve.time=26", ""),
        ("topic", "audit", "reserve.time=9999", ""),
        ("topic", "pay", "dedup.ignore=attempt", "dedup=true"),
        ("topic", "pay", "dedup=true", ""),
        ("topic", "pay", "message.history=true", "messageIndexEnable"),
        ("topic", "batch", "queue.type=BatchCQ", "batches"),
        ("topic", "plain", "lite.topic.expiration=60", "not LITE"),
        ("topic", "chat", "message.type=LITE", ""),
        ("topic", "chat", "lite.topic.expiration=1", "minLiteTTl"),
        ("topic", "chat", "lite.topic.expiration=60", ""),
        ("group", "other", "lite.bind.topic=plain", "type LITE"),
        ("group", "bots", "lite.sub.model=Shared", "lite.bind.topic"),
        ("group", "bots", "lite.bind.topic=chat", ""),
        ("group", "bots", "lite.sub.reset.offset.exclusive=true", "=Exclusive"),
        ("group", "bots", "lite.sub.model=Exclusive", ""),
        ("group", "bots", "lite.sub.client.max.event.cnt=20", "ignores"),
    ):
        said = warning(kind, name, attribute)
        assert why in said and bool(said) == bool(why), (attribute, said)
