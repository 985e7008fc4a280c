# SPDX-License-Identifier: Apache-2.0
"""A secured broker with restricted users, and with marked messages of forbidden topics in every place that can hold one."""
import json
import time

from harness.broker import free_port
from harness.codes import Request
from harness.namesrv import NameServer
from harness.session import LITE, Session, position_of
from harness.users import login, rules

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
        self.admin.set_quota("user", "other", sendRate=1000)
        self.handles, self.records = {}, {}
        self._fill(SECRET, "chat-secret", "theirs", MARKER)
        self._fill(OWN, "chat-own", "own", "harmless")

    def _fill(self, topic, chat, group, text):
        admin = self.admin
        admin.create_topic(topic)
        admin.create_topic(chat, "+message.type=LITE")
        for name in (group, "shared", "own-copy"):
            admin.create_group(name)
        admin.create_group(f"{group}-chat", attributes={"+lite.bind.topic": chat})
        admin.send(chat, text, **{"__LITE_TOPIC": LITE})
        first = admin.send(topic, text, INNER_MULTI_DISPATCH="%LMQ%open,%LMQ%closed" if topic == SECRET else "%LMQ%open")
        admin.send(topic, text)
        admin.send(topic, text, DELAY="1")
        admin.send(topic, text, TRAN_MSG="true", PGROUP="producers")
        self.handles[topic] = admin.send(topic, text, TIMER_DELIVER_MS=str(int(time.time() + 3600) * 1000))["recallHandle"]
        for level in (1, -1):
            admin.send_back("shared", position_of(first), level)
        admin.send("%RETRY%shared", text, RETRY_TOPIC=topic)
        admin.commit_offset(topic, "shared", 1)
        popped = admin.try_pop(topic, group, maxMsgNums=1, invisibleTime=3600_000).ext["popTime"]
        admin.lock_queue(topic, group)
        self.records[topic] = []
        for place in (topic, chat, *HOLDERS):
            found = [record for record in admin.read(place) if record["body"] == text.encode()]
            assert found, f"{place} has no message of {topic}"
            self.records[topic] += [
                {**record, "position": record["physicalOffset"], "port": self.broker.port, "popped": int(popped)}
                for record in found
            ]

    def forbidden_state(self):
        admin = self.admin
        tables = (Request.GET_BROKER_CONFIG, Request.AUTH_LIST_USER, Request.AUTH_LIST_ACL, Request.GANTRY_GET_QUOTAS)
        state = {code: admin.must(code).body for code in tables}
        for topic in FORBIDDEN:
            state[topic] = admin.ask(Request.GET_TOPIC_CONFIG, topic).body, admin.try_pull(topic).body
        admin.must(Request.CLONE_GROUP_OFFSET, srcGroup="nobody", destGroup="nobody-else")  # writes pending offsets to the log
        offsets = admin.logged_offsets()
        state["offsets"] = {name: value for name, value in offsets.items() if name.startswith(FORBIDDEN) or "@theirs" in name}
        state["group"] = (admin.ask(Request.GET_SUBSCRIPTIONGROUP_CONFIG, "", "theirs").body,
                          admin.ask(Request.UPDATE_AND_GET_GROUP_FORBIDDEN, SECRET, "theirs").body)
        state["visible"] = admin.ask(Request.PEEK_MESSAGE, SECRET, "theirs").ext.get("msgOffsetInfo")
        state["modes"] = SECRET.encode() in admin.must(Request.GET_ALL_MESSAGE_REQUEST_MODE).body
        state["lock"] = admin.lock_queue(SECRET, "theirs", "rival").body
        admin.lock_queue(SECRET, "theirs")  # it would expire
        for place in (*HOLDERS[:3], "%DLQ%own"):
            state[place] = [
                record["queueOffset"] for record in admin.read(place) if SECRET in str(record) or MARKER in str(record)
            ]
        return state
