# SPDX-License-Identifier: Apache-2.0
"""Which integration tests belong to ./dev test, and how many may run at a time.

A test is quick unless a pattern here matches its name. Add a test that needs more than about four seconds of CPU time
to HEAVY, so that ./dev test stays within its ten minutes.
"""
import fnmatch
import math

from driver import install

# These need much CPU time, or a server of Apache RocketMQ. Each counts as two tests.
HEAVY = (
    "failover.*",
    "replay.*", "bucket-servers.*",
    "dledger.*", "light-queues.a-million-*", "configuration.written-back-*", "mirror.retries-*",
    "mirror.pops-that-the-source-keeps-in-rocksdb", "first-release.timers-*", "unread.one-among-thousands-*",
    "apache-engine.*", "apache-store.*", "mirror.from-apache", "quick-start.from-rocketmq",
    "topics.many-at-a-nameserver-of-apache", "*.the-leader-is-killed-again-and-again", "faults.java-client",
    "faults.members-join-and-leave", "faults.disk-of-the-leader-over-its-limit", "mqadmin.the-page-names-*",
    "faults.leader-killed-*", "mirror.killed-and-with-a-new-leader",
    "grpc.ten-thousand-wait-*", "grpc-admin.consumers-of-both-protocols",
    "snapshot.*", "limits.all-tables-full", "limits.everything-at-once-*",
    "limits.large-messages-that-wait-in-the-log", "limits.lite-topics-and-their-consumers", "limits.long-names",
    "limits.locks-and-open-transactions-in-all", "limits.new-topics-share-open-files", "limits.offsets-of-lite-topics",
    "limits.pulls-of-a-backlog-with-large-filters", "limits.pulls-that-wait-for-room", "limits.rates-and-counters",
    "limits.registrations-at-a-nameserver", "limits.scrapes-of-many-groups", "limits.tables-of-a-nameserver",
    "console.java-*",
    "console.browser-lists-ten-thousand-topics", "tier.a-small-broker-*", "dedup.client-*", "quota.client-*",
    "access.imported-users-have-the-rights-*", "external.java-client-*", "limits.reports-of-consumers",
    "limits.grpc-requests-that-never-end", "limits.many-topics-keep-their-routes", "limits.grpc-heartbeats-of-*",
    "tls.every-secret-is-replaced-under-load",
    "ownership.random-steps", "faults.rolling-restart", "faults.follower-hears-nobody", "tier.a-new-leader-abandons-*",
    "tier.requests-do-not-grow-*", "tls.members-get-it-one-by-one-*", "members.all-in-maintenance",
    "members.who-is-far-behind-*", "join.waits-for-who-has-much-*", "limits.grpc-streams-that-are-never-read",
    "limits.the-lag-of-many-lite-topics", "limits.answers-that-*", "limits.grpc-requests-of-many-empty-parts",
    "limits.many-connections-ask-for-lists", "limits.pulls-that-wait", "limits.defaults-serve-5000-topics",
    "placement-clients.*", "placement-scale.*", "autoscaling-scale.*",
    "spring.*", "standby-clients.*", "history-clients.*", "cli.daily-commands-on-rocketmq-4",
    "diagnosis-clients.*", "diagnosis-scale.*",
    "mqadmin.agrees-with-apache", "migrate.*", "packaging.*", "repair.*", "topics.a-deleted-route-does-not-come-back",
)
# The tests of the rules in docs/internals/architecture.md are quick, whatever else matches them.
REQUIRED = ("apache-store.there-and-back-and-there", "standby.a-switch-keeps-everything", "standby.promotion-fences-*")
# These assert an upper bound on wall time, and run alone.
TIMED = (
    "group.clients-of-the-leaders-address-dial-again", "members.two-in-maintenance",
    "sidecar.the-label-follows-the-leader", "sidecar.drain-never-holds-up-a-pod",
)
# These choose a fresh seed, or install further programs: Chromium, shells, SeaweedFS, nghttpx, mkfs, Prometheus,
# an earlier Gantry.
OTHER_LONG = (
    "faults.one-after-the-other", "console.a-walk-through-the-demo", "console.finds-and-decodes-messages",
    "console.shared-with-a-token", "console.users-have-their-own-rights", "examples.completion", "backup.in-a-bucket",
    "tier.*-seaweedfs", "ownership.*-fresh-seeds",
    "backup.retention-in-a-bucket", "examples.backup-and-restore", "grpc.behind-a-proxy-that-spreads-calls",
    "upgrade.*", "first-release.*",
    "platform.starts-serves-and-frees-space-on-full-[xb]*", "console.browser-*", "dashboards.*",
    "cli.completes-*",
)
# These wait for minutes.
SLOW = ("trends.*", "standby.*", "standby-commands.*", "standby-operator.*", "tier.a-lost-leadership-*",
        "leases.of-a-response-that-may-have-missed-its-deadline", "group.followers-make-consumers-rebalance-*",
        "any-member.long-after-*", "takeover.*", "recovery-points.stay-small-*", "recovery-points.a-stalled-*",
        "tier-space.an-outage-*", "tier-space.a-full-bucket-*", "ownership.users-of-a-lost-*",
        "recall.keeps-its-place-*", "lineage.backups-go-on-*", "lineage.the-newest-*", "lineage.a-backup-that-*",
        "placement-operator.*", "placement.a-leaving-set-*", "placement.a-reset-*", "placement.a-retired-*",
        "placement.the-last-*", "autoscaling.consumers-*", "autoscaling.goes-*",
        "step-down.*", "departed.lite-*", "departed.pulls-*", "departed.grpc-receives-through-a-follower",
        "frames.the-largest-*", "frames.many-*", "forks.consumers-that-commit-*",
        "diagnosis.an-ordered-*",
        "lag.waiting-retries-have-*", "loads.only-the-leader-*",
        "name-conflict.*-a-lost-host", "name-conflict.*-a-failover",
        "transaction.a-former-leader-forwards-*", "member-secret.follows-access-control-*",
        "unread.a-set-holds-*")
PATTERNS = (*HEAVY, *REQUIRED, *TIMED, *OTHER_LONG, *SLOW)


def matches(name, patterns):
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


def tier(name):
    return "quick" if matches(name, REQUIRED) or not matches(name, PATTERNS) else "long"


def weight(name):
    if matches(name, TIMED):
        return math.inf
    return 2 if matches(name, HEAVY) else 1


def prepare_quick():
    """Downloads and compiles the clients and servers of the quick tests."""
    install.python_packages()
    install.java_classes("java5", ["common", "v5"])
    install.java_classes("java4", ["acl"])
    install.java_classes("apache", ["sql"])
