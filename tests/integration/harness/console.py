# SPDX-License-Identifier: Apache-2.0
"""Starts consoles, calls their API, and works with their pages in a browser."""
import base64
import json
import os
import re
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from harness.browser import Browser
from harness.tool import command
from harness.wait import until

ROOT = Path(__file__).resolve().parents[3]
UPDATE_DOCS = os.environ.get("GANTRY_UPDATE_DOCS") == "1"
CONTROLS = ("button", "link", "checkbox", "combobox", "searchbox", "textbox", "spinbutton")
# The dialog on top, or else the page.
SCOPE = "([...document.querySelectorAll('dialog[open]')].at(-1) ?? document)"


def serve(context, words, **options):
    """The process, and the addresses that it has printed."""
    process = subprocess.Popen([*words, "--json"], stdout=subprocess.PIPE, **options)
    context.processes.append(process)
    return process, json.loads(process.stdout.readline())


def up(context, *more):
    return serve(context, command("127.0.0.1:1", "up", "--data", context.work / "data", "--namesrv-port", 0, "--broker-port", 0,
                                  "--http-port", 0, "--set", "mappedFileSizeCommitLog=4194304", *more))


def shared(context, namesrv, *options, **process_options):
    """The address of a console for several people."""
    words = command(namesrv, "console", "--address", "127.0.0.2", "--port", 0, *options)
    return serve(context, words, **process_options)[1]["console"]


def ask(console, question, method="GET", tls=None, body=None, **headers):
    """The status and the body."""
    try:
        request = urllib.request.Request(f"{console.split('#')[0]}api/{question}", body, headers, method=method)
        with urllib.request.urlopen(request, timeout=60, context=tls) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def status(*arguments, **more):
    return ask(*arguments, **more)[0]


def tell(console, route, login, **parameters):
    """The status and the body of a change."""
    return ask(console, route, "POST", body=json.dumps(parameters).encode(), **login)


def proof(user):
    return {"Authorization": "Basic " + base64.b64encode(":".join(user).encode()).decode()}


def token_of(console):
    """The login of the address that a personal console has printed."""
    return {"Authorization": f"Bearer {console.split('/')[-1]}"}


class ConsoleBrowser(Browser):
    def __init__(self, context, address=None):
        super().__init__(context)
        self.downloads = context.work / "downloads"
        self.screen(1180, 830, "light")
        if address:
            self.open(address)
            self.sees("Logged in" if "#login/" in address else "Read-only")

    def go(self, page):
        """Returns when the previous page is gone."""
        self.evaluate("""new Promise(done => {
            const before = location.hash;
            addEventListener('hashchange', () => done(), { once: true });
            location.hash = arguments[0];
            if (location.hash === before) done();
        })""", page)

    def click(self, text, within=""):
        """Clicks the visible, enabled button or link with this text; `within` is in its row."""
        script = f"""[...{SCOPE}.querySelectorAll('button:enabled, a')].some(node => node.textContent === arguments[0] &&
            node.checkVisibility() &&
            (node.closest('tr')?.textContent ?? '').includes(arguments[1]) && !node.click())"""
        until(f"the button {text!r}", lambda: self.evaluate(script, text, within))

    def menu(self, section, page):
        self.click(section)
        until(section, lambda: self.evaluate(
            "document.querySelector('nav > [aria-current]').textContent") == section)
        self.click(page)

    def fill(self, **values):
        """Sets the fields of the open form. A list names the checkboxes to check, and _ in a name stands for -."""
        script = f"""[...{SCOPE}.querySelectorAll(`form [name="${{arguments[0]}}"]`)].map(field => {{
            if (field.type === 'checkbox') field.checked = arguments[1].includes(field.value);
            else field.value = arguments[1];
            field.dispatchEvent(new Event('change'));
        }}).length"""
        for name, value in values.items():
            until(f"the field {name}", lambda n=name, v=value: self.evaluate(script, n.replace("_", "-"), v))

    def submit(self, button, expected, **values):
        self.fill(**values)
        self.click(button)
        return self.sees(expected)

    def search(self, table, text):
        """Types the text into the search of the table, in place of what was there."""
        script = """[...document.querySelectorAll(`data-table[name="${arguments[0]}"] .caption input`)]
            .filter(field => field.checkVisibility()).map(field => {
            field.focus();
            field.select();
        }).length"""
        until(f"the table {table}", lambda: self.evaluate(script, table))
        self.press("\ue003" + text)

    def column(self, table, index=0):
        return self.evaluate("""[...document.querySelectorAll(`data-table[name="${arguments[0]}"] tbody tr`)]
            .map(row => row.cells[arguments[1]].textContent)""", table, index)

    def download(self, button):
        """The content of the file that the button saves."""
        folder = self.downloads / button
        self.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        self.click(button)
        return until("the file", lambda: b"".join(f.read_bytes() for f in folder.glob("*") if f.suffix in (".csv", ".json")))

    def screenshot(self, name, in_docs=False):
        """Into build/screenshots. GANTRY_UPDATE_DOCS=1 also refreshes those that the manual shows."""
        picture = self.picture()
        for folder in ("build/screenshots", "docs/images") if in_docs and UPDATE_DOCS else ("build/screenshots",):
            (ROOT / folder).mkdir(parents=True, exist_ok=True)
            (ROOT / folder / f"console-{name}.png").write_bytes(picture)

    def screenshot_variants(self, name):
        """In English and Chinese, wide and narrow. The Chinese page must have no English phrase."""
        def is_loaded():
            return self.evaluate("document.querySelector('td') !== null") and not re.search(
                "The doctor is examining|正在诊断|Loading…|加载中", self.text())

        for suffix, other, button in (("", "中文", "English"), ("-zh", "English", "中文")):
            until(name, is_loaded, 60)
            assert not suffix or not self.english_phrases(), (name, self.english_phrases())
            for width, height, size in ((390, 1100, "-phone"), (1180, 960, "")):
                self.screen(width, height, "light")
                self.assert_accessible(name)
                self.screenshot(name + suffix + size)
            self.submit(other, button)
        until(name, is_loaded, 60)

    def english_phrases(self):
        """Those outside of commands."""
        text = re.sub(r"gantry [ -~]+", "", self.text())
        return re.findall(r"(?<![\w-])[A-Za-z]+ [a-z]+ .*", text)

    def assert_accessible(self, page):
        assert self.evaluate("document.documentElement.scrollWidth <= innerWidth"), f"{page} is wider than the screen"
        for node in self.devtools("Accessibility.getFullAXTree")["nodes"]:
            if node.get("role", {}).get("value") in CONTROLS:
                assert node["name"]["value"], f"{page}: a screen reader has no name for {node}"

    def assert_no_errors(self):
        assert not (errors := self.errors()), errors
