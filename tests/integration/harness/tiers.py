# SPDX-License-Identifier: Apache-2.0
"""Which integration tests belong to ./dev test, and how many may run at a time."""
import enum
import fnmatch
import math
from pathlib import Path

from driver import install


class Speed(enum.Enum):
    """A test's tier, and how many of the jobs it takes. ./dev test runs the quick tier, which must fit in ten minutes."""

    QUICK = "quick", 1
    # Waits for minutes, chooses a fresh seed, or installs further programs, such as Chromium or an earlier Gantry.
    LONG = "long", 1
    # Needs more than about four seconds of CPU time, or a server of Apache RocketMQ.
    HEAVY = "long", 2
    # Heavy, but the test of a rule in docs/internals/architecture.md, and therefore in the quick tier.
    REQUIRED = "quick", 2
    # Asserts an upper bound on wall time, and runs alone.
    TIMED = "long", math.inf

    def __init__(self, tier, weight):
        self.tier, self.weight = tier, weight


EXEMPT = (Path(__file__).resolve().parents[3] / "tools/dev/lint-exempt.txt").read_text().splitlines()
# Only for the files that are exempt from the linter, which stay as they are. The first match counts.
PATTERNS = {
    Speed.REQUIRED: ("apache-store.there-and-back-and-there",),
    Speed.TIMED: (
        "group.clients-of-the-leaders-address-dial-again", "members.two-in-maintenance", "sidecar.the-label-follows-the-leader",
        "sidecar.drain-never-holds-up-a-pod",
    ),
    Speed.HEAVY: (
        "mirror.retries-*", "first-release.timers-*", "apache-engine.*", "apache-store.*", "mirror.from-apache",
        "quick-start.from-rocketmq", "topics.many-at-a-nameserver-of-apache", "*.the-leader-is-killed-again-and-again",
        "faults.java-client", "faults.members-join-and-leave", "faults.disk-of-the-leader-over-its-limit",
        "faults.leader-killed-*", "mirror.killed-and-with-a-new-leader", "grpc.ten-thousand-wait-*",
        "grpc-admin.consumers-of-both-protocols", "snapshot.*", "limits.all-tables-full", "limits.everything-at-once-*",
        "limits.large-messages-that-wait-in-the-log", "limits.lite-topics-and-their-consumers", "limits.long-names",
        "limits.locks-and-open-transactions-in-all", "limits.new-topics-share-open-files", "limits.offsets-of-lite-topics",
        "limits.pulls-of-a-backlog-with-large-filters", "limits.pulls-that-wait-for-room", "limits.rates-and-counters",
        "limits.registrations-at-a-nameserver", "limits.scrapes-of-many-groups", "limits.tables-of-a-nameserver",
        "external.java-client-*", "limits.reports-of-consumers", "limits.grpc-requests-that-never-end",
        "limits.many-topics-keep-their-routes", "limits.grpc-heartbeats-of-*", "tls.every-secret-is-replaced-under-load",
        "faults.rolling-restart", "faults.follower-hears-nobody", "tls.members-get-it-one-by-one-*", "members.all-in-maintenance",
        "members.who-is-far-behind-*", "join.waits-for-who-has-much-*", "limits.grpc-streams-that-are-never-read",
        "limits.the-lag-of-many-lite-topics", "limits.answers-that-*", "limits.grpc-requests-of-many-empty-parts",
        "limits.many-connections-ask-for-lists", "limits.pulls-that-wait", "limits.defaults-serve-5000-topics",
        "topics.a-deleted-route-does-not-come-back",
    ),
    Speed.LONG: (
        "faults.one-after-the-other", "console.a-walk-through-the-demo", "console.finds-and-decodes-messages",
        "console.shared-with-a-token", "console.users-have-their-own-rights", "examples.completion", "backup.in-a-bucket",
        "examples.backup-and-restore", "grpc.behind-a-proxy-that-spreads-calls", "upgrade.*", "first-release.*",
        "console.browser-*", "group.followers-make-consumers-rebalance-*",
    ),
}


def default_speed(name, module):
    """That of a test which states none."""
    if f"tests/integration/{module}.py" in EXEMPT:
        for speed, patterns in PATTERNS.items():
            if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns):
                return speed
    return Speed.QUICK


def prepare_quick():
    """Downloads and compiles the clients and servers of the quick tests."""
    install.python_packages()
    install.java_classes("java5", ["common", "v5"])
    install.java_classes("java4", ["acl"])
    install.java_classes("apache", ["sql"])
