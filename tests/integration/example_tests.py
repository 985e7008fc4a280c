# SPDX-License-Identifier: Apache-2.0
"""The examples of the README and of docs/operations that need no cluster, as they stand there."""
import re
import ssl

from authority import Authority
from backup_tests import bucket
from driver import install
from harness.broker import read_queue, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.terminal import Terminal
from harness.wait import until
from page import example, missing_lines, transcript

UP, READY = "gantry up --data ./data", "is ready"


def expect_lines(shown, output):
    assert not missing_lines(shown, output), (missing_lines(shown, output), output)


def serving(context, *settings):
    """A terminal for a NameServer and a broker on any ports, and the broker."""
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}", *settings)
    broker.start()
    until("the broker to register", lambda: names.master("BenchmarkTest"))
    return Terminal(context, NAMESRV_ADDR=names.address), broker


def wait_for_broker(terminal, name):
    until(f"{name} to register", lambda: name in terminal.attempt("gantry cluster").stdout)


@test("examples.readme")
def readme(context):
    terminal = Terminal(context).isolate()
    terminal.start(UP, "Ctrl-C")
    said = terminal.run(example("README.md", "gantry topic create"))
    assert all(part in said for part in ("keys=k-1  hello", "STORED AT", "leader", "# HELP")), said

    java = f"java -XX:TieredStopAtLevel=1 -Duser.home={context.work}"
    # On a busy machine, the first send can spend the default timeout on loading classes.
    patient = "producer.setSendMsgTimeout(60000); producer.setMqClientApiTimeout(60000); producer.start();"
    snippet = example("README.md", "DefaultMQProducer", {"producer.start();": patient})
    (context.work / "Send.java").write_text(
        "import java.nio.charset.*; import org.apache.rocketmq.client.producer.*; import org.apache.rocketmq.common.message.*;\n"
        "class Send { public static void main(String[] arguments) throws Exception {\n"
        "Thread.setDefaultUncaughtExceptionHandler((thread, error) -> { error.printStackTrace(); System.exit(1); });\n"
        f"{snippet} producer.shutdown(); }} }}")
    terminal.run(f"{java} -cp '{install.jars('java5')}' Send.java")
    assert terminal.run("gantry consume orders --from earliest --body").split().count("hello") == 2
    mqadmin = f"{java} -Drocketmq.home.dir=. -cp '{install.jars('java5')}' org.apache.rocketmq.tools.command.MQAdminStartup"
    assert "127.0.0.1:10911" in terminal.run(example("README.md", "mqadmin", {"mqadmin": mqadmin}))


@test("examples.configuration-files")
def configuration(context):
    terminal = Terminal(context).isolate("namesrv-0.namesrv", "namesrv-1.namesrv")
    name_server, broker = example("README.md", "gantry-broker").splitlines()
    (context.work / "broker.yaml").write_text("\n\nbrokerNmae: a\n\n\n\nlistenPort: ten\n")
    done = terminal.attempt(broker.replace("broker.conf", "broker.yaml"))
    assert done.returncode != 0, done
    for line in example("docs/reference/configuration.md", "unknown key").splitlines():
        assert line in done.stderr, (line, done)

    terminal.start(name_server, READY)
    (context.work / "broker.yaml").write_text(example("docs/reference/configuration.md", "brokerClusterName") + "brokerIP1: 127.0.0.1\n")
    terminal.start(broker.replace("broker.conf", "broker.yaml"), READY)
    wait_for_broker(terminal, "orders")
    assert re.search(r"shop +orders", terminal.run("gantry cluster"))


@test("examples.maintenance-with-curl")
def maintenance(context):
    terminal, broker = Terminal(context), context.broker()
    broker.start()
    terminal.run(example("docs/operations/members.md", "curl -X PUT", {"HOST:5557": f"{broker.host}:{broker.http_port}"}))
    assert broker.request("GET", "/readyz")[0] == 503


@test("examples.command-line")
def command_line(context):
    terminal = Terminal(context).isolate()
    up, create, produce, follow, *looks = example("docs/reference/cli.md", "gantry up").splitlines()
    terminal.start(up, "Ctrl-C")
    terminal.run(f"{create}\n{produce}\ngantry consume orders --group billing --from earliest --count 1")
    follower = terminal.start(follow, "")
    until("a message to be followed", lambda: terminal.run(produce) and "hello" in follower.log.read_text())
    lag, cluster, top = map(terminal.run, looks)
    assert "orders" in lag and "broker-a" in cluster, (lag, cluster)

    terminal.run("gantry topic create reminders; gantry produce reminders pay --key bill-17 --deliver-after 1d")
    expect_lines(example("docs/reference/cli.md", "BROKER SET"), terminal.run(looks[-1]))
    command, shown = transcript(example("docs/reference/cli.md", "$ gantry timer list"))
    expect_lines(shown, terminal.run(command))
    command, shown = transcript(example("docs/reference/cli.md", "$ gantry topic describe"))
    assert terminal.run(command, status=3) == shown


# zsh completes only at a terminal. There, a function in the place of the program says what the first Tab made of the line.
TAB_IN_ZSH = r"""zmodload zsh/zpty
zpty typed zsh -f -i
zpty -w typed 'fpath=($PWD/functions $fpath); autoload -U compinit; compinit -u; gantry() { echo "line: $*" > completed; exit; }'
zpty -w typed $'gantry topic cr\t'
zpty -r typed > /dev/null || true
cat completed"""


@test("examples.completion")
def completion(context):
    terminal = Terminal(context)
    for shell in ("zsh", "fish"):
        install.need_tool(shell, shell)
    bash, zsh, fish = example("docs/reference/cli.md", "completion").splitlines()
    ask = "COMP_WORDS=(gantry topic cr) COMP_CWORD=2; $(complete -p gantry | grep -o '_[a-z_]*') || true; echo $COMPREPLY"
    assert terminal.run(f"{bash}\n{ask}") == "create\n"
    (context.work / "functions").mkdir()
    terminal.run(f"fpath=($PWD/functions $fpath)\n{zsh}", shell="zsh")
    assert "line: topic create" in terminal.run(TAB_IN_ZSH, shell="zsh")
    (context.work / ".config/fish/completions").mkdir(parents=True)
    assert terminal.run(f"{fish}\nfish -c 'complete -C \"gantry topic cr\"'").startswith("create")


@test("examples.doctor-and-error-numbers")
def doctor(context):
    terminal, broker = serving(context, "autoCreateTopicEnable=false")
    terminal.run("gantry topic create orders; gantry produce orders x --repeat 20; gantry consume orders --group billing --from earliest --count 1")
    command, shown = transcript(example("docs/reference/doctor.md", "$ gantry doctor"))
    until("a message to be late", lambda: "no-consumers" in terminal.attempt(f"{command} --max-wait 1ms").stdout)
    expect_lines(shown, terminal.attempt(f"{command} --max-wait 1ms").stdout)
    with broker.connect() as client:
        answer = client.call(310, send_ext("ordes", 0), b"x")
    assert f"CODE: {answer.code}  DESC: {answer.header['remark']}\n" == example("docs/reference/errors.md", "CODE"), answer


@test("examples.access-control-tls-and-the-console")
def access(context):
    terminal = Terminal(context).isolate("console.example.com")
    authority = Authority(context.work / "ca.crt")
    both = authority.issue(context.work / "tls.crt", "console.example.com")
    (context.work / "tls.key").write_text(both.read_text())
    users = example("docs/operations/access.md", "authenticationEnabled", {"…": "open-sesame"})
    tls = example("docs/operations/access.md", "tlsServerMode", {"/etc/gantry": context.work})
    (context.work / "namesrv.conf").write_text(users.replace("authorizationEnabled=true\n", "") + tls)
    (context.work / "broker.conf").write_text(f"{users}{tls}namesrvAddr=127.0.0.1:9876\nbrokerIP1=127.0.0.1\nbrokerName=broker-a\n")
    terminal.start("gantry-namesrv -c namesrv.conf", READY)
    terminal.start("gantry-broker -c broker.conf", READY)
    admin = Terminal(context, GANTRY_USER="admin", GANTRY_PASSWORD="open-sesame")
    admin.inside = terminal.inside
    wait_for_broker(admin, "broker-a")
    admin.run("gantry topic create orders-eu; gantry --tls ca.crt topic create other")

    said = terminal.attempt(example("docs/operations/access.md", "gantry user create", {"…": "open-sesame"}))
    assert said.returncode == 0 and "Group:billing" in said.stdout, said
    password = re.search(r"[\w-]{20,}", said.stdout)[0]
    billing = f"GANTRY_USER=billing GANTRY_PASSWORD={password} gantry --tls ca.crt"
    terminal.run(f"{billing} produce orders-eu x")
    terminal.run(f"{billing} produce other x", status=1)
    terminal.run("gantry produce orders-eu x", status=1)

    terminal.start(example("docs/operations/console.md", "gantry console"), "5580")
    ask = "curl -sf --cacert ca.crt https://console.example.com:5580/api/topics"
    assert "orders-eu" in terminal.run(f"{ask} -u admin:open-sesame")
    terminal.run(ask, status=22)


@test("examples.tls-between-members")
def members(context):
    authority = Authority(context.work / "ca.crt")
    both = authority.issue(context.work / "tls.crt", "broker-a.mq.example.com")
    (context.work / "tls.key").write_text(both.read_text())
    places = {"/etc/gantry": context.work}
    group = Group(context, *example("docs/operations/access.md", "tlsServerMode", places).split(),
                  *example("docs/operations/access.md", "raftTlsMode", places).split())
    group.start()
    leader = group.leader()
    with leader.connect() as client:
        assert client.call(310, send_ext("orders", 0), b"x").code == 0
    assert ssl.get_server_certificate((leader.host, leader.raft_port)) in both.read_text()


@test("examples.clients-outside")
def outside(context):
    terminal = Terminal(context).isolate("namesrv", "mq.example.com")
    for command in example("docs/operations/outside.md", "gantry-namesrv").splitlines():
        terminal.start(command, READY)
    wait_for_broker(terminal, "10911")
    terminal.run("gantry topic create orders")
    said = terminal.run(example("docs/operations/outside.md", "NAMESRV_ADDR") + "gantry cluster")
    assert "orders" in said and "mq.example.com:10911" in said, said
    assert "mq.example.com" not in terminal.run("gantry cluster")


@test("examples.mirror")
def mirror(context):
    (source, _), target = serving(context), NameServer(context)
    context.broker(f"namesrvAddr={target.address}", store="target").start()
    until("the target to register", lambda: target.master("BenchmarkTest"))
    source.run("gantry topic create orders-eu; gantry produce orders-eu x --repeat 5000")
    addresses = {"apache:9876": source.variables["NAMESRV_ADDR"], "gantry:9876": target.address}
    command, shown = transcript(example("docs/operations/mirror.md", "$ gantry mirror", addresses))
    said = source.start(command, "caught up").log.read_text()
    expect_lines(shown.splitlines()[-1], said)  # it may never have been behind for long enough to say so
    assert "5,000" in said, said


@test("examples.backup-and-restore")
def backup(context):
    terminal, _ = serving(context)
    terminal.variables.update(bucket(context))
    terminal.run("gantry topic create orders --queues 1; gantry produce orders kept")
    folder = {" /backups": f" {context.work}/backups"}
    terminal.run(example("docs/operations/backup.md", "gantry backup", folder))
    terminal.run("gantry restore s3://backups/mq --broker broker-a --to from-bucket")
    terminal.run(example("docs/operations/backup.md", "gantry restore", {**folder, "/var/lib/gantry/store": "restored"}))
    for store in ("from-bucket", "restored"):
        broker = context.broker(store=store)
        broker.start()
        assert read_queue(broker, "orders", 0) == {0: b"kept"}
