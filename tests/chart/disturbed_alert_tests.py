# SPDX-License-Identifier: Apache-2.0
"""Every alert on a shared Prometheus: a disturbance neither raises nor resolves it. The firing cases are those of
alerts.yaml, which must have one for each alert."""

import functools
import json
import re

from libraries import yaml

import alert_tests
from harness import promtool, scraped
from suite import expect, test

FIRING = 'ALERTS{alertstate="firing"}'
# Without responses, the quorum is unknown, and GantryNoQuorum takes over.
NEEDS_RESPONSES = {"GantryNoLeader"}
rules = functools.cache(alert_tests.spec)


def firing(series, minutes, spec=None):
    results = promtool.evaluate(series, [FIRING], minutes, spec or rules())
    return {minute: set(results[FIRING, minute]) for minute in minutes}


def expect_silence(series):
    ever = {dict(labels)["alertname"] for alerts in firing(series, range(scraped.END)).values() for labels in alerts}
    expect(not ever, f"{sorted(ever)} fired")


def scrape(processes):
    return scraped.scrape(processes, json.dumps(rules()))


@test("alerts.stay-silent-beside-other-programs")
def other_programs():
    expect_silence(scrape(scraped.release()) + scraped.foreign(json.dumps(rules())))


for disturbance, processes in scraped.DISTURBANCES.items():
    test(f"alerts.stay-silent-after-{disturbance.replace(' ', '-')}")(lambda of=processes: expect_silence(scrape(of())))


@test("alerts.stay-silent-while-only-the-leaders'-scrapes-fail")
def leaders_not_scraped():
    processes = scraped.release()
    for process in processes:
        process.failed = range(scraped.EVENT, scraped.EVENT + 12) if process.number == 0 else ()
    expect_silence(scrape(processes))


def expanded(notation):
    """promtool's notation as one value per minute."""
    values = []
    for word in notation.split():
        first, step, times = re.fullmatch(r"(stale|_|-?\d+)([+-]\d+)?(?:x(\d+))?", word).groups()
        if first in ("stale", "_"):
            values += [None] * int(times or 1)
        else:
            values += [int(first) + int(step or 0) * number for number in range(int(times or 0) + 1)]
    return values


@functools.cache
def cases():
    """(name, [(metric, labels, values)], the minutes that alerts.yaml checks, the alerts that fire in each minute)"""
    found = []
    for case in yaml.safe_load(alert_tests.CASES.read_text())["tests"]:
        checked = [int(each["eval_time"][:-1]) * {"m": 1, "h": 60}[each["eval_time"][-1]] for each in case["alert_rule_test"]]
        series = []
        for each in case["input_series"]:
            labels = promtool.labels_of(each["series"])
            values = expanded(each["values"])
            # A series that just ends is visible for five more minutes.
            values += values[-1:] * 5 + [None] * (max(checked) + 1)
            series.append(
                (each["series"].partition("{")[0], labels | {"instance": labels.get("pod", "only")}, values[: max(checked) + 2])
            )
        found.append((case["name"], series, checked, firing(as_input(series), range(max(checked) + 2))))
    return found


def as_input(series):
    return [promtool.series(*each) for each in series]


def names(alerts):
    return sorted(dict(labels)["alertname"] for labels in alerts)


def moved(series, **labels):
    return [
        (name, own | {key: change(own.get(key, "")) for key, change in labels.items()}, values) for name, own, values in series
    ]


@test("alerts.ignore-the-trouble-of-other-releases")
def other_releases():
    """The others have the same trouble, one of them in the same namespace."""
    without_series = firing([], {minute for _, _, checked, _ in cases() for minute in checked})
    for name, series, checked, usual in cases():
        others = moved(series, namespace=lambda _: "bank") + moved(series, job=lambda job: job.replace("gantry", "gantry-2"))
        alerts = firing(as_input(others), checked)
        expect(all(alerts[minute] == without_series[minute] for minute in checked), f"{name}: alerts fire for another release")
        expect(
            firing(as_input(series + others), checked) == {minute: usual[minute] for minute in checked}, f"{name}: they differ"
        )


@test("alerts.of-two-releases-in-a-namespace-have-different-labels")
def different_labels():
    """Alertmanager would take them for one."""
    second = alert_tests.spec(release="mq2")
    for name, series, checked, usual in cases():
        theirs = firing(as_input(moved(series, job=lambda job: job.replace("mq-", "mq2-"))), checked, second)
        for minute in checked:
            expect(names(theirs[minute]) == names(usual[minute]), f"{name}: the second release has {names(theirs[minute])}")
            expect(not theirs[minute] & usual[minute], f"{name}: both have {theirs[minute] & usual[minute]}")


@test("alerts.keep-firing-through-failed-scrapes")
def failed_scrapes():
    """Every seventh scrape fails. An alert may start or end one minute later."""
    for name, series, checked, usual in cases():
        minutes = range(max(checked) + 2)
        targets = {
            tuple((key, labels[key]) for key in ("namespace", "job", "instance", "endpoint") if key in labels)
            for _, labels, _ in series
        }
        flaky = [
            (metric, labels, [None if minute % 7 == 6 else value for minute, value in enumerate(values)])
            for metric, labels, values in series
        ]
        flaky += [("up", dict(target), [int(minute % 7 != 6) for minute in minutes]) for target in targets]
        for minute, alerts in firing(as_input(flaky), minutes[1:]).items():
            false = alerts - usual[minute] - usual[minute - 1]
            missing = set(names((usual[minute] & usual[minute - 1]) - alerts)) - NEEDS_RESPONSES
            expect(not false and not missing, f"{name}, minute {minute}: false {names(false)}, missing {sorted(missing)}")


@test("alerts.keep-firing-when-other-processes-report")
def other_processes():
    """Pods restart or leaders change while an alert fires. Only an alert about a pod starts anew."""

    def of_no_pod(alerts):
        return {labels for labels in alerts if "pod" not in dict(labels)}

    for name, series, checked, usual in cases():
        for minute in {each for each in checked if of_no_pod(usual[each])}:
            old = [(metric, labels, values[:minute] + [None]) for metric, labels, values in series]
            # A new process has counted nothing.
            new = [
                (metric, labels, [None] * minute + values[minute:])
                for metric, labels, values in moved(series, instance="new-{}".format, pod="new-{}".format)
                if not metric.endswith("_total")
            ]
            alerts = of_no_pod(firing(as_input(old + new), [minute])[minute])
            expect(alerts == of_no_pod(usual[minute]), f"{name}, minute {minute}: {names(alerts)}, not {names(usual[minute])}")
