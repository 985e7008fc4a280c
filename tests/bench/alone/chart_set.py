# SPDX-License-Identifier: Apache-2.0
"""A broker set as the chart configures it: three members, SYNC_FLUSH, access control, and TLS between the members."""

import json

import load
from authority import Authority
from threads import Cluster

ADMIN = ("admin", "password-of-the-administrator")
APPLICATION = ("application", "password-of-the-application")
TLS_NAME = "gantry.bench"


class ChartSet(Cluster):
    user = ADMIN

    def __init__(self, work, programs, kind):
        super().__init__(work, programs, kind, members=3, shards=0)
        authority = Authority(work / "authority.pem")
        certificate = authority.issue(work / "server.pem", TLS_NAME)
        secret = work / "secret"
        secret.write_text("the-secret-of-the-members")
        self.namesrv_settings = {
            "authenticationEnabled": "true",
            "initAuthenticationUser": json.dumps({"username": ADMIN[0], "password": ADMIN[1]}),
            "innerClientAuthenticationCredentials": json.dumps({"accessKey": "members", "secretKey": secret.read_text()}),
            "tlsServerCertPath": certificate,
            "tlsServerKeyPath": certificate,
        }
        self.settings = {
            **self.namesrv_settings,
            "authorizationEnabled": "true",
            "anonymousAllowed": "false",
            "flushDiskType": "SYNC_FLUSH",
            "httpTokenFile": secret,
            "raftSecretFile": secret,
            "raftTlsMode": "enforcing",
            "raftTlsName": TLS_NAME,
            "tlsEnable": "true",
            "tlsClientTrustCertPath": authority.path,
            "tlsClientServerName": TLS_NAME,
        }

    def start(self):
        super().start()
        password = self.work / "password"
        password.write_text(APPLICATION[1])
        load.gantry(self, "user", "create", APPLICATION[0], "--password-file", password)
        load.gantry(self, "acl", "allow", APPLICATION[0], "pub,sub,get", "Topic:app*")
        load.gantry(self, "acl", "allow", APPLICATION[0], "sub,get", "Group:GANTRY_BENCH_*")
        self.load_user = APPLICATION  # the broker would check no rules for an administrator
