# SPDX-License-Identifier: Apache-2.0
"""A managed cluster of an earlier commit is upgraded in waves under load, rolled back, upgraded again and finalized."""

import json

from harness import cluster, managed
from harness.load import until
from harness.shell import ROOT, run, say
from harness.site import PREFIX, SINGLE, site, values
from suite import expect, test

EARLIER, EARLIER_LEVEL = "c408a99", 19
BROKEN = {"broker": {"config": {"tlsServerCertPath": "/absent.crt", "tlsServerKeyPath": "/absent.key"}}}


def build_earlier():
    """Before the nodes start, which copy the first node's images."""
    managed.state["chart before"] = run(ROOT / "tools/dev/earlier-images.sh", EARLIER, timeout=3600).strip()
    for image in set(cluster.IMAGES) - {"cluster-operator"}:
        cluster.load(f"gantry/{image}:{EARLIER}")


def spec(tag, sets=3, **upgrade):
    return managed.merged(SINGLE, {"broker": {"sets": sets}, "image": {"tag": tag}, "upgrade": {"waveSeconds": 2, **upgrade}})


def status(mq):
    return mq.get("gantry/mq")["status"]


def tags(mq):
    return [pod["spec"]["containers"][0]["image"].rpartition(":")[2] for pod in mq.brokers()]


def uids(mq):
    return [pod["metadata"]["uid"] for pod in mq.brokers()]


def await_levels(mq, *wanted):
    def levels():
        return tuple(each.get("featureLevel") for each in status(mq)["brokerSets"])

    until(f"the feature levels {wanted}", lambda: levels() == wanted, 240, levels, interval=2)


def await_phase(mq, phase):
    until(f"the phase {phase}", lambda: status(mq).get("upgrade", {}).get("phase") == phase, 240, mq.condition, interval=2)


def try_the_first_set(mq, new):
    """The first set fails with the new version, is corrected and is observed. The other sets notice nothing."""
    before = uids(mq)
    mq.declare(spec(new), BROKEN)
    say("    " + mq.wait("UpgradeHalted", "/absent.")["message"][:400])
    expect(f"{PREFIX}-broker-0 is healthy" in mq.condition()["message"], mq.condition())
    mq.declare(spec(new, waveSeconds=3600))
    await_phase(mq, "Observing")
    expect(tags(mq) == [new, EARLIER, EARLIER] and uids(mq)[1:] == before[1:], tags(mq))
    expect(status(mq)["upgrade"]["waitingSets"] == [f"{PREFIX}-broker-{n}" for n in (1, 2)], status(mq))


@test("upgrade.in-waves-back-again-and-finalized")
def waves():
    new = managed.state["tag"]
    with site("upgrade") as mq:
        own = values(spec(EARLIER), {"managedBy": "mq"})  # as the earlier cluster operator has installed it
        del own["upgrade"]
        mq.helm("install", "mq", managed.state["chart before"], "-f", "-", text_in=json.dumps(own))
        mq.settle(spec(EARLIER))
        expect(status(mq)["release"]["revision"] == 1, "the release does not have the earlier chart")
        with mq.under_load() as acked:
            try_the_first_set(mq, new)
            mq.settle(spec(new, sets=4))  # the added set must be able to go back too
            expect(tags(mq) == [new] * 4, tags(mq))
            await_levels(mq, *[EARLIER_LEVEL] * 4)
            expect(f"the upgrade from {EARLIER} can be undone until" in mq.condition()["message"], mq.condition())

            mq.settle(spec(EARLIER, sets=4))
            expect(tags(mq) == [EARLIER] * 4 and "upgrade" not in status(mq), status(mq))
            mq.expect_served("load", acked())

            mq.settle(spec(new, sets=4))
            await_levels(mq, *[EARLIER_LEVEL] * 4)
            before, newest = uids(mq), status(mq)["brokerSets"][0]["supportedFeatureLevel"]
            mq.settle(spec(new, sets=4, finalize=new))
            await_levels(mq, *[newest] * 4)

            revision = status(mq)["release"]["revision"]
            mq.declare(spec(EARLIER, sets=4))
            say("    " + mq.wait("Refused", "because the upgrade from it is finalized")["message"])
            mq.settle(spec(new, sets=4))
            expect(
                uids(mq) == before and status(mq)["release"]["revision"] == revision, "the refused rollback has changed something"
            )
        say(f"    {len(acked())} acknowledged, none lost")
