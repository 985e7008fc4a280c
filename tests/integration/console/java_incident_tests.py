# SPDX-License-Identifier: Apache-2.0
"""Incidents of official Java clients, followed in Chromium from the overview to their cause."""
import json

from harness.console import ConsoleBrowser, up
from harness.incident_client import IncidentClient
from harness.runner import Speed, test
from harness.tool import gantry
from harness.wait import until


class Stage:
    """A broker that records deliveries, with one topic, the Java clients and a browser."""

    def __init__(self, context, topic, queues, *settings):
        words = (word for one in ("messageHistory=true", *settings) for word in ("--set", one))
        _, where = up(context, *words)
        self.namesrv = where["namesrv"]
        self.gantry("topic", "create", topic, "--queues", queues)
        self.java = IncidentClient(context, self.namesrv)
        self.browser = ConsoleBrowser(context, where["console"])

    def gantry(self, *words, **options):
        return json.loads(gantry(self.namesrv, "--json", *words, **options).stdout)

    def offsets(self, group, topic):
        queues = self.gantry("group", "lag", group, "-t", topic)["queues"]
        return [queue["consumerOffset"] for queue in queues]

    def await_finding(self, check):
        def is_found():
            return any(one["check"] == check
                       for one in self.gantry("doctor", status=None)["findings"])
        until(f"the finding {check}", is_found, 120)

    def follow(self, title, subject, sentence, picture):
        """Goes to the overview, and from the finding with this title to its cause."""
        self.browser.go("doctor")
        self.browser.go("overview")
        self.browser.sees(rf"{title}\s+{subject}: {sentence}", 60)
        self.browser.screenshot_variants(f"{picture}-overview")
        self.browser.click(subject, title)


@test("console.java-members-with-different-subscriptions", speed=Speed.HEAVY)
def subscriptions(context):
    def owners():
        queues = stage.gantry("group", "describe", "shipping")["queues"]
        return {queue["queue"]: queue.get("owner", "").split("@")[-1]
                for queue in queues if queue["topic"] == "parcels"}

    stage = Stage(context, "parcels", 2)
    java, browser = stage.java, stage.browser
    java.run("consume old shipping parcels domestic concurrent")
    java.run("consume new shipping parcels abroad concurrent")
    until("a queue for each member", lambda: set(owners().values()) == {"old", "new"}, 120)
    # The producer alternates between the queues, so each member's queue gets both tags.
    keys = [f"{tag}-{n}" for tag in ("domestic", "abroad") for n in range(2)]
    for key in keys:
        java.run(f"send parcels {key.split('-')[0]} {key}")
    until("the offsets to pass all messages",
          lambda: stage.offsets("shipping", "parcels") == [2, 2], 120)
    dropped = min(set(keys) - java.received("old") - java.received("new"))

    stage.await_finding("subscriptions-differ")
    stage.follow("Subscriptions differ", "group shipping", "Its members have", "subscriptions")
    browser.sees(r"subscriptions differ\s+parcels.*Subscriptions of each consumer"
                 r"(?=.*parcels\s+\S+@old\s+TAG\s+domestic)(?=.*parcels\s+\S+@new\s+TAG\s+abroad)")
    assert "up to date" not in browser.text()
    browser.screenshot_variants("subscriptions-group")
    browser.menu("Topics and messages", "Find a message")
    browser.submit("Find", r"shipping\s+subscriptions differ\s+[^\n]*dropped"
                   r"(?=[^\n]*@old subscribes to 'domestic')(?=[^\n]*@new subscribes to 'abroad')",
                   wanted=dropped, topic="parcels")
    browser.screenshot_variants("subscriptions-trace")

    stage.gantry("topic", "create", "letters", "--queues", 2)
    java.run("stop old")
    java.run("consume other shipping letters * concurrent")
    browser.go("groups/shipping")
    browser.sees(r"letters\s+\S+@new\s+–\s+not subscribed.*parcels\s+\S+@other\s+–\s+not subscr")
    browser.screenshot_variants("subscriptions-topics")
    java.run("stop other")
    browser.sees(r"^(?!.*subscriptions differ).*Subscriptions\n.*parcels\s+TAG\s+abroad", 60)
    browser.assert_no_errors()


@test("console.java-group-that-fails-every-message", speed=Speed.HEAVY)
def failing(context):
    stage = Stage(context, "orders", 2, "messageDelayLevel=" + " ".join(18 * ["1h"]))
    java, browser = stage.java, stage.browser
    java.run("consume billing billing orders * failing")
    java.run("consume shipping shipping orders * concurrent")
    for n in range(30):
        java.run(f"send orders paid order-{n}")
    for group in ("billing", "shipping"):
        until(f"the offsets of {group}",
              lambda g=group: stage.offsets(g, "orders") == [15, 15], 120)

    stage.await_finding("failing-consumer")
    stage.follow("Failing consumer", "group billing", "Its consumers fail", "failing")
    browser.sees(r"Consumer group billing.*failing\s+orders[^\n]*\s+30 waiting for a retry")
    assert "up to date" not in browser.text()
    browser.screenshot_variants("failing-group")
    browser.menu("Topics and messages", "Find a message")
    browser.submit("Find", r"billing\s+retrying.*shipping\s+committed.*Timeline.*failed billing",
                   wanted="order-7", topic="orders")
    browser.screenshot_variants("failing-trace")
    browser.go("groups/shipping")
    browser.sees("The group is up to date")
    browser.assert_no_errors()


@test("console.java-transactions-that-stay-open", speed=Speed.HEAVY)
def open_transactions(context):
    stage = Stage(context, "payments", 1, "transactionCheckInterval=1000",
                  "transactionTimeOut=1000", "transactionCheckMax=100000")
    for n in range(3):
        stage.java.run(f"prepare payments payment-{n}")
    stage.await_finding("open-transactions")
    stage.follow("Open transactions", "topic payments", "Producer group checkout", "open")
    browser = stage.browser
    browser.sees(r"Open transactions"
                 r"(.*payments\s+checkout\s+[1-9]){3}.*No transaction was discarded")
    browser.screenshot_variants("open-transactions")
    browser.choose("td a[href^='#message']")
    browser.sees(r"open transaction\s+[^\n]*checks so far.*Timeline.*prepared.*payment-0")
    browser.assert_no_errors()


@test("console.java-transactions-that-are-discarded", speed=Speed.HEAVY)
def discarded_transactions(context):
    stage = Stage(context, "payments", 1, "transactionCheckInterval=1000",
                  "transactionTimeOut=1000", "transactionCheckMax=2")
    for n in range(3):
        stage.java.run(f"prepare payments payment-{n}")
    until("the last check", lambda: stage.gantry("transaction", "list")["total"] == 0, 120)
    stage.await_finding("discarded-transactions")
    stage.follow("Discarded transactions", "topic payments",
                 "Transactions of producer group checkout[^\n]*Discarded: 3", "discarded")
    browser = stage.browser
    browser.sees(r"No transaction is open.*Discarded transactions(.*payments\s+checkout){3}")
    assert sorted(browser.column("Discarded transactions", 3)) == [f"payment-{n}" for n in range(3)]
    browser.screenshot_variants("discarded-transactions")
    browser.choose("td a[href^='#message']")
    browser.sees(r"discarded\s+the transaction had no outcome.*Timeline.*prepared.*payment-")
    browser.screenshot_variants("discarded-trace")
    browser.assert_no_errors()


@test("console.java-quota-that-throttles-reads", speed=Speed.HEAVY)
def throttled_reads(context):
    stage = Stage(context, "events", 1)
    stage.gantry("group", "create", "archive")
    stage.gantry("quota", "set", "--group", "archive", "--receive-rate", 2)
    gantry(stage.namesrv, "produce", "events", "event", "--repeat", 2000)
    stage.java.run("consume archive archive events * concurrent")
    stage.await_finding("throttled")
    stage.follow("Held by a quota", "group archive", "The quota of group archive", "reads")
    browser = stage.browser
    browser.sees(r"Held by a quota\s+group archive.*throttled.*Messages received per second: 2")
    assert "up to date" not in browser.text()
    browser.screenshot_variants("reads-group")
    browser.assert_no_errors()


@test("console.java-quota-that-throttles-sends", speed=Speed.HEAVY)
def throttled_sends(context):
    stage = Stage(context, "events", 1)
    stage.gantry("quota", "set", "--topic", "events", "--send-rate", 2)
    stage.java.run("flood events")
    stage.await_finding("quota-reached")
    stage.follow("Quota reached", "topic events", r"The quota of topic events \w+ sends", "sends")
    stage.browser.sees(r"Quotas.*topic\s+events\s+broker-a\s+Messages sent per second: 2")
    stage.browser.screenshot_variants("sends-quotas")
    stage.browser.assert_no_errors()


@test("console.java-ordered-consumer-is-not-called-concurrent", speed=Speed.HEAVY)
def ordered(context):
    stage = Stage(context, "ledger", 1)
    stage.java.run("send ledger entry first")
    for kind, group in (("orderly", "accounts"), ("concurrent", "reports")):
        stage.java.run(f"consume {group} {group} ledger * {kind}")
        until("the message", lambda g=group: stage.java.received(g), 120)
        stage.browser.go(f"groups/{group}")
        stage.browser.sees(rf"Maximum redeliveries.*@{group}")
        text = stage.browser.text()
        assert "concurrent" not in text and ("consumes in order" in text) == (kind == "orderly")
    stage.browser.assert_no_errors()
