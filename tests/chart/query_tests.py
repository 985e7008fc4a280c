# SPDX-License-Identifier: Apache-2.0
"""Every query of every dashboard on a shared Prometheus. The tests compare results with those of an undisturbed release,
so they cover a new panel without a change."""

import functools
import math
import re

import dashboards
from harness import promtool, scraped
from harness.scraped import EVENT
from suite import expect, test

QUERIES = list(dashboards.queries())
METRICS = " ".join(query.expression for query in QUERIES)
RATE_SECONDS = 240  # Grafana's $__rate_interval for one scrape a minute
# A disturbance, and the minutes in which it is at the edge of a window.
MINUTES = [EVENT + later for later in (0, 1, 2, 4, 5, 6, 10, 59, 60, 61)]
# These count the processes that respond, so a failed scrape shows, but only while it lasts.
COUNT_RESPONSES = ("Unavailable broker sets", "Healthy members", "Leader count")


def shown(series, minutes=(EVENT,), **chosen):
    """{(query, minute): {labels: value}}"""
    # Only the dashboard of one group has no All.
    texts = {
        query: query.filled(RATE_SECONDS, **({"group": "billing"} if query.board == "group" else {}) | chosen)
        for query in QUERIES
    }
    results = promtool.evaluate(series, set(texts.values()), minutes)
    return {(query, minute): results[text, minute] for query, text in texts.items() for minute in minutes}


@functools.cache
def healthy():
    return scraped.scrape(scraped.release(), METRICS)


@functools.cache
def undisturbed():
    return {query: result for (query, _), result in shown(healthy()).items()}


def close(one, other):
    return math.isclose(one, other, abs_tol=1e-6) or (math.isnan(one) and math.isnan(other))


def equal(one, other):
    return one.keys() == other.keys() and all(close(one[labels], other[labels]) for labels in one)


def lines(query, result):
    """{text in the legend: value}. Two lines must not have the same text."""

    def legend(labels):
        if query.title.startswith("variable"):
            return str(labels)
        return re.sub(r"\{\{(\w+)\}\}", lambda found: labels.get(found[1], ""), query.legend)

    named = {legend(dict(labels)): value for labels, value in result.items()}
    expect(len(named) == len(result), f"{query}: {len(result)} lines are named {sorted(named)}")
    return named


def expect_none(wrong):
    expect(not wrong, f"{len(wrong)} wrong results:\n  " + "\n  ".join(wrong[:20]))


def expect_undisturbed(results):
    expect_none(
        [
            f"{query}: {lines(query, result)} instead of {lines(query, undisturbed()[query])}"
            for (query, _), result in results.items()
            if not equal(result, undisturbed()[query])
        ]
    )


def values(results, board, title):
    return [
        value
        for (query, _), result in results.items()
        if (query.board, query.title) == (board, title)
        for value in result.values()
    ]


@test("queries.each-has-a-result")
def each_has_a_result():
    """Otherwise the comparisons below would prove nothing about it."""
    expect(len(QUERIES) > 100, f"only {len(QUERIES)} queries")
    expect_none(
        [
            f"{query}: {result}"
            for query, result in undisturbed().items()
            if not any(map(math.isfinite, lines(query, result).values()))
        ]
    )


@test("queries.show-nothing-of-other-programs")
def other_programs():
    foreign = scraped.foreign(METRICS)
    expect_undisturbed(shown(healthy() + foreign))
    expect_none([f"{query}: {result}" for (query, _), result in shown(foreign).items() if result])


def second_release(namespace, name, /, **chosen):
    second = scraped.scrape(scraped.release(namespace, name), METRICS, load=3)
    # A variable offers all releases, and so does each one before it.
    chooses = {f"variable {each}" for each in ("namespace", *chosen)}
    expect_undisturbed(
        {key: result for key, result in shown(healthy() + second, **chosen).items() if key[0].title not in chooses}
    )

    alone, wrong = shown(second), []
    for (query, minute), result in shown(healthy() + second).items():
        both, first, other = (lines(query, each) for each in (result, undisturbed()[query], alone[query, minute]))
        if not equal(both, first | other) or first.keys() & other.keys():
            # A line of both releases is their sum. Only ages, ratios and quantiles may lie between their values.
            def combines(line, query=query, both=both, first=first, other=other):
                parts = [each[line] for each in (first, other) if line in each]
                adds = re.match(r"(round\(|clamp_min\()?(sum|count)\b", query.expression) and ") / sum" not in query.expression
                return close(both[line], sum(parts)) if adds else min(parts) - 1e-6 <= both[line] <= max(parts) + 1e-6

            names_a_process = re.search(r"\{\{(namespace|job|node_id|pod|resource)\}\}", query.legend)
            if names_a_process or both.keys() != (first | other).keys() or not all(map(combines, both)):
                wrong.append(f"{query}: {both} from {first} and {other}")
    expect_none(wrong)


@test("queries.keep-two-namespaces-apart")
def two_namespaces():
    second_release("bank", "mq-gantry", namespace="shop")


@test("queries.keep-two-releases-of-a-namespace-apart")
def two_releases():
    second_release("shop", "mq-gantry-2", release="mq-gantry")


def disturbed(processes):
    """No line appears or rises. A line may be lower or missing only while a rate's window contains the disturbance."""
    wrong = []
    for (query, minute), result in shown(scraped.scrape(processes, METRICS), MINUTES).items():
        now, usual = lines(query, result), lines(query, undisturbed()[query])
        if query.title == "Leaders":
            right = minute == EVENT or sorted(now.values()) == sorted(usual.values())
        elif minute > EVENT + RATE_SECONDS / 60 or (minute > EVENT and "[" not in query.expression):
            right = equal(now, usual)
        elif minute == EVENT and query.title in COUNT_RESPONSES:
            continue
        else:
            # rate() extrapolates at the ends of a series.
            right = all(line in usual and not value > usual[line] * 1.15 + 1e-6 for line, value in now.items())
            right &= not any(value == 0 and usual.get(line) for line, value in now.items()) or "rate(" in query.expression
        if not right:
            wrong.append(f"{query}, {minute - EVENT} minutes later: {now} instead of {usual}")
    expect_none(wrong)


for disturbance, processes in scraped.DISTURBANCES.items():
    test(f"queries.after-{disturbance.replace(' ', '-')}")(lambda processes=processes: disturbed(processes()))


@test("queries.followers-vouch-for-a-leader-whose-scrape-fails")
def leader_not_scraped():
    results = shown(scraped.scrape(scraped.failed_scrape(lambda process: process.number == 0), METRICS))
    expect(values(results, "gantry", "Unavailable broker sets") == [0], "a set with a leader counts as unavailable")


@test("queries.show-no-time-that-is-unknown")
def unknown_times():
    """A timestamp of 0 means never, and a missing duration is not 0 seconds."""

    def unknown(_process, name, _minute, value):
        return 0 if name.endswith("_timestamp_seconds") else None if re.search("seconds", name) else value

    results = shown(scraped.scrape(scraped.release(), METRICS, change=unknown))
    expect_none([f"{query}: {result}" for (query, _), result in results.items() if query.unit in ("s", "ms") and result])


@test("queries.variables-offer-the-releases-and-groups")
def variables():
    for query, result in undisturbed().items():
        if query.regex:
            # Grafana applies the regex to a label's value, or to the whole line of query_result().
            texts = [
                value if "release" in query.title else f'{{{key}="{value}"}} 1 0' for labels in result for key, value in labels
            ]
            offered = {re.search(query.regex.strip("/"), text)[1] for text in texts}
            wanted = {"variable release": "mq-gantry", "variable group": "billing", "variable topic": "orders"}[query.title]
            expect(offered == {wanted}, f"{query} offers {offered}")


@test("queries.the-figures-of-a-group")
def figures_of_a_group():
    """Each of two leaders delivers 5 messages a second, while 2 more become ready. One follower is far out of date."""

    def change(process, name, minute, value):
        leads = minute in process.leads
        if name == "rocketmq_messages_out_total":
            return 300 * len([before for before in range(minute) if before in process.leads])
        if name == "rocketmq_consumer_ready_messages":
            return 120 * minute + (0 if leads else 9000)  # a follower does not know what has been pulled
        if name == "rocketmq_send_to_dlq_messages_total":
            return 7 if process.number == 0 and minute > EVENT - 3 else None
        return 99999 if name.startswith("rocketmq_consumer_lag") and process.number == 2 else value

    wanted = {
        "Arrivals": 14,
        "Lag": 10,
        "Oldest waiting message": 5,
        "Waiting for a retry": 10,
        "Dead letters (last hour)": 14,
        "Wanted replicas": 5,
        "Online consumers": 5,
    }
    for processes in (scraped.release(), scraped.leader_change()):
        results = shown(scraped.scrape(processes, METRICS, change=change), [EVENT + 1])
        for title, value in wanted.items():
            found = values(results, "group", title)
            expect(len(found) == 1 and close(found[0], value), f"{title} shows {found}, expected {value}")
