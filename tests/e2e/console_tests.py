# SPDX-License-Identifier: Apache-2.0
"""The console behind its Service. tests/integration looks at its pages in a browser."""
import json
import re
import subprocess
import urllib.request

from harness import client_image, release
from harness.load import until
from harness.shell import environment, run
from page import example
from suite import expect, test

REQUEST = """
import sys, urllib.error, urllib.request
url, method, proof = sys.argv[1:]
try:
    answer = urllib.request.urlopen(urllib.request.Request(url, method=method, headers={"Authorization": proof}), timeout=30)
except urllib.error.HTTPError as error:
    answer = error
print(answer.status, answer.read().decode())
"""


def ask_console(name, namespace, path, method="GET", proof=""):
    """The status and the body, as a pod of the cluster gets them."""
    url = f"http://{name}-gantry-console.{namespace}.svc:5580/{path}"
    done = client_image.execute("python3", "-c", REQUEST, url, method, proof, check=False)
    status, _, body = (done.stdout or f"0 {done.stderr}").partition(" ")
    return int(status), body


@test("console.is-read-only-without-the-token-of-the-notes")
def console():
    def ask(*arguments):
        return ask_console(release.NAME, release.NAMESPACE, *arguments)

    until("the console", lambda: ask("api/members")[0] == 200, detail=lambda: ask("api/members"), interval=1)
    expect(len(json.loads(ask("api/members")[1])["members"]) == release.BROKERS, ask("api/members"))
    expect("<title>Gantry" in ask("")[1], ask(""))
    notes = release.helm("get", "notes", release.NAME)
    token = run("bash", "-c", re.search(r"this token:\n(.*)", notes)[1]).strip()
    resend = "api/resend?group=nobody&offset=0"
    for proof, status in (("", 401), ("Bearer guess", 401), (f"Bearer {token}", 404)):
        expect(ask(resend, "POST", proof)[0] == status, ask(resend, "POST", proof))
    log = run("kubectl", "--namespace", release.NAMESPACE, "logs", f"deployment/{release.NAME}-gantry-operator", "-c", "console")
    expect("dlq resend" in log and token not in log, log)


@test("console.opens-as-the-page-says")
def forwarded():
    """But in the namespace of the tests, and at any free port."""
    words = example("docs/operations/console.md", "port-forward", {"-n mq ": f"-n {release.NAMESPACE} ", " 5580": " :5580"}).split()
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=environment()) as forwarding:
        try:
            port = re.search(r"127\.0\.0\.1:(\d+)", forwarding.stdout.readline())[1]
            with urllib.request.urlopen(f"http://localhost:{port}/api/brokers", timeout=30) as answer:
                expect(len(json.load(answer)["brokers"]) == release.BROKERS, "a broker is missing")
        finally:
            forwarding.kill()
