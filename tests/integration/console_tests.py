# SPDX-License-Identifier: Apache-2.0
"""The console in a real browser, and the demo. With GANTRY_UPDATE_DOCS=1, the tests take the pictures in docs/images."""
import base64
import json
import ssl

from access_tests import ADMIN, ALICE, FIRST_USER, call
from authority import Authority
from harness.broker import send_ext
from harness.browser import ENTER, ESCAPE, TAB
from harness.console import ROOT, UPDATE_DOCS, ConsoleBrowser, ask, proof, serve, shared, status, up
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import command, gantry
from harness.wait import until
from wire import remoting


@test("console.a-walk-through-the-demo")
def demo(context):
    process, where = up(context, "--demo")
    home = where["console"].split("#")[0]
    browser = ConsoleBrowser(context)
    browser.screen(1180, 840, "light")
    browser.open(home)
    browser.sees(r"Read-only.*Messages in per second\s+[1-9].*demo-orders.*demo-shipping")
    browser.choose("a", "demo-billing")
    browser.sees(r'demo@demo-billing.*demo-orders\s+3\s+\{"order":7,')
    browser.choose("tbody tr:last-child button")
    browser.sees("To resend it, log in")

    browser.open(where["console"])
    browser.sees("Logged in")
    assert browser.evaluate("location.hash") == "#overview"
    browser.screen(1180, 460, "dark")
    browser.choose("a", "demo-billing")
    browser.choose("tbody tr:last-child button")
    order = browser.sees(r'"order": (\d+)')[1]
    browser.screenshot("dead-letter", in_docs=True)
    browser.click("Resend")
    browser.sees("Messages resent to demo-billing: 1")
    until("the order to fail again",
          lambda: gantry(where["namesrv"], "dlq", "list", "demo-billing").stdout.split().count(f"order-{order}") == 2)

    browser.press(ESCAPE)
    browser.choose("a", "Browse the dead-letter topic")
    browser.sees("Messages in %DLQ%demo-billing")
    browser.choose("td button")
    browser.submit("Resend", "Messages resent to demo-billing: 1")

    browser.screen(360, 700, "dark")
    pages = {"overview": "Busiest topics", "brokers": r"Raft members of broker-a.*leading", "topics": r"demo-orders\s+NORMAL\s+4",
             "topics/demo-orders": "broker-a:3.*demo-analytics", "groups": r"demo-analytics\s+1", "groups/demo-shipping": "demo@demo-shipping",
             "messages/demo-orders": r"order-\d", "doctor": r"warning\s+.*demo-billing"}
    for page, expected in pages.items():
        browser.open(f"{home}#{page}")
        browser.sees(expected)
        browser.assert_accessible(page)
    browser.assert_no_errors()
    browser.open(f"{home}#brokers")
    process.terminate()
    assert process.wait(60) == 0
    browser.sees("server is unreachable")


# Page: what the demo shows on it.
DEMO_PAGES = {
    "overview": r"Findings(?=.*group demo-billing)(?=.*group demo-couriers)(?=.*group demo-invoices)"
                r".*1 of 1",
    "groups/demo-invoices": r"stuck.*broker-a:3(\s+[\d,]+){4}\s+demo@demo-invoices",
    "groups/demo-couriers": r"filter matches nothing.*TAG\s+Express",
    "groups/demo-archive": r"Held by a quota\s+group demo-archive.*throttled.*Messages received per second: 5",
    "groups/demo-billing": "dead letters.*expired.*Resend all",
    "message/order-7/demo-orders": r"demo-couriers\s+filtered out.*Timeline.*demo@demo-billing.*dead-lettered.*expired",
    "search/demo-orders/expired/amount > 0///1000": "Matches: [1-9].*order-7",
    "pending": r"demo-payments\s+demo-checkout.*Timers due next.*demo-reminders",
    "producers": r"demo-shop\s+demo@shop",
    "tier": r"broker-a\s+ok.*MiB\s+[1-9]\d*\t.*demo-bucket",
    "settings": r"aclEnable\s+false",
    "quotas": "Throttled groups.*demo-archive",
    "topics/demo-orders": r"Messages in per second\s+[1-9]",
    "brokers": "leading",
    "doctor": "Raise|gantry dlq list",
}
IN_DOCS = ("overview", "overview-zh", "message-order-7", "message-order-7-zh", "groups-demo-invoices")


@test("console.browser-shows-every-page-of-the-demo")
def every_page(context):
    def look_at(page, suffix=""):
        name = "-".join(page.split("/")[:2]) + suffix
        if UPDATE_DOCS and page == "overview":
            until("fuller plots", lambda: browser.evaluate("document.querySelector('polyline').points.length") > 25, 180)
        browser.screenshot(name, in_docs=name in IN_DOCS)
        browser.screen(390, 844, "light")
        browser.assert_accessible(page)
        browser.screenshot(name + "-phone")
        browser.screen(1180, 960, "light")

    process, where = up(context, "--demo")
    until("the brokers' samples", lambda: len(json.loads(ask(where["console"], "trends")[1])["points"]) >= 2, 180)
    browser = ConsoleBrowser(context, where["console"])
    browser.screen(1180, 960, "light")
    for page, expected in DEMO_PAGES.items():
        browser.go(page)
        browser.sees(expected, 60)
        look_at(page)
        if page == "topics/demo-orders":  # its plots have only the brokers' samples
            assert browser.evaluate("document.querySelector('polyline').points.length") >= 2
            browser.sees(r"\n\d+\n\d+\n0\n(\d\d:\d\d\S*\n){3}")
    browser.go("pending")
    browser.choose("td a[href^='#message']")
    browser.sees("Timeline.*prepared")

    browser.click("中文")
    browser.sees("已登录")
    for page in DEMO_PAGES:
        browser.go(page)
        until(page, lambda: browser.evaluate("document.querySelector('td') !== null") and "正在诊断" not in browser.text())
        english = browser.english_phrases()
        assert not english, (page, english)
        look_at(page, "-zh")
    browser.screen(390, 844, "light")
    browser.submit("菜单", "分层存储")
    browser.screenshot("menu-zh-phone")
    browser.submit("English", "Log out")
    browser.assert_no_errors()

    process.terminate()
    assert process.wait(60) == 0
    assert tier_state(up(context)[1]) == "ok", "the store needs its bucket without the demo, too"


def tier_state(where):
    return json.loads(ask(where["console"], "tier")[1])["brokerSets"][0]["state"]


@test("console.the-demo-does-not-tier-an-existing-store")
def existing_store(context):
    process, _ = up(context)
    process.terminate()
    assert process.wait(60) == 0
    assert tier_state(up(context, "--demo")[1]) == "off" and not (context.work / "data/demo-bucket").exists()


@test("console.finds-and-decodes-messages")
def messages(context):
    _, where = up(context, "--set", "traceTopicEnable=true")
    gantry(where["namesrv"], "topic", "create", "things")
    page = where["console"].split("#")[0] + "#messages/things"
    browser = ConsoleBrowser(context)
    browser.open(page)
    browser.sees("No messages")
    identifier = gantry(where["namesrv"], "produce", "things", '{"n":9007199254740993,"s":"a, b"}', "--key", "a/b").stdout.split()[0]
    with remoting.Connection(where["broker"]) as client:
        trace = "\x01".join(("Pub", "1000", "region", "the-senders", "things", identifier, "", "", "host", "1", "2", "0", "id", "true"))
        for topic, properties, body in (("RMQ_SYS_TRACE_TOPIC", f"KEYS\x01{identifier}\x02", trace.encode()),
                                        ("things", "", b"<b>markup</b>"), ("things", "TAGS\x01raw\x02", b"\xff\x00AB")):
            assert client.call(310, send_ext(topic, 0, properties), body).code == 0
    browser.sees("4 bytes of binary data.*<b>markup</b>.*9007199254740993")
    until("the key index", lambda: gantry(where["namesrv"], "message", "trace", identifier, status=None).returncode == 0)
    until("the tag", lambda: gantry(where["namesrv"], "message", "query", "-t", "things", "--tag", "raw", status=None).returncode == 0)

    # With the keyboard alone.
    browser.press(f"{TAB}{TAB}a/b{ENTER}")
    browser.sees("Found by key.*9007199254740993")
    assert "markup" not in browser.text()
    browser.press(13 * TAB + ENTER)  # the form, the table and its six headings
    browser.sees(r'\{\n  "n": 9007199254740993,\n  "s": "a, b"\n\}.*sent\s+the-senders')
    browser.press(ESCAPE)
    until("the message to close", lambda: "the-senders" not in browser.text())

    for search, expected in ((f"id/{identifier}", "Found by id.*a/b"), ("time/1h ago", "Found by time.*a/b.*markup.*binary"),
                             ("time/teatime", "teatime"), ("key/other", "Found by key.*No messages"), ("tag/raw", "Found by tag.*binary")):
        browser.open(f"{page}/{search}")
        browser.sees(expected)
    browser.choose("td button")
    browser.sees(r"0000  ff 00 41 42 +\.\.AB")
    browser.assert_no_errors()
    assert sum(file.stat().st_size for file in (ROOT / "cli/console/web").iterdir()) <= 200_000


@test("console.strangers-change-nothing-and-borrow-no-rights")
def strangers(context):
    _, where = up(context)
    gantry(where["namesrv"], "topic", "create", "things")
    console = where["console"]
    assert status(console, "read?topic=things") == 200
    assert status(console, "read?topic=things", Host="localhost.example.com") == 403
    assert status(console, "resend?group=g&offset=0") == 405
    assert status(console, "resend?group=g&offset=0", "POST") == 401
    assert status(console, "resend?group=g&offset=0", "POST", Authorization="Bearer guess") == 401
    for smuggled in ("group=g", "namesrv=127.0.0.1:1", "from=", "from=--follow", "from=latest"):
        assert status(console, f"read?topic=things&{smuggled}") == 400, smuggled
    for name in ("--help", "up", "delete"):
        assert status(console, f"topic?topic={name}") == 404, name

    # The usual port is taken now.
    personal = serve(context, command(where["namesrv"], "console", "--user", "alice"), env={"GANTRY_PASSWORD": "secret"})[1]["console"]
    assert status(personal, "topics") == 401
    assert status(personal, "topics", Authorization=f"Bearer {personal.split('/')[-1]}") == 200


@test("console.shows-only-the-start-of-large-bodies")
def large(context):
    _, where = up(context)
    gantry(where["namesrv"], "topic", "create", "things")
    with remoting.Connection(where["broker"]) as client:
        for body in ("€".encode() * 100_000, b"\xff" * 300_000):
            assert client.call(310, send_ext("things", 0), body).code == 0
    text, binary = map(json.loads, ask(where["console"], "read?topic=things")[1].splitlines())
    assert text["bodyBytes"] == binary["bodyBytes"] == 300_000
    assert text["body"] == "€" * (65536 // 3) and base64.b64decode(binary["bodyBase64"]) == b"\xff" * 65536


@test("console.shared-with-a-token")
def with_token(context):
    _, where = up(context)
    token = context.work / "token"
    token.write_text("the-first-of-two-tokens\n")
    console = shared(context, where["namesrv"], "--token-file", token)
    assert "#" not in console, "a token would go into a log"
    browser = ConsoleBrowser(context)
    browser.open(console)
    browser.sees("Read-only.*Broker sets")
    browser.choose("a", "Log in")
    browser.sees("Token")
    browser.press(f"{TAB}guess{ENTER}")
    browser.sees("Read-only.*The token is wrong")
    browser.evaluate("document.forms[0].reset()")
    browser.press(f"the-first-of-two-tokens{ENTER}")
    browser.sees("Logged in.*Broker sets")
    token.write_text("the-second-of-two-tokens\n")
    browser.sees("Read-only.*Token")
    browser.assert_no_errors()

    read_only = shared(context, where["namesrv"], "--host", "mq.example.com").replace("mq.example.com", "127.0.0.2")
    for host, expected in (("mq.example.com:443", 200), ("192.0.2.1", 200), ("192.0.2.1.example.com", 403)):
        assert status(read_only, "topics", Host=host) == expected, host
    assert status(read_only, "resend?group=g&offset=0", "POST", Authorization="Bearer ") == 401
    assert status(shared(context, "127.0.0.1:1"), "topics") == 502, "it starts without a NameServer"

    authority = Authority(context.work / "authority.pem")
    certificate = authority.issue(context.work / "console.pem", "mq")
    encrypted = shared(context, where["namesrv"], "--certificate", certificate, "--key", certificate)
    trust = ssl.create_default_context(cafile=authority.path)
    trust.check_hostname = False
    assert status(encrypted, "topics", tls=trust) == 200
    assert status(encrypted.replace("https:", "http:"), "topics") == 403


@test("console.users-have-their-own-rights")
def with_users(context):
    def as_admin(*words):
        return gantry(where["namesrv"], *words, env={"GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1]})

    _, where = up(context, "--set", "authenticationEnabled=true", "--set", "authorizationEnabled=true", "--set", FIRST_USER)
    until("her user", lambda: call(where["broker"], ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password"}').code == 0)
    as_admin("acl", "allow", "alice", "sub,get", "Topic:hers")
    as_admin("acl", "allow", "alice", "sub,get", "Group:TOOLS_CONSUMER")
    for topic in ("hers", "secret"):
        as_admin("topic", "create", topic)
        as_admin("produce", topic, f"the body in {topic}")
    console = shared(context, where["namesrv"], "--users")
    for nobody in ({}, {"Authorization": "Basic !"}, proof(("", "")), proof(("alice", "wrong"))):
        assert status(console, "topics", **nobody) == 401, nobody
    assert "the body in secret" in ask(console, "read?topic=secret", **proof(ADMIN))[1]
    assert "the body in hers" in ask(console, "read?topic=hers", **proof(ALICE))[1]
    assert "user alice may not" in ask(console, "read?topic=secret", **proof(ALICE))[1]

    browser = ConsoleBrowser(context)
    browser.open(console)
    browser.sees("Password")
    browser.press(f"{TAB}{ADMIN[0]}{TAB}{ADMIN[1]}{ENTER}")
    browser.sees("Logged in.*Busiest topics.*secret")
    browser.choose("a", "Log out")
    browser.sees("Read-only.*Password")
    assert browser.evaluate("sessionStorage.length") == 0
    as_admin("group", "create", "team")
    as_admin("group", "reset-offset", "team", "--topic", "hers", "--to", "earliest", "--yes")
    as_admin("acl", "allow", "alice", "get", "Group:team")
    browser.fill(user=ALICE[0], password=ALICE[1])
    browser.choose("form button")
    browser.sees("Logged in as alice")
    browser.go("groups/team")
    browser.sees(r"Consumer group team.*no consumer\s+hers.*1 waiting")
    browser.assert_no_errors()

    # These would be enough to lock the console's address out, even if a new minute begins in between.
    assert {status(console, "top", **proof(("alice", f"guess-{n}"))) for n in range(220)} == {401, 429}
    as_admin("topic", "describe", "hers")


@test("console.a-read-that-fails-half-way-is-an-error")
def half_way(context):
    """One broker gives its message, and the other one refuses."""
    names = NameServer(context)
    context.broker(f"namesrvAddr={names.address}").start()
    other = context.broker(f"namesrvAddr={names.address}", "brokerName=broker-b", store="other")
    other.start()
    until("both brokers", lambda: gantry(names.address, "--json", "cluster", status=None).stdout.count('"address"') == 2)
    gantry(names.address, "topic", "create", "things", "--queues", 1)
    gantry(names.address, "produce", "things", "x", "--repeat", 2)
    console = shared(context, names.address)
    assert len(ask(console, "read?topic=things")[1].splitlines()) == 2
    with other.connect() as client:
        group = {"groupName": "TOOLS_CONSUMER", "consumeEnable": False}
        assert client.call(200, body=json.dumps(group).encode()).code == 0
    for _ in range(30):  # either broker may answer first
        code, said = ask(console, "read?topic=things")
        assert code == 502 and "broker-b" in said, (code, said)
