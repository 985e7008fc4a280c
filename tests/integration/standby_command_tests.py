# SPDX-License-Identifier: Apache-2.0
"""`gantry standby`, and what the doctor and the console say about two sites."""

import json
import os
import zlib

from harness.codes import Response
from harness.console import ConsoleBrowser, shared, up
from harness.runner import Speed, test
from harness.session import READER, Session
from harness.sites import Site, at, result, two_sites
from harness.tool import gantry
from harness.transactions import COMMIT, NO_CHECKS, ROLLBACK, Producer
from harness.users import ADMIN, SECURED
from harness.wait import until
from wire import remoting


def primaries(site):
    return [front["primarySite"] for front in result(site, "standby", "status")["sets"]]


def await_findings(site, *expected):
    def checks():
        findings = result(site, "doctor", status=None)["findings"]
        return {one["check"] for one in findings if one["check"].startswith("standby-")} - {"standby-lag"}

    site.wait(f"the findings {expected}", lambda: checks() == set(expected))


def consumed(site, topic):
    return [json.loads(line) for line in at(site, "--json", "consume", topic).stdout.splitlines()]


@test("standby-commands.switch-finishes-the-newest-change", speed=Speed.LONG)
def switch(context):
    east, west = two_sites(context, sets=("broker-a", "broker-b"))
    both = f"{east.names.address};{west.names.address}"
    at(east, "topic", "create", "T")
    at(east, "produce", "T", "before")
    for site in east, west:
        await_findings(site)
    assert "standby  following      1/1" in at(west, "standby", "status").stdout
    assert "site west is a standby" in at(west, "cluster").stderr
    assert not at(east, "cluster").stderr
    for words, status, why in (
        (["standby", "switch"], 2, "--yes"),
        (["standby", "switch", "--to", "north", "--yes"], 1, "not 'north'"),
        (["standby", "switch", "--broker", "nobody"], 3, "no broker set"),
        (["standby", "switch", "--wait", "soon"], 2, "--wait"),
        (["standby", "promote", "--accept-loss"], 1, "still the primary"),
        (["standby", "promote", "--drill"], 1, "further standby"),
        (["standby", "surplus", context.work / "none"], 3, "has saved a surplus"),
        (["broker", "set", "fileReservedTime=1"], 1, "is a standby"),
        (["cluster", "transfer", "--broker", "broker-a"], 1, "is a standby"),
        (["cluster", "finalize"], 1, "is a standby"),
        (["cluster", "recover", "--broker", "broker-a"], 1, "is a standby"),
        (["cluster", "recover", "--http", f"127.0.0.1:{west.front().http_port}"], 1, "is a standby"),
    ):
        assert why in (said := at(west, *words, status=status).stderr), said
    assert "two sites" in gantry(both, "standby", "promote", status=2).stderr
    typed = f"-n\n{west.names.address}\nstandby\nswitch\n--to\n"
    assert at(west, "completion", "bash", "--values", input=typed).stdout.split() == ["east", "west"]
    assert primaries(west) == ["east", "east"]

    at(west, "standby", "switch", "--broker", "broker-b", "--yes")
    assert primaries(west) == ["east", "west"]
    await_findings(west, "standby-mixed-roles")
    assert result(east, "standby", "switch", "--yes")["primarySite"] == "west"
    assert "Site west is the primary" in at(east, "standby", "switch", "--to", "west").stdout
    gantry(both, "standby", "switch", "--yes")
    assert primaries(east) == ["east", "east"]
    assert [one["body"] for one in consumed(east, "T")] == ["before"]

    west.sets["broker-b"].members[0].kill()
    await_findings(east, "standby-set-missing", "standby-link")
    assert result(west, "standby", "status")["onlyThere"] == ["broker-b"]
    for site in east, west:
        assert "broker-b: " in at(site, "standby", "switch", "--yes", status=1).stderr
    assert primaries(east) == ["east", "east"]
    east.names.kill()
    east.kill()
    await_findings(west, "standby-no-primary", "standby-set-missing")
    assert "broker-b loses everything" in at(west, "standby", "promote", status=2).stdout


@test("standby-commands.with-users-and-external-addresses", speed=Speed.LONG)
def guarded(context):
    east, west = two_sites(context, *SECURED, linked=True, user=ADMIN)
    admin = {"env": {**os.environ, "GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1]}}
    switch_to = ("standby", "switch", "--yes", "--to")
    at(east, "topic", "create", "T", **admin)
    assert gantry(west.address, *switch_to, "west", status=None).returncode != 0
    assert east.status()["state"] == "primary"
    gantry(west.address, *switch_to, "west", **admin)

    east.link.cut()
    west.wait("the link to fail", lambda: not west.status().get("peerState"))
    said = at(west, *switch_to, "east", "--wait", "1s", status=1, **admin).stderr
    assert "stopped waiting" in said and "Nothing was changed" in said, said
    at(west, "produce", "T", "lost", **admin)
    east.await_state("disconnected")
    east.wait("the link to fail", lambda: not east.status().get("peerState"))
    at(east, "standby", "promote", "--accept-loss", **admin)
    east.link.heal()
    file = context.work / "surplus.jsonl"
    assert "Saved 1 messages" in gantry(west.address, "standby", "rejoin", "--save", file, **admin).stdout
    assert gantry(west.address, "standby", "surplus", context.work / "stolen", status=None).returncode != 0
    assert not (context.work / "stolen").exists()
    gantry(east.address, "produce", "--file", file, **admin)
    assert "lost" in at(east, "consume", "T", **admin).stdout


@test("standby-commands.drill", speed=Speed.LONG)
def drill(context):
    east, _ = two_sites(context)
    at(east, "topic", "create", "T")
    third = Site(context, "third")
    third.add_set(east, "standby").start()
    third.await_copy_of(east)
    assert "Site third is a drill" in at(third, "standby", "promote", "--drill").stdout
    third.wait("its own route", lambda: third.names.master("T") == third.front().address)
    at(third, "produce", "T", "practice")
    assert len(consumed(third, "T")) == 1 and not consumed(east, "T")


@test("standby-commands.a-switch-waits-for-a-restarting-member", speed=Speed.LONG)
def restarting_member(context):
    east, west = two_sites(context, members=3)
    absent = west.group.followers(west.front())[0]
    absent.kill()
    east.wait("the refusal", lambda: "only 2 of" in east.ask("switch", to="west", onlyCheck="true").header.get("remark", ""))
    switch = ("standby", "switch", "--to", "west", "--yes")
    error = at(east, *switch, "--wait", "2s", status=1).stderr
    assert "stopped waiting" in error and "--give-up-missing" in error, error
    absent.start()
    at(east, *switch)
    west.await_state("primary")


@test("standby-commands.promote-and-rejoin-three-members", speed=Speed.LONG)
def three_members(context):
    east, west = two_sites(context, members=3)
    at(east, "topic", "create", "T")
    west.await_copy_of(east)
    west.kill()
    at(east, "produce", "T", "lost")
    east.kill()
    for member in west.group.members[:2]:
        member.start()
    west.wait("two members", lambda: west.status().get("members") == 2)
    await_findings(west, "standby-no-primary", "standby-members")
    assert "--give-up-missing" in at(west, "standby", "promote", "--accept-loss", status=1).stderr
    at(west, "standby", "promote", "--accept-loss", "--give-up-missing")
    east.start()
    file = context.work / "surplus.jsonl"
    east.await_state("fenced")
    assert "Saved 1 messages" in at(east, "standby", "rejoin", "--save", file).stdout
    at(west, "produce", "--file", file)
    assert [one["body"] for one in consumed(west, "T")] == ["lost"]


def store_every_kind(broker, client, producer):
    """Queue 1 of T gets the messages that must arrive unchanged, and queue 0 the others."""
    marks = {"TAGS": "paid", "KEYS": "a b", "__SHARDINGKEY": "customer", "城市": "杭州\n"}
    for body in b"first", os.urandom(1_500_000), b"two\nlines":
        client.send_bytes("T", body, queue=1, flag=7, **marks)
    client.send_bytes("T", zlib.compress(bytes(9_000_000)), queue=1, sys_flag=0x301)
    client.send_bytes("T", b"light", queue=1, INNER_MULTI_DISPATCH="%LMQ%one")
    for body in b"lite-1", b"lite-2":
        client.send_bytes("L", body, __LITE_TOPIC="room")
    client.send_bytes("T", b"due-timer", TIMER_DELAY_MS="100")
    client.send_bytes("T", b"due-level", DELAY="1")
    client.send_bytes("T", b"timer", TIMER_DELAY_SEC="3600")
    client.send_bytes("T", b"level", DELAY="2")
    client.recall("T", client.send_bytes("T", b"recalled", TIMER_DELAY_SEC="3600"))
    assert producer.end(producer.half("T", 0, "committed"), COMMIT).code == Response.SUCCESS
    assert producer.end(producer.half("T", 0, "rolled-back"), ROLLBACK).code == Response.SUCCESS
    producer.half("T", 0, "open")
    failed = records(broker, "T", 1)[0]["physicalOffset"]
    for level in 2, -1:
        client.send_back("G", failed, level)
    until("the deliveries", lambda: {b"due-timer", b"due-level"} <= set(bodies(broker, "T")))


def records(broker, topic, queue=0):
    found = []
    with Session(broker.address) as client:
        while (response := client.try_pull(topic, READER, queue, len(found))).code == Response.SUCCESS:
            found += remoting.decode_records(response.body)
    return found


def bodies(broker, topic):
    return [record["body"] for record in records(broker, topic)]


def as_sent(record):
    properties = {k: v for k, v in record["properties"].items() if k not in ("WAIT", "__CRC32#")}
    return record["body"], record["flag"], record["sysFlag"], properties


@test("standby-commands.surplus-has-each-message-once", speed=Speed.LONG)
def surplus(context):
    settings = ("messageDelayLevel=1s 5h", "recallMessageEnable=true", "enableLmq=true", "enableMultiDispatch=true")
    east, west = two_sites(context, NO_CHECKS, "mappedFileSizeCommitLog=4194304", *settings)
    old, new = east.front(), west.front()
    at(east, "topic", "create", "T")
    at(east, "topic", "create", "L", "--type", "LITE")
    at(east, "group", "create", "G")
    with Producer(old.address) as producer, Session(old.address) as client:
        half = producer.half("T", 0, "earlier-half")
        timer = client.send_bytes("T", b"earlier-timer", TIMER_DELAY_SEC="3600")
        west.await_copy_of(east)
        west.kill()
        assert producer.end(half, COMMIT).code == Response.SUCCESS
        client.recall("T", timer)
        store_every_kind(old, client, producer)
    originals = records(old, "T", 1)
    east.kill()
    west.start()
    await_findings(west, "standby-no-primary")
    assert "broker-a loses what site east stored after 20" in at(west, "standby", "promote", status=2).stdout
    assert primaries(west) == ["east"]
    assert result(west, "standby", "promote", "--accept-loss")["loss"][0]["groupsToReset"] == ["G"]
    assert result(west, "standby", "promote", "--accept-loss")["loss"] == []

    east.start()
    for site in east, west:
        await_findings(site, "standby-fenced")
    file = context.work / "surplus.jsonl"
    assert "NameServers of site east" in at(west, "standby", "rejoin", status=1).stderr
    assert "not saved its surplus" in at(east, "standby", "surplus", file, status=1).stderr
    at(east, "standby", "rejoin", "--save", context.work / "no/folder", status=1)
    assert east.status()["state"] == "fenced"
    [saved] = result(east, "standby", "rejoin", "--save", file)["surplus"]["sets"]
    once = dict.fromkeys(("openTransactions", "earlierCommits", "earlierRecalls", "rolledBack", "recalled"), 1)
    assert saved["leftOut"].pop("internal") and saved["leftOut"] == {**once, "copies": 2, "retries": 2}, saved
    assert saved["missingBytes"] == 0
    assert file.stat().st_mode & 0o777 == 0o600
    assert "File exists" in at(east, "standby", "surplus", file, status=1).stderr
    assert "Saved 13 messages" in at(east, "standby", "surplus", context.work / "all", "--all-commits").stdout
    due = {line.get("body"): line.get("deliverAtMs") for line in map(json.loads, file.read_bytes().splitlines())}
    for body, hours in ("timer", 1), ("level", 5):
        assert saved["firstMs"] <= due[body] - hours * 3_600_000 <= saved["lastMs"], body

    assert result(west, "produce", "--file", file)["sent"] == 12
    assert len(originals) == 5 and list(map(as_sent, records(new, "T", 1))) == list(map(as_sent, originals))
    assert bodies(new, "T") == [b"due-timer", b"due-level", b"committed"]
    assert bodies(new, "%LMQ%one") == [b"light"]
    assert [one["properties"]["INNER_MULTI_QUEUE_OFFSET"] for one in records(new, "L")] == ["0", "1"]
    assert at(west, "timer", "list").stdout.split()[-2:] == ["T", "3"]
    assert "KEY-earlier-half" in at(west, "transaction", "list").stdout

    [raw] = (old.store / "surplus").glob("*.records")
    raw.write_bytes(raw.read_bytes().replace(b"due-level", b"due-LEVEL"))
    assert "wrong checksum" in at(east, "standby", "surplus", context.work / "bad", status=1).stderr
    assert not list(context.work.glob("bad*"))


@test("standby-commands.produce-checks-a-file-before-it-sends", speed=Speed.LONG)
def message_file(context):
    namesrv = up(context)[1]["namesrv"]
    gantry(namesrv, "topic", "create", "T")
    file = context.work / "messages"
    good = json.dumps({"topic": "T", "broker": "drained", "queue": 99, "body": "x"}) + "\n"
    for line, status, why in (
        ('{"topic":"T","bo', 2, "expected a JSON object"),
        ('{"topic":"T"}', 2, "exactly one of"),
        ('{"topic":"T","bodyBase64":"?"}', 2, "the field 'bodyBase64'"),
        ('{"topic":"T","body":"x","tags":"a"}', 2, "the field 'tags'"),
        ('{"topic":"T","body":"x","flag":4294967296}', 2, "the field 'flag'"),
        ('{"topic":"T","body":"x","properties":{"TRAN_MSG":"true"}}', 2, "property TRAN_MSG"),
        ('{"topic":"absent","body":"x"}', 3, "topic absent does not exist"),
    ):
        file.write_text(good + line)
        assert f"line 2: {why}" in gantry(namesrv, "produce", "--file", file, status=status).stderr, line
    for words in ([], ["T", "--file", file], ["--file", context.work], ["--file", file, "--skip", 3]):
        gantry(namesrv, "produce", *words, status=2)
    assert not gantry(namesrv, "consume", "T").stdout

    file.write_text(good * 2 + json.dumps({"topic": "T", "body": "x" * 5_000_000}) + "\n" + good)
    assert "Continue with --skip 2" in gantry(namesrv, "produce", "--file", file, status=1).stderr
    gantry(namesrv, "produce", "--file", file, "--skip", 3)
    lines = gantry(namesrv, "--json", "consume", "T").stdout.splitlines()
    assert [json.loads(line)["offset"] for line in lines] == [0, 1, 2]


@test("standby-commands.console-page", speed=Speed.LONG)
def console_page(context):
    browser = ConsoleBrowser(context, up(context)[1]["console"])
    browser.go("standby")
    browser.sees("This cluster has no standby")
    east, west = two_sites(context)
    browser.open(shared(context, west.names.address).split("#")[0] + "#standby")
    browser.sees(r"This is site west.*broker-a\s+following.*1 of 1\s+east\s+east primary.*No problems found")
    browser.screenshot("standby")
    east.kill()
    await_findings(west, "standby-no-primary")
    browser.go("doctor")
    browser.choose("td a[href='#standby']")
    browser.sees("disconnected.*east unreachable.*GTY-414")
    browser.screen(390, 844, "light")
    browser.assert_accessible("standby")
    browser.submit("中文", "当前站点是 west.*已断开")
    browser.assert_accessible("standby")
    browser.screenshot("standby-zh-phone")
    browser.assert_no_errors()
