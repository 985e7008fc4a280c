# SPDX-License-Identifier: Apache-2.0
"""A day's work with the console in Chromium. Screenshots go to build/screenshots."""
import signal
from urllib.parse import quote

from access_tests import call
from console_api_tests import messages_in, printed, secured
from harness.broker import send_ext
from harness.browser import ENTER, TAB
from harness.console import ConsoleBrowser, proof, serve, shared, status, up
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import command, gantry
from harness.users import ADMIN
from harness.wait import until
from table_limit_tests import encoded, serve_all
from wire import remoting

MARKUP = "<img/src=x/onerror=document.title='owned'><script>alert(1)</script>\"'&amp;"


def assert_only_text(browser):
    assert browser.evaluate("document.querySelectorAll('body img, body script').length") == 0
    assert "\u202e" not in browser.text()


@test("console.browser-manages-topics", speed=Speed.LONG)
def topics(context):
    def settings():
        [broker] = printed(where, "topic", "describe", "orders")["brokers"]
        return broker["writeQueues"], broker["readQueues"], broker["permission"], broker["attributes"], broker["order"]

    _, where = up(context)
    browser = ConsoleBrowser(context, where["console"].split("#")[0] + "#topics")
    browser.click("Create topic")
    browser.sees("To log in, open the address")
    browser.open(where["console"])
    browser.sees("Logged in")
    browser.click("Topics and messages")
    browser.click("Create topic")
    browser.submit("Create", r"GTY-\d+", topic="not a name", queues=2, type="FIFO", attribute="queue.type=SimpleCQ")
    browser.screenshot("create-topic")
    browser.assert_accessible("the form")
    browser.submit("Create", r"Created topic orders.*Topic orders.*FIFO\s+2\s+2\s+RW", topic="orders")
    attributes = {"message.type": "FIFO", "queue.type": "SimpleCQ"}
    assert settings() == (2, 2, "RW", attributes, False)

    browser.click("Send message")
    sent = browser.submit("Send", r"Sent message (\w+) to queue", body="[1,2]\nsecond line", tag="paid", key="a b",
                          property="x=1\ny=2", sharding_key="customer")[1]
    [message] = messages_in(where["console"], "orders")
    assert (message["id"], message["body"], message["tag"], message["keys"]) == (sent, "[1,2]\nsecond line", "paid", "a b")
    assert message["properties"]["y"] == "2"
    browser.click("Send message")
    browser.submit("Send", "exceeds the console’s limit", body="x" * (1 << 20))
    browser.submit("Send", r"Sent message \w+ for delivery in 1h", body="later", deliver_after="1h")

    gantry(where["namesrv"], "topic", "create", "orders", "--queues", 2, "--order", "--update")
    browser.click("Edit topic")
    browser.submit("Save", r"Updated topic orders.*FIFO\s+4\s+4", write_queues=4, read_queues=4)
    assert settings() == (4, 4, "RW", attributes, True), "an edit must keep the other settings"
    browser.screenshot("topic")
    browser.click("Edit topic")
    browser.submit("Save", "can no longer be consumed.*no longer write", write_queues=3, read_queues=3, permission="R")
    assert settings()[:3] == (4, 4, "RW")
    browser.submit("Change topic", r"FIFO\s+3\s+3\s+R\s")

    browser.click("Delete topic")
    browser.submit("Delete", "The name does not match", confirm="order")
    browser.click("Cancel")
    assert settings()
    browser.click("Delete topic")
    browser.submit("Delete", "Deleted topic orders.*No topics yet", confirm="orders")
    gantry(where["namesrv"], "topic", "describe", "orders", status=3)
    browser.choose("main input[type=checkbox]")
    browser.sees("TBW102")
    browser.assert_no_errors()


@test("console.browser-edits-a-topic-only-where-it-exists", speed=Speed.LONG)
def broker_sets(context):
    def queues(topic):
        found = printed({"namesrv": names.address}, "topic", "describe", topic)["brokers"]
        return {broker["broker"]: broker["readQueues"] for broker in found}

    names = NameServer(context)
    for name in ("broker-a", "broker-b"):
        context.broker(f"namesrvAddr={names.address}", f"brokerName={name}", store=name).start()
    until("both brokers", lambda: gantry(names.address, "--json", "cluster", status=None).stdout.count('"address"') == 2)
    browser = ConsoleBrowser(context, serve(context, command(names.address, "console", "--port", 0))[1]["console"])
    for topic, created_on, edited_on, expected in (("one", "broker-b", "", {"broker-b": 9}),
                                                   ("two", "", "broker-b", {"broker-a": 8, "broker-b": 9}),
                                                   ("three", "", "", {"broker-a": 9, "broker-b": 9})):
        browser.click("Topics and messages")
        browser.click("Create topic")
        browser.submit("Create", f"Created topic {topic}", topic=topic, broker=created_on)
        browser.click("Edit topic")
        browser.submit("Save", f"Updated topic {topic}", read_queues=9, broker=edited_on)
        assert queues(topic) == expected, topic
    browser.assert_no_errors()


@test("console.browser-manages-groups-and-offsets", speed=Speed.LONG)
def groups(context):
    def offsets():
        return [queue["consumerOffset"] for queue in printed(where, "group", "lag", "billing", "-t", "orders")["queues"]]

    def config():
        found = printed(where, "group", "describe", "billing")["config"]
        return found["retryMaxTimes"], found["consumeOrderly"]

    _, where = up(context)
    gantry(where["namesrv"], "topic", "create", "orders", "--queues", 3)
    gantry(where["namesrv"], "produce", "orders", "x", "--repeat", 30)
    browser = ConsoleBrowser(context, where["console"])
    browser.click("Clients")
    browser.click("Create group")
    browser.submit("Create", "Created consumer group billing.*redeliveries: 3", group="billing", retries=3)
    browser.click("Edit group")
    browser.submit("Save", "Delivery: fifo", delivery="fifo")
    assert config() == (3, True)

    browser.click("Reset offsets")
    browser.submit("Preview", "GTY-.*nothing", topic="nothing", to="latest")
    browser.submit("Preview", "Queues without an offset so far: 3", topic="orders")
    browser.submit("Reset offsets", r"Reset the offsets of billing on orders\..*broker-a:2")
    assert offsets() == [10, 10, 10]

    browser.click("Reset offsets")
    browser.submit("Preview", r"to redeliver: 30\. Messages to skip: 0.*broker-a:2\s+10\s+0\s+-10", to="earliest")
    browser.screen(1180, 600, "light")
    browser.screenshot("reset-offsets", in_docs=True)
    browser.click("Cancel")
    assert offsets() == [10, 10, 10], "a preview changes nothing"
    browser.submit("Preview", r"to redeliver: 6\.", to="offset", offset=4, queue="broker-a:1")
    browser.submit("Reset offsets", r"on orders\. Messages to redeliver: 6\.")
    assert offsets() == [10, 4, 10]
    browser.click("Reset offsets")
    browser.submit("Preview", r"to redeliver: 24\.", to="time", time="2020-01-01T00:00")
    browser.submit("Reset offsets", r"on orders\. Messages to redeliver: 24\..*Consumer lag\s+30")
    assert offsets() == [0, 0, 0]

    gantry(where["namesrv"], "topic", "create", "wide", "--queues", 16)
    browser.click("Reset offsets")
    browser.submit("Preview", "without an offset so far: 16", topic="wide", to="latest")
    browser.search("Preview", f":11{ENTER}")
    assert browser.column("Preview") == ["broker-a:11"], "Enter must not confirm the reset"
    browser.click("Cancel")
    browser.click("Cancel")
    assert list(printed(where, "group", "describe", "billing")["lagByTopic"]) == ["orders"]

    browser.click("Delete group")
    browser.submit("Delete", "Deleted consumer group billing.*No consumer groups yet", confirm="billing")
    gantry(where["namesrv"], "group", "describe", "billing", status=3)
    browser.assert_no_errors()


@test("console.browser-manages-users-and-rules", speed=Speed.LONG)
def users(context):
    def may_send():
        return call(where["broker"], bob, 310, send_ext("orders", 0), b"x").code == 0

    where = secured(context)
    gantry(where["namesrv"], "topic", "create", "orders", env={"GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1]})
    console = shared(context, where["namesrv"], "--users")
    bob = ("bob", "bob's sécret:&?#")
    browser = ConsoleBrowser(context, console)
    browser.sees("Password")
    browser.press(f"{TAB}{ADMIN[0]}{TAB}{ADMIN[1]}{ENTER}")
    browser.sees("Logged in as admin.*Overview")
    browser.click("Access")
    browser.click("Create user")
    browser.submit("Create", "do not match", user="bob", password=bob[1], repeated="other")
    browser.submit("Create", r"Created user bob.*bob\s+Normal\s+enabled", repeated=bob[1])
    assert not may_send()
    browser.click("Add rule", "bob")
    browser.submit("Save", "at least one", resource="Topic:ord*")
    browser.screenshot("rule")
    browser.submit("Save", r"bob\s+Allow\s+Pub, Sub\s+Topic:ord\*\s+127.0.0.0/8", actions=["Pub", "Sub"],
                   **{"from": "127.0.0.0/8"})
    assert may_send()
    browser.screenshot("users")
    browser.click("Edit", "Topic:ord*")
    browser.submit("Save", r"bob\s+Deny\s+Pub, Sub\s+Topic:ord\*\s+127.0.0.0/8", decision="Deny")
    assert not may_send()
    browser.click("Add rule", "bob")
    browser.submit("Save", "This replaces: Deny Pub, Sub", resource="Topic:ord*", actions=["Pub"])
    browser.submit("Replace", r"bob\s+Allow\s+Pub\s+Topic:ord\*\s+any")
    for change, state in (("Disable", "disabled"), ("Enable", "enabled")):
        browser.click(change, "bob")
        browser.submit(change, rf"bob\s+Normal\s+{state}")
        assert may_send() == (state == "enabled")
    bob = ("bob", "his second sécret")
    browser.click("Set password", "bob")
    browser.submit("Set password", "Set the password of bob\\.", password=bob[1], repeated=bob[1])
    assert may_send()
    browser.click("Delete", "Topic:ord*")
    browser.submit("Delete", "Logged in as admin.*No rules yet")
    assert not may_send()
    browser.click("Add rule", "bob")
    browser.submit("Save", r"Allow\s+[\w, ]+\s+Topic:orders", resource="Topic:orders", actions=["Get", "Delete"])

    browser.click("Log out")
    browser.sees("Password")
    browser.press(f"{TAB}{bob[0]}{TAB}{bob[1]}{ENTER}")
    browser.sees("Logged in as bob.*Overview")
    browser.click("Access")
    browser.sees("bob may not.*could not be loaded")
    browser.click("Create user")
    browser.submit("Create", "Repeat the password.*bob may not", user="eve", password="eve's sécret", repeated="eve's sécret")
    browser.go("topics/orders")
    browser.click("Delete topic")
    browser.submit("Delete", r"Deleted topic orders\.", confirm="orders")

    browser.click("Log out")
    browser.sees("Password")
    browser.press(f"{TAB}{ADMIN[0]}{TAB}{ADMIN[1]}{ENTER}")
    browser.sees("Logged in as admin.*Overview")
    browser.click("Access")
    browser.click("Set password", "admin")
    browser.submit("Set password", "Set the password of admin\\.", password="my sécret", repeated="my sécret")
    browser.click("Delete", "bob")
    browser.submit("Delete", "Logged in as admin.*Deleted user bob", confirm="bob")
    assert status(console, "login", "POST", **proof(bob)) == 401
    urls = browser.evaluate("[location.href, ...performance.getEntries().map(entry => entry.name)].join()")
    assert "api/create_user" in urls and "cret" not in urls + browser.evaluate("document.body.innerHTML")
    browser.assert_no_errors()


@test("console.browser-shows-hostile-text-as-text", speed=Speed.LONG)
def hostile(context):
    _, where = up(context)
    browser = ConsoleBrowser(context, where["console"])
    browser.click("Topics and messages")
    browser.click("Create topic")
    browser.submit("Create", r"GTY-\d+", topic=MARKUP)
    assert_only_text(browser)
    name = "--a%2F|" + "W" * 110
    browser.submit("Create", "Created topic --a%2F", topic=name)
    browser.click("Browse messages")
    browser.sees("Messages in --a%2F")
    browser.click("Send message")
    text = MARKUP + "\u202eevil"
    browser.submit("Send", "Sent message.*<img/src", body=text, tag=text, key=text, property=f"{MARKUP[:4]}={text}\n__proto__=x")
    browser.choose("td button")
    browser.sees(r"Body\s+<img/src=x.*&amp;\\u202eevil.*Timeline.*__proto__")
    browser.screenshot("hostile-text")
    assert_only_text(browser)
    assert [message["body"] for message in messages_in(where["console"], quote(name))] == [text]

    browser.go("users")
    browser.click("Create user")
    browser.submit("Create", "Created user <img.*Normal", user=MARKUP, password="a-password", repeated="a-password")
    browser.click("Add rule", MARKUP)
    browser.submit("Save", r"Allow\s+Pub\s+Topic:<img", resource=f"Topic:{MARKUP}", actions=["Pub"])
    browser.click("Delete", MARKUP)
    browser.sees("Type <img")
    assert_only_text(browser)
    browser.submit("Delete", "Deleted user <img", confirm=MARKUP)

    browser.screen(360, 700, "light")
    for page, expected in ((f"topics/{quote(text, '')}", "could not be loaded"), ("%E0%", "Overview"),
                           (f"groups/{quote(text, '')}", "Consumer group <img.*could not be loaded"), ("__proto__", "Overview"),
                           (f"messages/{quote(name)}/constructor/x", "Newest messages"),
                           (f"topics/{quote(name)}", "Write queues")):
        browser.go(page)
        browser.sees(expected)
        assert_only_text(browser)
        browser.assert_accessible(page)
    browser.click("Edit topic")
    browser.sees("Write queues per")
    browser.screenshot("phone")
    browser.assert_no_errors()


@test("console.browser-lists-ten-thousand-topics", speed=Speed.HEAVY)
def many(context):
    def shows(first, last):
        names = [f"topic-{n}" for n in (range(first, last + 1) if first < last else range(first, last - 1, -1))]
        until(f"the topics {first} to {last}", lambda: browser.column("All topics") == names)

    _, where = up(context)
    with remoting.Connection(where["broker"], timeout=120) as client:
        for first in range(0, 10_000, 2000):
            batch = [{"topicName": f"topic-{n}", "readQueueNums": 12 if n == 4711 else 2, "writeQueueNums": 1, "perm": 6}
                     for n in range(first, first + 2000)]
            serve_all(client, [encoded(18, body={"topicConfigList": batch})])
    browser = ConsoleBrowser(context)
    # The speed of the machine must not decide whether the overview loads.
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", source="AbortSignal.timeout = () => new AbortController().signal")
    browser.open(where["console"])
    browser.sees("Busiest topics.*1–10 of 10,000", 300)
    browser.click("Topics and messages")
    browser.sees("All topics.*1–25 of 10,000")
    assert browser.evaluate("document.querySelectorAll('*').length") < 500
    browser.click("Topic")
    shows(0, 24)
    browser.click("Next")
    shows(25, 49)
    browser.click("Last")
    shows(9975, 9999)
    browser.click("Topic")
    shows(9999, 9975)
    browser.search("All topics", "(.*[")
    browser.sees("No rows match")
    browser.search("All topics", "TOPIC-99")
    browser.sees("1–25 of 111")
    browser.click("Next")
    shows(9974, 9950)
    browser.screenshot("ten-thousand-topics")

    # A refresh keeps the search, the order, the page and the focus.
    gantry(where["namesrv"], "topic", "create", "topic-99999")
    browser.sees("26–50 of 112")
    shows(9975, 9951)
    assert browser.evaluate("document.activeElement.value") == "TOPIC-99"
    browser.search("All topics", "")
    browser.click("Queues")
    browser.click("Queues")
    assert browser.column("All topics")[:2] == ["topic-4711", "topic-99999"]
    browser.click("topic-4711")
    browser.sees(r"Topic topic-4711.*NORMAL\s+1\s+12")
    browser.assert_no_errors()


@test("console.browser-pages-through-messages", speed=Speed.LONG)
def paging(context):
    def bodies(table, pages):
        seen = browser.column(table, 5)
        for page in range(1, pages):
            browser.click("Next")
            browser.sees(f"{25 * page + 1}–")
            seen += browser.column(table, 5)
        return [int(body) for body in seen]

    _, where = up(context)
    gantry(where["namesrv"], "topic", "create", "things", "--queues", 3)
    with remoting.Connection(where["broker"]) as client:
        for n in range(90):
            assert client.call(310, send_ext("things", 2 if n < 5 else n % 4 // 3), str(n).encode()).code == 0
    browser = ConsoleBrowser(context, where["console"])
    browser.go("messages/things")
    browser.sees("1–25 of 25 loaded")
    assert bodies("Newest messages", 4) == list(reversed(range(90)))
    browser.sees("76–90 of 90\\s+First")
    browser.click("Follow the topic")
    browser.sees("1–25 of 25 loaded")
    browser.screenshot("messages")
    browser.go("messages/things/time/1h ago")
    browser.sees("Found by time")
    assert bodies("Found by time", 4) == list(range(90))
    browser.assert_no_errors()


@test("console.browser-shows-failed-and-hanging-requests", speed=Speed.LONG)
def failures(context):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}")
    broker.start()
    until("the broker", lambda: gantry(names.address, "topic", "create", "things", status=None).returncode == 0)
    process, where = serve(context, command(names.address, "console", "--port", 0))
    browser = ConsoleBrowser(context, where["console"])
    browser.go("topics/missing")
    browser.sees("GTY-.*missing.*could not be loaded")
    assert "Loading" not in browser.text()
    browser.screenshot("error")
    browser.go("groups")
    browser.click("Create group")
    browser.sees("No consumer groups yet")

    # The test decides when the page's deadlines expire.
    browser.evaluate("""(window.deadlines = [], AbortSignal.timeout = () => {
        deadlines.push(new AbortController());
        return deadlines.at(-1).signal;
    })""")
    expire = "deadlines.forEach(deadline => deadline.abort()) ?? document.body.innerText"
    process.send_signal(signal.SIGSTOP)
    browser.fill(group="late")
    browser.click("Create")
    until("the form's timeout", lambda: "timed out after 30 seconds. The change may still" in browser.evaluate(expire))
    browser.go("topics")
    browser.sees("Topics.*Loading…")
    until("the page's timeout", lambda: "could not be loaded" in browser.evaluate(expire))
    browser.sees("timed out")
    process.send_signal(signal.SIGCONT)
    browser.sees("All topics.*things")
    assert "timed out" not in browser.text()

    broker.kill()
    browser.sees("GTY-.*may be out of date.*things")
    process.kill()
    process.wait()
    browser.go("groups")
    browser.sees("server is unreachable.*could not be loaded")
    browser.click("Retry")
    browser.sees("server is unreachable.*could not be loaded")
    browser.assert_no_errors()
