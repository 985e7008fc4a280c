# SPDX-License-Identifier: Apache-2.0
"""The doctor reports unfinished transactions, and the quotas that hold clients back."""

from harness.broker import send_ext
from harness.diagnosis import CREATE_TOPIC, SEND, Clinic, Consumer
from harness.quotas import limit
from harness.runner import test
from harness.session import Session
from harness.transactions import COMMIT, NO_CHECKS, Producer
from harness.users import login, rules
from harness.wait import until


@test("diagnosis.open-transactions")
def open_transactions(context):
    clinic = Clinic(context, NO_CHECKS, sets="ab")
    clinic.topic("payments")
    with Producer(clinic.brokers[1].address, "checkout") as producer:
        half = producer.half("payments", 0, "payment")
        assert clinic.findings() == {}
        what = clinic.await_finding("open-transactions", "topic payments", "--max-wait", "1ms")
        assert "Producer group checkout" in what and "Open: 1." in what, what
        assert producer.end(half, COMMIT).code == 0
        until("no finding", lambda: not clinic.findings("--max-wait", "1ms"))


@test("diagnosis.discarded-transactions")
def discarded(context):
    clinic = Clinic(context, "transactionCheckInterval=1000", "transactionTimeOut=500", "transactionCheckMax=1")
    clinic.topic("payments")
    with Producer(clinic.broker.address, "checkout") as producer:
        for number in range(101):
            producer.half("payments", 0, f"payment-{number}")
        producer.let_discard(clinic.broker, 101)
    assert "newest 100 of 101" in until("all", lambda: clinic.json("transaction", "list")["total"] == 0 and clinic.findings())[
        "limit-reached", "broker set broker-a"
    ]
    (finding,) = (one for one in clinic.json("doctor", status=None)["findings"] if one["check"] == "discarded-transactions")
    assert finding["subject"] == "topic payments" and "producer group checkout" in finding["what"], finding
    assert "discarded" in clinic.run(*finding["remedy"].rpartition("gantry ")[2].split()).stdout


@test("diagnosis.quotas-of-every-scope")
def quotas(context):
    clinic = Clinic(context, secured=True)
    for topic in ("named", "team-a", "other"):
        clinic.topic(topic)
        clinic.put(topic, 5)
    clinic.admin.create_user("shop", rules("Allow", "All", "Topic:*", "Group:*"))
    shop = Session(clinic.broker.address, login("shop"))

    def exceed(kind, name, topic, subject, **limits):
        limit(clinic.broker, kind, name, clinic.user, **limits)

        def finding():
            for _ in range(3):
                shop.call(SEND, b"x" * 100, **send_ext(topic, 0))
            return clinic.findings()

        found = until("the quota", finding)
        ((key, value),) = limits.items()
        assert found == {("quota-reached", subject): f"The quota of {kind} {name} delays sends: {key}={value}."}, found
        limit(clinic.broker, kind, name, clinic.user)
        assert clinic.findings() == {}

    exceed("topic", "named", "named", "topic named", sendRate=2)
    exceed("topic", "team-*", "team-a", "topic team-*", sendBytes=250)
    exceed("topic", "*", "other", "topic other", sendRate=2)
    exceed("user", "shop", "other", "user shop", sendRate=2)

    limit(clinic.broker, "user", "shop", clinic.user, topics=1)
    for name in ("first", "second"):
        shop.call(CREATE_TOPIC, topic=name, readQueueNums=1, writeQueueNums=1, perm=6, topicFilterType="SINGLE_TAG")
    assert clinic.findings() == {("quota-reached", "user shop"): "The quota of user shop rejects requests: topics=1."}
    limit(clinic.broker, "user", "shop", clinic.user)

    for kind, name in (("group", "readers"), ("topic", "named"), ("user", "shop")):
        limit(clinic.broker, kind, name, clinic.user, receiveRate=1)
        reader = Consumer(clinic.broker, "readers", user=login("shop")).join({"named": "*"})

        def is_named(reader=reader, quota=f"{kind} {name}"):
            reader.pull("named")
            return f"The quota of {quota} limits" in clinic.findings().get(("throttled", "group readers"), "")

        until(f"the quota of the {kind}", is_named)
        assert clinic.reasons("readers") == ["throttled"]
        limit(clinic.broker, kind, name, clinic.user)
