# SPDX-License-Identifier: Apache-2.0
"""The chart's alerts: each fires when it should and not otherwise, has a runbook, and asks for series that there are."""
import re
import tempfile
from pathlib import Path

from libraries import yaml

from harness import helm, metric_names, promtool
from suite import expect, test

CASES = Path(__file__).resolve().parent / "alerts.yaml"
RUNBOOKS = helm.ROOT / "docs" / "operations" / "runbooks.md"


def spec(*options, release="mq"):
    rendered = helm.template(*helm.WITH_OPERATOR, "--set", "monitoring.prometheusRule.enabled=true,broker.sets=2",
                             "--set", "backup.schedule=@daily,backup.volume.claim=backups", *options, release=release)
    return helm.select(rendered, "PrometheusRule")[0]["spec"]


def rules(kind):
    return [rule for group in spec()["groups"] for rule in group["rules"] if kind in rule]


@test("alerts.fire-when-they-should")
def fire():
    with tempfile.TemporaryDirectory() as directory:
        (Path(directory) / "rules.yaml").write_text(yaml.safe_dump(spec()))
        cases = Path(directory) / CASES.name
        cases.write_text(CASES.read_text())
        done = helm.run(promtool.path(), "test", "rules", cases)
        expect(done.returncode == 0, f"{done.stdout}{done.stderr}")


@test("alerts.each-is-tested-firing-and-quiet")
def tested():
    tests = [t for case in yaml.safe_load(CASES.read_text())["tests"] for t in case["alert_rule_test"]]
    for rule in rules("alert"):
        seen = {bool(t["exp_alerts"]) for t in tests if t["alertname"] == rule["alert"]}
        expect(seen == {True, False}, f"{rule['alert']}: {CASES.name} has tests with these outcomes only: {seen}")


@test("alerts.each-has-a-runbook")
def runbooks():
    sections = set(re.findall(r"^## (Gantry\w+)$", RUNBOOKS.read_text(), re.M))
    alerts = {rule["alert"]: rule["annotations"]["runbook_url"] for rule in rules("alert")}
    expect(sections == set(alerts), f"{RUNBOOKS.name} and the chart differ: {sections ^ set(alerts)}")
    for alert, url in alerts.items():
        expect(url == f"docs/operations/runbooks.md#{alert.lower()}", f"{alert}: {url}")


@test("alerts.ask-for-metrics-that-exist")
def metrics():
    recorded = {rule["record"] for rule in rules("record")}
    for rule in rules("expr"):
        metric_names.check(rule.get("alert") or rule["record"], rule["expr"], recorded)


@test("alerts.thresholds-are-values")
def thresholds():
    """Each value changes the rule that it is for."""
    before = spec()
    for value in ("memberLagBytes=1", "diskFullHours=77", "consumerLagMessages=78", "restartsPerHour=79", "backupAgeHours=80", "standbyLagSeconds=81", "ignoredGroups=x", "alertLabels.team=y"):
        expect(spec("--set", f"monitoring.prometheusRule.{value}") != before, f"{value} changes nothing")
    forced = spec("--set", "broker.config.diskSpaceCleanForciblyRatio=70")
    expect(forced != before, "diskSpaceCleanForciblyRatio does not move the alert about volumes")
