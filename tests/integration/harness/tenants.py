# SPDX-License-Identifier: Apache-2.0
"""A secured broker with restricted users, and with marked messages of forbidden topics in every place that can hold one."""
import json
import time

from harness.broker import free_port
from harness.namesrv import NameServer
from harness.session import CLIENT, LITE, Session
from harness.users import login, rules
from wire import remoting

MARKER = "TOP-SECRET"
ADMIN = ("admin", f"{MARKER}-password")
USERS = ("authenticationEnabled=true", "initAuthenticationUser=" + json.dumps({"username": ADMIN[0], "password": ADMIN[1]}),
         "innerClientAuthenticationCredentials=" + json.dumps({"accessKey": "member", "secretKey": f"{MARKER}-member"}))
OWN, SECRET = "shop-Aa", "shop-BB"  # their keys have the same hashes
FORBIDDEN = (SECRET, "chat-secret", "%LMQ%closed")
# The group "shared" has failed to consume a forbidden message.
HOLDERS = ("SCHEDULE_TOPIC_XXXX", "rmq_sys_wheel_timer", "RMQ_SYS_TRANS_HALF_TOPIC", "%RETRY%shared", "%DLQ%shared", "%LMQ%open")

_CLUSTER = rules("Allow", "Get", "Cluster:DefaultCluster") + rules("Allow", "All", "Cluster:proxy.admin.*")
RULES = {
    "narrow": _CLUSTER
    + rules("Allow", "All", f"Topic:{OWN}", "Topic:chat-own", "Group:*")
    + rules("Deny", "All", "Group:theirs*"),
    "wide": _CLUSTER
    + rules("Allow", "All", "Topic:*", "Group:*")
    + rules("Deny", "All", "Group:theirs*", *(f"Topic:{topic}" for topic in FORBIDDEN)),
}


class Tenants:
    def __init__(self, context, *settings):
        self.names = NameServer(context, settings=USERS)
        token = context.work / "token"
        token.write_text(f"{MARKER}-of-the-http-port")
        grpc_port, admin_port = free_port(), free_port()
        self.grpc, self.grpc_admin = f"127.0.0.1:{grpc_port}", f"127.0.0.1:{admin_port}"
        self.broker = context.broker(
            *USERS, "authorizationEnabled=true", f"namesrvAddr={self.names.address}", f"httpTokenFile={token}",
            f"grpcServerPort={grpc_port}", "grpcAdminServerEnable=true", f"grpcAdminServerPort={admin_port}", "enableLmq=true",
            "enableMultiDispatch=true", "recallMessageEnable=true", "messageDelayLevel=1h", "transactionTimeOut=3600000",
            "enableTopicMessageTypeCheck=false", "topicRetentionEnable=true", *settings)
        self.broker.start()
        self.admin = Session(self.broker.address, ADMIN)
        for name, entries in {**RULES, "other": rules("Allow", "Get", "*")}.items():
            self.admin.create_user(name, entries)
        self.users = {name: Session(self.broker.address, login(name)) for name in RULES}
        self.admin.must(290011, {"kind": "user", "name": "other", "limits": {"sendRate": 1000}})
        self.handles, self.records = {}, {}
        self._fill(SECRET, "chat-secret", "theirs", MARKER)
        self._fill(OWN, "chat-own", "own", "harmless")

    def _fill(self, topic, chat, group, text):
        admin = self.admin
        admin.create_topic(topic)
        admin.create_topic(chat, "+message.type=LITE")
        for name in (group, "shared", "own-copy"):
            admin.must(200, {"groupName": name})
        admin.must(200, {"groupName": f"{group}-chat", "attributes": {"+lite.bind.topic": chat}})
        admin.send(chat, text, **{"__LITE_TOPIC": LITE})
        first = admin.send(topic, text, INNER_MULTI_DISPATCH="%LMQ%open,%LMQ%closed" if topic == SECRET else "%LMQ%open")
        admin.send(topic, text)
        admin.send(topic, text, DELAY="1")
        admin.send(topic, text, TRAN_MSG="true", PGROUP="producers")
        self.handles[topic] = admin.send(topic, text, TIMER_DELIVER_MS=str(int(time.time() + 3600) * 1000))["recallHandle"]
        for level in (1, -1):
            admin.must(36, group="shared", offset=int(first["msgId"][16:], 16), delayLevel=level)
        admin.send("%RETRY%shared", text, RETRY_TOPIC=topic)
        admin.must(15, consumerGroup="shared", topic=topic, queueId=0, commitOffset=1)
        popped = admin.ask(200050, topic, group, maxMsgNums=1, invisibleTime=3600_000).ext["popTime"]
        admin.must(41, self._lock(topic, group, CLIENT))
        self.records[topic] = []
        for place in (topic, chat, *HOLDERS):
            found = [record for record in admin.read(place) if record["body"] == text.encode()]
            assert found, f"{place} has no message of {topic}"
            self.records[topic] += [
                {**record, "position": record["physicalOffset"], "port": self.broker.port, "popped": int(popped)}
                for record in found
            ]

    @staticmethod
    def _lock(topic, group, client):
        return {"consumerGroup": group, "clientId": client, "mqSet": [{"topic": topic, "brokerName": "broker-a", "queueId": 0}]}

    def forbidden_state(self):
        admin = self.admin
        state = {code: admin.must(code).body for code in (26, 3005, 3010, 290012)}
        for topic in FORBIDDEN:
            state[topic] = admin.ask(351, topic).body, admin.ask(11, topic).body
        admin.must(314, srcGroup="nobody", destGroup="nobody-else")  # writes pending offsets to the log, which code 43 shows
        offsets = remoting.lenient_json(admin.must(43).body)["offsetTable"]
        state["offsets"] = {name: value for name, value in offsets.items() if name.startswith(FORBIDDEN) or "@theirs" in name}
        state["group"] = admin.ask(352, "", "theirs").body, admin.ask(353, SECRET, "theirs").body
        state["visible"] = admin.ask(200052, SECRET, "theirs").ext.get("msgOffsetInfo")
        state["modes"] = SECRET.encode() in admin.must(402).body
        state["lock"] = admin.must(41, self._lock(SECRET, "theirs", "rival")).body
        admin.must(41, self._lock(SECRET, "theirs", CLIENT))  # it would expire
        for place in (*HOLDERS[:3], "%DLQ%own"):
            state[place] = [
                record["queueOffset"] for record in admin.read(place) if SECRET in str(record) or MARKER in str(record)
            ]
        return state
