# SPDX-License-Identifier: Apache-2.0
"""What the console shows first, in Chromium: its menu, its findings and its broker sets."""
from harness.broker import pull_ext, send_ext
from harness.console import ConsoleBrowser, shared, up
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import gantry
from harness.wait import until
from wire import remoting

MENU = {
    "Health": {"overview": "Overview", "doctor": "Doctor"},
    "Topics and messages": {"topics": "Topics", "message": "Find a message",
                            "pending": "Timers and transactions"},
    "Clients": {"groups": "Consumer groups", "producers": "Producers"},
    "Cluster": {"brokers": "Brokers", "tier": "Tiered storage", "standby": "Standby",
                "settings": "Settings"},
    "Access": {"users": "Users", "quotas": "Quotas"},
}


def visible(browser, selector):
    return browser.evaluate("""[...document.querySelectorAll(arguments[0])]
        .filter(node => node.checkVisibility()).map(node => node.textContent)""", selector)


@test("console.browser-menu-has-sections", speed=Speed.LONG)
def menu(context):
    browser = ConsoleBrowser(context, up(context)[1]["console"])
    for section, pages in MENU.items():
        for address, page in pages.items():
            browser.menu(section, page)
            until(page, lambda p=page: visible(browser, "nav [aria-current=page]") == [p])
            assert browser.evaluate("location.hash") == f"#{address}"
            assert visible(browser, "nav > a") == list(MENU)
            assert visible(browser, "nav div a") == list(pages.values())
    browser.go("messages/TBW102")
    assert visible(browser, "nav [aria-current]") == ["Topics and messages", "Topics"]

    browser.screen(390, 844, "light")
    assert not visible(browser, "nav a")
    browser.click("Menu")
    assert len(visible(browser, "nav div a")) == 13
    browser.assert_accessible("the menu")
    browser.screenshot("menu-phone")
    browser.submit("Quotas", "No quotas yet")
    browser.assert_no_errors()


@test("console.browser-merges-findings-of-one-kind", speed=Speed.LONG)
def merged(context):
    _, where = up(context)
    gantry(where["namesrv"], "topic", "create", "orders", "--queues", 1)
    groups = [f"team-{n:02}" for n in range(30)]
    with remoting.Connection(where["broker"]) as client:
        for _ in range(3):
            assert client.call(310, send_ext("orders", 0), b"order").code == 0
        for n, group in enumerate(groups):
            pulled = client.call(11, {**pull_ext("orders", 0, 0), "consumerGroup": group})
            for record in remoting.decode_records(pulled.body)[:1 + n % 3]:
                fields = {"group": group, "offset": str(record["physicalOffset"])}
                assert client.call(36, {**fields, "delayLevel": "-1"}).code == 0
    for topic in ("left", "right"):
        gantry(where["namesrv"], "topic", "create", topic, "--read-queues", 1, "--write-queues", 2)

    browser = ConsoleBrowser(context, where["console"])
    browser.sees(r"topic left, topic right: Consumers do not read 1 .*group team-00, .*Show all 30"
                 r".*Advice: [^\n]*No failover.*Messages in per second.*1–10 of 30")
    assert browser.column("Findings", 1) == ["Unreadable queues (2)", "Dead letters (30)"]
    searches = "data-table:has(.caption input:not([hidden])) h2"
    assert visible(browser, searches) == ["Consumer groups with the most lag"]
    browser.screenshot_variants("merged-findings")
    browser.click("Show all 30")
    lines = (", ".join(f"group {group}" for group in groups[n::3]) +
             f": The group has dead-lettered {n + 1} of its messages.\n" for n in range(3))
    browser.sees("".join(lines) + "gantry dlq list NAME")
    assert browser.text().count("Raise its readQueueNums") == 1
    browser.screenshot_variants("merged-findings-doctor")
    browser.submit("group team-29", r"Consumer group team-29.*Dead letters\s+3\s")
    browser.assert_no_errors()


@test("console.browser-counts-the-members-of-a-degraded-set", speed=Speed.LONG)
def degraded(context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    group.start()
    first, second = group.followers(group.leader())
    browser = ConsoleBrowser(context, shared(context, names.address))
    browser.sees(r"broker-a\s+3 of 3")
    first.kill()
    browser.sees(r"Degraded broker set.*broker-a\s+2 of 3", 60)
    assert "2 of 3" in visible(browser, ".badge.warning")
    browser.screenshot_variants("degraded-set")
    second.kill()
    browser.sees(r"broker-a\s+1 of 3\s+none", 60)
    browser.assert_no_errors()
