# SPDX-License-Identifier: Apache-2.0
"""A security setting is followed or prevents the start, wherever an installation of Apache RocketMQ keeps it."""
import json
import os
import ssl
import subprocess

from access_tests import REFUSED, call
from authority import Authority, served
from harness.broker import BINARIES
from harness.runner import test
from harness.users import ADMIN, FIRST_USER
from wire import remoting

CERTIFICATE = "-Dtls.server.certPath=a.crt -Dtls.server.keyPath=a.key"
ENFORCING = f"-Dtls.server.mode=enforcing {CERTIFICATE}"
STRATEGY = "org.apache.rocketmq.auth.authentication.strategy.StatelessAuthenticationStrategy"


def load(context, *arguments, program="broker", own="", proxy=None, **environment):
    """Prints the configuration. `own` is the server's file, and `proxy` the proxy's."""
    if own is not None:
        (context.work / "own.conf").write_text(own)
        arguments += ("-c", "own.conf")
    if proxy is not None:
        (context.work / "proxy.json").write_text(json.dumps(proxy), encoding="utf-8-sig")
        arguments += ("-pc", "proxy.json")
    return subprocess.run([BINARIES.resolve() / f"gantry-{program}", "-p", *arguments], cwd=context.work, text=True, timeout=60,
                          env={**os.environ, **environment}, capture_output=True, check=False)


def follows(done, *lines):
    assert done.returncode == 0 and set(lines) <= set(done.stdout.splitlines()), (lines, done.args, done.stderr)


def refuses(done, key):
    assert done.returncode > 0 and key in done.stderr and "hush" not in done.stderr, (key, done.args, done.stderr)


@test("security-settings.java-options")
def java_options(context):
    (context.work / "tls a.properties").write_bytes(
        b"\xef\xbb\xbftls.server.certPath = b.crt \r\ntls.server.need.client.auth=none\r\n"
    )
    (context.work / "options").write_text(f"# don't use -Dtls.ciphers=x\n{ENFORCING}\n")
    for program in ("broker", "namesrv"):
        for name in ("JAVA_OPT", "JAVA_OPT_EXT", "JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"):
            follows(
                load(context, program=program, **{name: f"-Xmx1g {ENFORCING}"}),
                "tlsServerMode=enforcing",
                "tlsServerKeyPath=a.key",
            )
        follows(load(context, *ENFORCING.split(), program=program, own="tlsServerMode=permissive"), "tlsServerMode=enforcing")
        for option in (
            "tls.server.mode=enforcing",
            "tls.server.mode=enforce",
            "tls.server.need.client.auth=REQUIRE",
            "tls.enable=yes",
            "tls.server.authClient=true",
            "tls.server.keyPassword=hush",
            "tls.client.certPath=c",
            "tls.ciphers=X",
            "tls.protocols=TLSv1.3",
            "tls.config.file=missing",
            "tls.test.mode.enable=false",
            "tls.sever.mode=enforcing",
            "rocketmq.acl.plain.file=acl.yml",
            "org.apache.rocketmq.remoting.ssl.mode=enforcing",
        ):
            refuses(load(context, program=program, JAVA_OPT=f"-D{option}"), option.split("=")[0])
    for text in (f'"{ENFORCING}"', "@options", "-XX:VMOptionsFile=options", f"{ENFORCING} -Dtls.server.mode=disabled"):
        follows(load(context, JAVA_OPT=text), "tlsServerMode=enforcing")
    follows(load(context, JAVA_OPT=f"{ENFORCING} -Dtls.config.file='tls a.properties'"), "tlsServerCertPath=b.crt")
    follows(
        load(context, JAVA_OPT="-Dtls.enable=TRUE -Dtls.client.trustCertPath=ca"), "tlsEnable=true", "tlsClientTrustCertPath=ca"
    )
    follows(load(context, "authenticationEnabled=true"), "authenticationEnabled=true")
    follows(load(context, JAVA_OPT="-Djava.security.egd=x -Djavax.net.ssl.trustStore=x -Dcom.sun.management.jmxremote.ssl=true"))
    refuses(load(context, own="tlsServerCertPath=b.crt", JAVA_OPT=CERTIFICATE), "tls.server.certPath")
    refuses(
        subprocess.run(
            [BINARIES / "gantry", "up", "--data", context.work / "up", "--namesrv-port=0", "--broker-port=0", "--http-port=0"],
            env={**os.environ, "JAVA_OPT": "-Dtls.ciphers=X"},
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        ),
        "tls.ciphers",
    )


@test("security-settings.proxy-file")
def proxy_file(context):
    on = "authenticationEnabled=true"
    for proxy in ({"authenticationEnabled": True}, {"AuthenticationEnabled": "TRUE "}, {"authentication_enabled": True}):
        follows(load(context, own="authenticationEnabled=false", proxy=proxy), on)
    follows(load(context, own=on, proxy={"authenticationEnabled": False, "enableACL": False, "aclCacheMaxNum": 5}), on)
    follows(
        load(context, proxy={"tlsTestModeEnable": False, "tlsCertPath": "p.crt", "tlsKeyPath": "p.key"}),
        "tlsServerCertPath=p.crt",
    )
    follows(load(context, own=FIRST_USER, proxy={"initAuthenticationUser": {"password": ADMIN[1], "username": ADMIN[0]}}))
    for key, value in {
        "enableACL": True,
        "authenticationEnabled": 1,
        "authorizationEnabled": True,
        "authenticationWhitelist": "10",
        "authenticationProvider": "com.example.Ldap",
        "tlsKeyPassword": "hush",
        "tlsTestModeEnable": False,
        "initAuthenticationUser": '{"username":"b","password":"hush"}',
        "authenticationEnable": True,
    }.items():
        refuses(load(context, own=FIRST_USER, proxy={key: value}), key)
    conf = context.work / "home/conf"
    conf.mkdir(parents=True)
    (conf / "rmq-proxy.json").write_text('{"authenticationEnabled": true}')
    (conf / "broker.conf").write_text("authorizationEnabled=true")
    follows(load(context, "--enable-proxy", own=None, ROCKETMQ_HOME="home"), on, "authorizationEnabled=true")
    follows(load(context, JAVA_OPT=f"-Dcom.rocketmq.proxy.configPath={conf}/rmq-proxy.json"), on)


@test("security-settings.own-file")
def own_file(context):
    for program in ("broker", "namesrv"):
        for line in (
            "tls.config.file=tls.properties",
            "tls.server.need.client.auth=require",
            "enableACL=true",
            "SSL_ENABLED=true",
            "globalWhiteRemoteAddresses=10.*",
            "authorizationProvider=com.example.Rules",
            "migrateAuthFromV1Enabled=true",
            "authenticationStrategy=com.example.Once",
            "aclEnable=true",
            "authorizationEnabled=true",
        ):
            refuses(load(context, program=program, own=line), line.split("=")[0])
        follows(
            load(context, program=program, own=f"useTLS=false\nauthor=me\nraftSecretFile=x\nauthenticationStrategy={STRATEGY}")
        )
    follows(load(context, own="useTLS=true\ntlsEnable=false"), "tlsEnable=true")
    follows(load(context, own=f"authenticationStrategy={STRATEGY}"), "statefulAuthenticationCacheExpiredSecond=0")
    follows(load(context, program="namesrv", own=f"aclEnable=true\n{FIRST_USER}"), "authenticationEnabled=true")
    refuses(load(context, program="namesrv", own="useTLS=true"), "useTLS")


@test("security-settings.take-effect")
def take_effect(context):
    authority = Authority(context.work / "authority.pem")
    paths = " ".join(f"-D{setting}" for setting in served(authority.issue(context.work / "server.pem", "mq")))
    broker = context.broker(FIRST_USER)
    broker.inside = ["env", f"JAVA_OPT_EXT=-Dtls.server.mode=enforcing {paths} -DauthenticationEnabled=true"]
    broker.start()
    try:
        plain = call(broker.address, ADMIN, 26, {}).code
    except (EOFError, ConnectionError):
        plain = None
    assert plain != 0
    tls = ssl.create_default_context(cafile=authority.path)
    tls.check_hostname = False
    with remoting.Connection(broker.address, tls=tls) as connection:
        assert connection.call(26).code == REFUSED
        connection.user = ADMIN
        for setting in ("useTLS=true", "tls.server.need.client.auth=require", "authenticationProvider=com.example.Ldap"):
            response = connection.call(25, {}, setting.encode())
            assert response.code == 1 and setting.split("=")[0] in response.remark, response
