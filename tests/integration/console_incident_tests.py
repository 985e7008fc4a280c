# SPDX-License-Identifier: Apache-2.0
"""Incidents, played in Chromium from the overview to their cause. Screenshots go to build/screenshots."""
import csv
import io
import json

from console_api_tests import printed, secured
from harness.broker import pull_ext, send_ext
from harness.console import ConsoleBrowser, ask, serve, shared, up
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.session import Session
from harness.tool import command, gantry
from harness.users import ADMIN, login, rules
from harness.wait import until
from wire import remoting


class Consumer:
    """A pull consumer of queue 0 that writes no traces."""

    def __init__(self, broker, group, tags="*"):
        self.client, self.group, self.tags, self.next = remoting.Connection(broker), group, tags, {}
        self.retries = f"%RETRY%{group}"
        subscription = {"topic": "orders", "subString": tags}
        if tags != "*":
            subscription |= {"tagsSet": [tags], "codeSet": [remoting.java_hash(tags)]}
        data = {"groupName": group, "messageModel": "CLUSTERING", "consumeType": "CONSUME_PASSIVELY",
                "subscriptionDataSet": [subscription, {"topic": self.retries, "subString": "*"}]}
        # The broker does not ask a client of this version for its queues, which nobody would answer here.
        body = json.dumps({"clientID": f"{group}-6f9@1", "consumerDataSet": [data]}).encode()
        assert self.client.call(34, {}, body, version=1, language="GO").code == 0

    def pull(self, topic="orders"):
        fields = pull_ext(topic, 0, self.next.get(topic, 0), tags=self.tags)
        response = self.client.call(11, {**fields, "consumerGroup": self.group})
        self.next[topic] = int(response.ext["nextBeginOffset"])
        return remoting.decode_records(response.body)

    def commit(self, topic="orders", offset=None):
        fields = {"consumerGroup": self.group, "topic": topic, "queueId": "0", "commitOffset": str(offset or self.next[topic])}
        assert self.client.call(15, fields).code == 0

    def fail(self, record, retries=2):
        fields = {"group": self.group, "offset": str(record["physicalOffset"]), "delayLevel": "1"}
        assert self.client.call(36, {**fields, "maxReconsumeTimes": str(retries)}).code == 0

    def retried(self):
        return [record["body"].decode() for record in self.pull(self.retries)]


def shop(context, orders):
    """The addresses of a broker with history, and the ids of the orders that it has."""
    _, where = up(context, "--set", "messageHistory=true")
    gantry(where["namesrv"], "topic", "create", "orders", "--queues", 1)
    ids = [gantry(where["namesrv"], "produce", "orders", body, "--tag", "paid", "--key", f"order-{n}").stdout.split()[0]
           for n, body in enumerate(orders)]
    return where, ids


def healthy(where):
    consumer = Consumer(where["broker"], "shipping")
    assert consumer.pull()
    consumer.commit()
    return consumer


def follow_finding(context, where, check, group):
    """A browser that has gone from the overview to the only group with a finding."""
    def found():
        findings = printed(where, "doctor", status=None)["findings"]
        return [(one["check"], one["subject"]) for one in findings if one["subject"].startswith("group")]

    assert until("the finding", found, 60) == [(check, f"group {group}")], found()
    browser = ConsoleBrowser(context, where["console"])
    browser.click(f"group {group}")
    return browser


@test("console.browser-incident-stuck-consumer", speed=Speed.LONG)
def stuck(context):
    where, ids = shop(context, [f"order {n}" for n in range(5)])
    shipping, billing = healthy(where), Consumer(where["broker"], "billing")
    assert len(billing.pull()) == 5
    billing.commit(offset=2)
    browser = follow_finding(context, where, "stuck-consumer", "billing")
    browser.sees(r"Oldest waiting message\s+\d+ (s|min).*slow or stuck\s+orders, broker-a:0.*orders\s+TAG\s+\*"
                 r".*orders\s+broker-a:0\s+3\s+2\s+5\s.*billing-6f9@1")
    browser.screenshot("stuck-consumer")
    browser.click("Show the message", "stuck")
    browser.sees(rf"Message {ids[2]}.*billing\s+in flight.*Timeline.*delivered billing [^\n]*billing-6f9@1.*Body\s+order 2")
    billing.commit()
    browser.go("groups/billing")
    browser.sees("The group is up to date")
    assert not shipping.pull()
    browser.assert_no_errors()


@test("console.browser-incident-wrong-tag", speed=Speed.LONG)
def wrong_tag(context):
    where, ids = shop(context, [f"order {n}" for n in range(30)])
    shipping, audit = healthy(where), Consumer(where["broker"], "audit", "payed")
    assert not audit.pull() and not shipping.pull()
    audit.commit()
    browser = follow_finding(context, where, "filter-matches-nothing", "audit")
    browser.sees(r"filter matches nothing.*paid.*Subscriptions.*orders\s+TAG\s+payed")
    browser.screenshot("wrong-tag")
    browser.menu("Topics and messages", "Find a message")
    browser.submit("Find", rf"audit\s+filtered out\s+[^\n]*paid[^\n]*payed.*shipping\s+committed.*{ids[3]}",
                   wanted="order-3", topic="orders")
    browser.submit("Find", r"^(?!.*shipping).*audit\s+filtered out", group="audit")
    browser.submit("Find", r"Find\s+[^\n]*order-99.*orders", wanted="order-99")
    assert "Timeline" not in browser.text()
    browser.submit("Find", rf"Find\s+[^\n]*{'AB' * 16}", wanted="AB" * 16, topic="")
    browser.screenshot("unknown-id")
    browser.assert_no_errors()


@test("console.browser-incident-poison-message", speed=Speed.LONG)
def poison(context):
    body = '{"order":1,"amount":"NaN"}'
    where, ids = shop(context, ['{"order":0,"amount":12}', body])
    shipping, billing = healthy(where), Consumer(where["broker"], "billing")
    billing.fail(billing.pull()[1])
    billing.commit()
    for _ in range(2):
        billing.fail(*until("the retry", lambda: billing.pull(billing.retries)))
        billing.commit(billing.retries)
    until("the history", lambda: gantry(where["namesrv"], "--json", "message", "trace", ids[1]).stdout.count('"delivered"') >= 4)
    browser = follow_finding(context, where, "dead-letters", "billing")
    browser.sees(r"Dead letters\s+1\s.*orders\s+3\s+[^\n]*NaN")
    browser.choose("td button")
    browser.click("Open the page of this message")
    story = rf"Message {ids[1]}.*billing\s+dead-lettered.*Timeline.*stored(.*delivered billing){{3}}.*dead-lettered billing.*NaN"
    browser.sees(story)
    browser.new_tab(browser.evaluate("location.href"))
    browser.sees("Logged in.*" + story)
    browser.screenshot("poison-message")
    browser.submit("Resend", "Messages resent to billing: 1")
    assert until("the resent message", billing.retried) == [body]
    assert not shipping.pull() and not shipping.retried()
    browser.assert_no_errors()


@test("console.browser-resends-in-bulk-on-several-broker-sets", speed=Speed.LONG)
def bulk(context):
    def resent():
        return sorted(body for consumer in consumers for body in consumer.retried())

    names = NameServer(context)
    for name, hours in (("broker-a", 48), ("broker-b", 96)):
        context.broker(f"namesrvAddr={names.address}", f"brokerName={name}", f"fileReservedTime={hours}", store=name).start()
    until("both brokers", lambda: gantry(names.address, "--json", "cluster", status=None).stdout.count('"address"') == 2)
    gantry(names.address, "topic", "create", "orders", "--queues", 1)
    consumers = [Consumer(row["address"], "billing") for row in printed({"namesrv": names.address}, "cluster")["brokers"]]
    for name, consumer in zip("ab", consumers, strict=True):
        for key in (f"{name}-{n}" for n in range(15)):
            assert consumer.client.call(310, send_ext("orders", 0, f"KEYS\x01{key}\x02"), key.encode()).code == 0
        for record in consumer.pull():
            consumer.fail(record, retries=0)
    browser = ConsoleBrowser(context, serve(context, command(names.address, "console", "--port", 0))[1]["console"])
    browser.go("groups/billing")
    browser.sees(r"Dead letters\s+30")
    browser.submit("Resend selected", "Select at least one")
    browser.search("Newest dead-letter messages", "-14")
    browser.click("Select listed")
    browser.search("Newest dead-letter messages", "b-7")
    browser.choose("td input")
    browser.submit("Resend selected", r"Selected messages: 3\. No other group")
    browser.submit("Resend", r"resent to billing: 3\.")
    assert resent() == ["a-14", "b-14", "b-7"]
    browser.submit("Resend all", "resent before: 30")
    browser.submit("Resend", "resent to billing: 30")
    assert resent() == sorted(f"{name}-{n}" for name in "ab" for n in range(15))
    browser.go("messages/%25DLQ%25billing/key/b-3")
    browser.sees("Found by key.*b-3")
    browser.choose("td button")
    browser.submit("Resend", r"resent to billing: 1\.")
    assert resent() == ["b-3"]
    assert not any(consumer.pull() for consumer in consumers), "other groups would receive what is in the topic"

    browser.go("settings")
    browser.sees("1–25 of")
    browser.choose("main input[type=checkbox]")
    browser.sees(r"fileReservedTime\s+48 \(broker-a [\d.:]+\)\s+96 \(broker-b")
    browser.go("tier")
    browser.sees(r"broker-b\s+off.*Tiered storage is off")
    browser.assert_no_errors()


@test("console.browser-searches-and-exports", speed=Speed.LONG)
def search(context):
    where, _ = shop(context, [])
    gantry(where["namesrv"], "produce", "orders", "hay", "--repeat", 5000)
    risky = ["=1+1", "+1", "-1", "@SUM(A1)", "\t=1", " =1", "＝1", "007", "1E5", "2027-01-02", "'a"]
    plain = ['a "needle", and\r\n=a second line', "订单"]
    with remoting.Connection(where["broker"]) as client:
        for n, body in enumerate([*map(str.encode, risky + plain), b"\xff\x00", b"x" * 70_000]):
            assert client.call(310, send_ext("orders", 0, f"TAGS\x01=tag\x02n\x01{n}\x02"), body).code == 0
    browser = ConsoleBrowser(context, where["console"])
    browser.go("topics/orders")
    browser.click("Search messages")
    browser.submit("Search", r"Scanned 4,500 of 5,015 messages in orders, from 1h ago.*Matches: 0.*budget of 4,500",
                   body="needle", budget=4500)
    assert browser.evaluate("document.querySelector('progress').value") == 4500
    browser.screenshot("search-budget")
    browser.submit("Continue", r"Scanned 5,015 of 5,015.*Matches: 1\. The search is complete.*needle")
    browser.submit("Search", r"Matches: 15\. The search is complete", body="", sql="n >= 0", budget=10_000)
    browser.screenshot("search")

    *rows, binary, large = csv.DictReader(io.StringIO(browser.download("Export CSV").decode("utf-8-sig"), newline=""))
    assert [row["body"] for row in rows] == ["'" + text for text in risky] + plain
    assert {(row["tag"], row["bodyTruncated"]) for row in rows} == {("'=tag", "false")}
    assert binary["bodyBase64"] == "/wA=" and large["bodyTruncated"] == "true"
    browser.sees("Messages exported: 15. Bodies cut at 64 KiB: 1")
    assert [row["body"] for row in json.loads(browser.download("Export JSON"))[:-2]] == risky + plain

    browser.submit("Search", "Matches: 1,000. The search paused", sql="", body="hay")
    browser.submit("Search", "orders was not searched, because the SQL92 expression is malformed", sql="n >")
    browser.submit("Search", "time 'teatime': expected", sql="", to="teatime")
    browser.submit("Search", "Scanned 0 of 0 messages in orders, from the oldest to 2020-01-01", to="2020-01-01", **{"from": ""})
    gantry(where["namesrv"], "topic", "purge", "orders", "--yes")
    browser.submit("Search", "Scanned 0 of 0 messages in orders.*beyond retention", to="")
    browser.go("search/orders/////many")
    browser.sees("a budget from 1 to")
    for budget in ("100001", "0x7fffffff", "-1"):
        code, said = ask(where["console"], f"search?topic=orders&budget={budget}")
        assert code == 400 and "from 1 to 100000" in said, said
    browser.assert_no_errors()


@test("console.browser-tells-a-team-what-it-may-not-see", speed=Speed.LONG)
def team(context):
    where = secured(context)
    Session(where["broker"], ADMIN).create_user("shop", rules("Allow", "Get", "Group:billing"))
    exported = {"GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1]}
    gantry(where["namesrv"], "group", "create", "billing", env=exported)
    console = shared(context, where["namesrv"], "--users", env=exported)
    assert ask(console, "groups")[0] == 401, "visitors must not act as the exported user"
    browser = ConsoleBrowser(context, console)
    browser.sees("Password")
    browser.fill(user="shop", password=login("shop")[1])
    browser.choose("form button")
    for page in ("overview", "groups", "doctor"):
        browser.go(page)
        browser.sees("You may not see the whole cluster.*#groups/NAME.*gantry doctor --group NAME")
        assert "yet" not in browser.text() and "does not answer" not in browser.text(), browser.text()
    browser.go("groups/billing")
    browser.sees("Consumer group billing.*Consumers online")


@test("console.browser-tabs-share-the-login", speed=Speed.LONG)
def tabs(context):
    console = shared(context, secured(context)["namesrv"], "--users")
    browser = ConsoleBrowser(context)
    first = browser.new_tab(console + "#users")
    browser.fill(user=ADMIN[0], password=ADMIN[1])
    browser.choose("form button")
    browser.sees("Logged in as admin.*Users and ACL rules")
    away = browser.new_tab(console + "#quotas")
    browser.sees("Logged in as admin.*No quotas yet")
    browser.open(console + "livez")
    browser.new_tab(console + "#topics")
    browser.sees("Logged in as admin.*All topics")
    assert browser.evaluate("localStorage.length + document.cookie.length") == 0, "the password must not outlive the tabs"
    browser.click("Log out")
    browser.switch_to(first)
    browser.sees("Read-only.*Log in as a broker user")
    browser.switch_to(away)
    browser.open(console + "#quotas")
    browser.sees("Read-only.*Log in as a broker user")
    assert browser.evaluate("sessionStorage.length") == 0
